import { asId, type NodeId, type ServiceId, type TaskId } from '../../../common/pure/ids.ts';
import { newLogOrder, newLogRead, newLogStop } from '../../../proto/gen/logs.ts';
import type { LogLine, LogOrder, LogRead } from '../../../proto/gen/logs.ts';
import type { LogLineMessage } from '../../../proto/ports/cluster-api.ts';

interface TaskReadFields {
  readonly id: string;
  readonly serviceId: ServiceId;
  readonly nodeId: NodeId;
  /** The subscription: which task's log to read, and from which position. */
  readonly order: LogRead;
  readonly removed?: LogLineMessage['removed'];
}

/**
 * A subscription to one task's log. It tracks the position received so far, so that reading can
 * resume after the node reconnects.
 */
export class TaskRead {
  readonly id: string;
  readonly taskId: TaskId;
  readonly serviceId: ServiceId;
  readonly nodeId: NodeId;
  readonly removed: LogLineMessage['removed'];
  readonly #order: LogRead;
  #sequence: number;
  #after: string;

  constructor({ id, serviceId, nodeId, order, removed }: TaskReadFields) {
    this.removed = removed;
    this.id = id;
    this.taskId = asId(order.taskId);
    this.serviceId = serviceId;
    this.nodeId = nodeId;
    this.#order = order;
    this.#sequence = order.sequence;
    this.#after = order.after;
  }

  /** Builds the message that tells the node to read the log from the current position. */
  order(): LogOrder {
    const value = newLogRead({ ...this.#order, after: this.#after, sequence: this.#sequence });
    return newLogOrder({ readId: this.id, order: { kind: 'start', value } });
  }

  /** True if the batch is a duplicate, resent because its acknowledgement was lost. */
  hasTaken(sequence: number): boolean {
    return sequence < this.#sequence;
  }

  /** Advances the position past a received batch of lines. */
  take(sequence: number, lines: readonly LogLine[]): void {
    this.#sequence = sequence + 1;
    this.#after = lines.at(-1)?.timestamp ?? this.#after;
  }
}

/** Builds the message that tells a node to stop the log subscription `readId`. */
export function stopOrder(readId: string): LogOrder {
  return newLogOrder({ readId, order: { kind: 'stop', value: newLogStop() } });
}
