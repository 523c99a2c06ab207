import type { Clock } from '../../../common/ports/clock.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { LogVerdict, newPublishLogsRequest } from '../../../proto/gen/logs.ts';
import type { LogRead, PublishLogsRequest } from '../../../proto/gen/logs.ts';
import { newLogBatch } from '../../../proto/gen/managers.ts';
import type { LogBatch, NodeLogOrder, OrderLogsRequest } from '../../../proto/gen/managers.ts';
import { awaitRoom, LineQueue } from './line-queue.ts';
import type { LogSink } from './log-sink.ts';
import { TaskRead } from './task-read.ts';
import { maxLogReads } from './limits.ts';

export interface LogRelayParts {
  readonly clock: Clock;
  readonly newReadId: () => string;
  /** True while the node has a log subscription stream open to this manager. */
  readonly isListening: (nodeId: NodeId) => boolean;
  /** Subscribes to a task's log on its node. */
  readonly begin: (read: TaskRead, sink: LogSink) => void;
  /** Cancels a log subscription on its node. */
  readonly cancel: (read: TaskRead) => void;
  /** Drops a log subscription that its node has ended. */
  readonly forget: (read: TaskRead) => void;
}

/**
 * Relays logs from this manager's nodes to one reader on another manager. That manager chooses the
 * tasks and reports unavailable logs; the relay only passes on subscriptions and lines.
 */
export class LogRelay implements LogSink {
  readonly #parts: LogRelayParts;
  /** The relayed log subscriptions, by the id that the other manager gave them. */
  readonly #reads = new Map<string, TaskRead>();
  readonly #names = new Map<TaskRead, string>();
  /** Node connects and disconnects not yet reported to the other manager. */
  readonly #notices = new Map<NodeId, 'nodeCame' | 'nodeWent'>();
  readonly #lines = new LineQueue();
  /** The subscriptions whose last batch the other manager has not made room after. */
  readonly #paused = new WeakSet<TaskRead>();
  readonly #released = new Wakeup();
  readonly #changed = new Wakeup();

  constructor(parts: LogRelayParts) {
    this.#parts = parts;
  }

  /**
   * Yields the stream for the other manager until `signal` aborts: first `name`, then log lines and
   * node notices. Iterate it once. Reading stops while the queue is full.
   */
  async *batches(name: string, signal: AbortSignal): AsyncGenerator<LogBatch, void> {
    try {
      yield newLogBatch({ batch: { kind: 'opened', value: name } });
      while (!signal.aborted) {
        const batch = this.#lines.take();
        this.#released.notify();
        yield* this.#takeNotices();
        if (batch === undefined) await this.#changed.wait(signal);
        else yield newLogBatch({ batch: { kind: 'published', value: batch } });
      }
    } finally {
      for (const read of this.#names.keys()) this.#parts.cancel(read);
      this.#reads.clear();
      this.#names.clear();
      this.#released.notify();
    }
  }

  /**
   * Starts, stops and resumes relayed log subscriptions.
   * @throws ShoalError `tooBusy` if it would exceed one reader's limit on concurrent reads.
   */
  order({ orders, resumed }: OrderLogsRequest): void {
    for (const readId of resumed) {
      const read = this.#reads.get(readId);
      if (read !== undefined) this.#paused.delete(read);
    }
    this.#released.notify();
    for (const order of orders) this.#obey(order);
  }

  async publish(
    read: TaskRead,
    request: PublishLogsRequest,
    signal: AbortSignal,
  ): Promise<LogVerdict> {
    const { lines, sequence, end, error } = request;
    const isFull = (): boolean =>
      this.#names.has(read) && (this.#lines.isFull || this.#paused.has(read));
    if (lines.length === 0 && !end)
      return await awaitRoom(this.#parts.clock, this.#released, isFull, signal);
    const readId = this.#names.get(read);
    if (readId === undefined) return LogVerdict.cancelled;
    if (!read.hasTaken(sequence)) {
      if (lines.length > 0 && isFull()) return LogVerdict.later;
      this.#lines.push(newPublishLogsRequest({ readId, sequence, lines, end, error }));
      this.#paused.add(read);
      read.take(sequence, lines);
    }
    if (end) {
      this.#forget(readId, read);
      this.#parts.forget(read);
    }
    this.#changed.notify();
    return LogVerdict.accepted;
  }

  nodeCame(nodeId: NodeId): void {
    this.#report(nodeId, 'nodeCame');
  }

  nodeWent(nodeId: NodeId): void {
    this.#report(nodeId, 'nodeWent');
  }

  #obey({ nodeId, order }: NodeLogOrder): void {
    if (order === undefined) return;
    this.#stop(order.readId);
    if (order.order?.kind === 'start')
      this.#start(order.readId, asId<'node'>(nodeId), order.order.value);
  }

  #start(readId: string, nodeId: NodeId, order: LogRead): void {
    if (this.#reads.size >= maxLogReads)
      throw new ShoalError('tooBusy', 'too many task logs are being read for one request');
    const read = new TaskRead({ id: this.#parts.newReadId(), serviceId: asId(''), nodeId, order });
    this.#reads.set(readId, read);
    this.#names.set(read, readId);
    this.#parts.begin(read, this);
    this.#report(nodeId, this.#parts.isListening(nodeId) ? 'nodeCame' : 'nodeWent');
  }

  #stop(readId: string): void {
    const read = this.#reads.get(readId);
    if (read === undefined) return;
    this.#forget(readId, read);
    this.#parts.cancel(read);
  }

  #forget(readId: string, read: TaskRead): void {
    this.#reads.delete(readId);
    this.#names.delete(read);
  }

  #report(nodeId: NodeId, what: 'nodeCame' | 'nodeWent'): void {
    if (!this.#names.keys().some((read) => read.nodeId === nodeId)) return;
    this.#notices.set(nodeId, what);
    this.#changed.notify();
  }

  *#takeNotices(): Iterable<LogBatch> {
    const notices = [...this.#notices];
    this.#notices.clear();
    for (const [value, kind] of notices) yield newLogBatch({ batch: { kind, value } });
  }
}
