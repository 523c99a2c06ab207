import type { Clock } from '../../../common/ports/clock.ts';
import type { LogMessage, LogOptions } from '../../../proto/ports/cluster-api.ts';
import type { ServerCall } from '../../../common/ports/rpc.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { NodeId } from '../../../common/pure/ids.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { LogVerdict, newPublishLogsResponse } from '../../../proto/gen/logs.ts';
import type {
  ListenLogsRequest,
  LogOrder,
  PublishLogsRequest,
  PublishLogsResponse,
} from '../../../proto/gen/logs.ts';
import { newOrderLogsResponse } from '../../../proto/gen/managers.ts';
import type { LogBatch, OrderLogsRequest, OrderLogsResponse } from '../../../proto/gen/managers.ts';
import type { LogBrokerServer } from '../../../proto/rpc/logs.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { StoreView } from '../../store/view.ts';
import { LogReader, type LogTarget } from './log-reader.ts';
import { LogRelays } from './log-relays.ts';
import type { LogSink } from './log-sink.ts';
import { SubscriptionChanges } from './subscription-changes.ts';
import type { LogManagers } from './port.ts';
import { RemoteLogs } from './remote-logs.ts';
import { stopOrder, type TaskRead } from './task-read.ts';
import type { LogRelayParts } from './log-relay.ts';

/** Clients that read logs from one manager. */
export const maxLogReaders = 128;

export interface LogBrokerParts {
  readonly view: () => StoreView;
  /**
   * Calls `handler` with the store events of each applied entry, in order, and `replaced` when a
   * snapshot skips events. Returns a function that unsubscribes.
   */
  readonly subscribe: (
    handler: (events: readonly StoreEvent[]) => void,
    replaced: () => void,
  ) => () => void;
  /** Locates the nodes whose session is with another manager. */
  readonly managers: LogManagers;
  readonly clock: Clock;
  readonly newReadId: () => string;
  /**
   * Returns a signal that aborts when the agent's session ends.
   * @throws ShoalError `notFound` if it is not the node's current session.
   */
  readonly sessionSignal: (sessionId: string, call: ServerCall) => AbortSignal;
}

interface OpenRead {
  readonly read: TaskRead;
  readonly sink: LogSink;
  /**
   * Routes the read through other managers; undefined if it is itself relayed for another manager.
   */
  readonly remote: RemoteLogs | undefined;
}

/**
 * Connects log readers (`docker service logs`) to the nodes that run the tasks.
 *
 * An agent receives its log subscriptions on one stream and publishes lines in acknowledged
 * batches, so a slow reader exerts backpressure down to the engine. Nodes connected to another
 * manager are read through that manager.
 */
export class LogBroker implements LogBrokerServer, Disposable {
  readonly #parts: LogBrokerParts;
  /** The nodes that have a log subscription stream open to this manager. */
  readonly #nodes = new Map<NodeId, SubscriptionChanges>();
  readonly #readers = new Set<LogReader>();
  readonly #reads = new Map<string, OpenRead>();
  readonly #relays: LogRelays;
  readonly #ended = new AbortController();
  readonly #unwatch: () => void;

