import type { ServerCall } from '../../../common/ports/rpc.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import type { LogBatch, OrderLogsRequest } from '../../../proto/gen/managers.ts';
import { LogRelay, type LogRelayParts } from './log-relay.ts';

/** Log subscriptions that one manager relays for other managers. */
export const maxLogRelays = 256;

interface OpenRelay {
  readonly managerId: NodeId;
  readonly relay: LogRelay;
}

/**
 * The open log relays: one per reader on another manager that wants logs from this manager's nodes.
 */
export class LogRelays {
  readonly #parts: LogRelayParts;
  readonly #open = new Map<string, OpenRelay>();

  constructor(parts: LogRelayParts) {
    this.#parts = parts;
  }

  /** Opens a log relay for the `Managers.ReadLogs` RPC. @throws ShoalError `tooBusy` */
  async *read({ nodeId }: ServerCall['peer'], signal: AbortSignal): AsyncGenerator<LogBatch, void> {
    if (this.#open.size >= maxLogRelays)
      throw new ShoalError('tooBusy', 'too many logs are being read for other managers');
    const name = this.#parts.newReadId();
    const relay = new LogRelay(this.#parts);
    this.#open.set(name, { managerId: nodeId, relay });
    try {
      yield* relay.batches(name, signal);
    } finally {
      this.#open.delete(name);
    }
  }

  /** Handles the `Managers.OrderLogs` RPC. @throws ShoalError `notFound`, `tooBusy` */
  order(request: OrderLogsRequest, { nodeId }: ServerCall['peer']): void {
    const open = this.#open.get(request.reader);
    if (open?.managerId !== nodeId) throw new ShoalError('notFound', 'unknown log reader');
    open.relay.order(request);
  }

  nodeCame(nodeId: NodeId): void {
    for (const { relay } of this.#open.values()) relay.nodeCame(nodeId);
  }

  nodeWent(nodeId: NodeId): void {
    for (const { relay } of this.#open.values()) relay.nodeWent(nodeId);
  }
}