  constructor(parts: LogBrokerParts) {
    this.#parts = parts;
    this.#unwatch = parts.managers.watch((nodeId) => {
      this.#route(nodeId);
    });
    this.#relays = new LogRelays({
      ...this.#readParts(),
      isListening: (nodeId) => this.#nodes.has(nodeId),
      begin: (read, sink) => {
        this.#begin({ read, sink, remote: undefined });
      },
    });
  }

  /**
   * Streams the logs of a service or task; see `ClusterApi.logs`.
   * @throws ShoalError `tooBusy` if there are too many readers, `unavailable` when the manager
   *   stops.
   */
  async *read(
    target: LogTarget,
    options: LogOptions,
    signal: AbortSignal,
  ): AsyncGenerator<readonly LogMessage[], void> {
    if (this.#readers.size >= maxLogReaders)
      throw new ShoalError('tooBusy', 'too many logs are being read');
    await using group = new TaskGroup(AbortSignal.any([signal, this.#ended.signal]));
    const reader = this.#newReader(target, options, group);
    this.#readers.add(reader);
    const unsubscribe = options.follow ? this.#subscribe(reader) : undefined;
    try {
      yield* reader.messages(group.signal);
      this.#ended.signal.throwIfAborted();
    } finally {
      unsubscribe?.();
      this.#readers.delete(reader);
    }
  }

  /**
   * Streams logs of this manager's nodes to a reader on another manager.
   * @throws ShoalError `tooBusy`
   */
  async *readLogs(call: ServerCall): AsyncIterable<LogBatch> {
    yield* this.#relays.read(call.peer, AbortSignal.any([call.signal, this.#ended.signal]));
    this.#ended.signal.throwIfAborted();
  }

  /**
   * Starts and stops log subscriptions for a reader on another manager.
   * @throws ShoalError `notFound` if the reader's stream has ended, `tooBusy`
   */
  orderLogs(request: OrderLogsRequest, { peer }: ServerCall): OrderLogsResponse {
    this.#relays.order(request, peer);
    return newOrderLogsResponse();
  }

  async *listenLogs(request: ListenLogsRequest, call: ServerCall): AsyncIterable<LogOrder> {
    const { nodeId } = call.peer;
    const session = this.#parts.sessionSignal(request.sessionId, call);
    const signal = AbortSignal.any([call.signal, session, this.#ended.signal]);
    const changes = this.#listen(nodeId);
    try {
      while (!signal.aborted) {
        const { starts, stops } = changes.take();
        for (const readId of stops) yield stopOrder(readId);
        for (const readId of starts) {
          const open = this.#reads.get(readId);
          if (open !== undefined) yield open.read.order();
        }
        await changes.wait(signal);
      }
      session.throwIfAborted();
    } finally {
      if (this.#nodes.get(nodeId) === changes) this.#leave(nodeId);
    }
  }

  async publishLogs(request: PublishLogsRequest, call: ServerCall): Promise<PublishLogsResponse> {
    const session = this.#parts.sessionSignal(request.sessionId, call);
    const open = this.#reads.get(request.readId);
    // Reject lines of a read that now goes through another manager, to avoid duplicates.
    if (open?.read.nodeId !== call.peer.nodeId || open.remote?.has(open.read) === true)
      return newPublishLogsResponse({ verdict: LogVerdict.cancelled });
    const signal = AbortSignal.any([call.signal, session]);
    const verdict = await open.sink.publish(open.read, request, signal);
    return newPublishLogsResponse({ verdict });
  }

  /** Ends all log readers and subscription streams. */
  [Symbol.dispose](): void {
    this.#unwatch();
    this.#ended.abort(new ShoalError('unavailable', 'the manager is stopping'));
  }

  #readParts(): Omit<LogRelayParts, 'isListening' | 'begin'> {
    const { clock, newReadId } = this.#parts;
    return { clock, newReadId, cancel: this.#cancel.bind(this), forget: this.#forget.bind(this) };
  }

  #newReader(target: LogTarget, options: LogOptions, group: TaskGroup): LogReader {
    const { view, clock, managers } = this.#parts;
    const reader = new LogReader(
      {
        ...this.#readParts(),
        view,
        isListening: (nodeId) => this.#nodes.has(nodeId) || remote.isListening(nodeId),
        isConnected: (nodeId) =>
          this.#nodes.has(nodeId) || managers.managerOf(nodeId) !== undefined,
        begin: (read) => {
          this.#begin({ read, sink: reader, remote });
        },
      },
      target,
      options,
    );
    const remote = new RemoteLogs({ managers, clock, sink: reader, group });
    return reader;
  }

  #begin(open: OpenRead): void {
    const { read, remote } = open;
    this.#reads.set(read.id, open);
    const changes = this.#nodes.get(read.nodeId);
    if (changes === undefined) remote?.route(read);
    else changes.start(read.id);
  }

  #cancel(read: TaskRead): void {
    this.#forget(read);
    this.#nodes.get(read.nodeId)?.stop(read.id);
  }

  #forget(read: TaskRead): void {
    this.#reads.get(read.id)?.remote?.stop(read);
    this.#reads.delete(read.id);
  }

  /** Re-routes a node's log reads, because its session may have moved to another manager. */
  #route(nodeId: NodeId): void {
    if (this.#nodes.has(nodeId)) return;
    for (const { read, remote } of this.#reads.values())
      if (read.nodeId === nodeId) remote?.route(read);
  }

  #subscribe(reader: LogReader): () => void {
    return this.#parts.subscribe(
      (events) => {
        for (const event of events) reader.note(event);
      },
      () => {
        reader.stateReplaced();
      },
    );
  }

  /**
   * Registers a node's new subscription stream, replacing any older one, and resends all its
   * subscriptions.
   */
  #listen(nodeId: NodeId): SubscriptionChanges {
    const changes = new SubscriptionChanges();
    this.#nodes.set(nodeId, changes);
    for (const { read, remote } of this.#reads.values()) {
      if (read.nodeId !== nodeId) continue;
      remote?.stop(read);
      changes.start(read.id);
    }
    for (const reader of this.#readers) reader.nodeCame(nodeId);
    this.#relays.nodeCame(nodeId);
    return changes;
  }

  #leave(nodeId: NodeId): void {
    this.#nodes.delete(nodeId);
    this.#route(nodeId);
    for (const reader of this.#readers) reader.nodeWent(nodeId);
    this.#relays.nodeWent(nodeId);
  }
}
