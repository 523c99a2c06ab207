import type { Clock } from '../../../common/ports/clock.ts';
import type { RpcChannel } from '../../../common/ports/rpc.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { LogVerdict, newLogOrder, newPublishLogsRequest } from '../../../proto/gen/logs.ts';
import type { PublishLogsRequest } from '../../../proto/gen/logs.ts';
import {
  newNodeLogOrder,
  newOrderLogsRequest,
  newReadLogsRequest,
  type LogBatch,
  type NodeLogOrder,
} from '../../../proto/gen/managers.ts';
import { managersClient, type ManagersClient } from '../../../proto/rpc/managers.ts';
import type { LogSink } from './log-sink.ts';
import { SubscriptionChanges } from './subscription-changes.ts';
import { stopOrder, type TaskRead } from './task-read.ts';
import { forLastRelease } from '../../../common/pure/cluster/last-release.ts';

export interface RemoteStreamParts {
  /** Returns the RPC channel to the other manager; undefined if it has left the cluster. */
  readonly channel: () => RpcChannel | undefined;
  readonly clock: Clock;
  readonly sink: LogSink;
}

/**
 * One reader's log stream from one other manager. Each subscription gets a new id whenever it is
 * sent, so lines still in flight for an earlier subscription to the same log are ignored.
 */
export class RemoteStream {
  readonly #parts: RemoteStreamParts;
  /** The log subscriptions, by their current id on this stream. */
  readonly #reads = new Map<string, TaskRead>();
  readonly #names = new Map<TaskRead, string>();
  /** Nodes that have a log subscription stream open to the other manager. */
  readonly #listening = new Set<NodeId>();
  readonly #changed = new Wakeup();
  #changes = new SubscriptionChanges();
  #named = 0;

  constructor(parts: RemoteStreamParts) {
    this.#parts = parts;
  }

  isListening(nodeId: NodeId): boolean {
    return this.#listening.has(nodeId);
  }

  /** Routes a log subscription through this stream, resuming at its current position. */
  start(read: TaskRead): void {
    this.#name(read);
    this.#changed.notify();
  }

  /** Cancels a log subscription on this stream and ignores its further lines. */
  stop(read: TaskRead): void {
    const name = this.#names.get(read);
    if (name === undefined) return;
    this.#names.delete(read);
    this.#reads.delete(name);
    this.#changes.stop(name);
    if (!this.#isOrdered(read.nodeId)) this.#listening.delete(read.nodeId);
  }

  /** Reads logs from the other manager, reconnecting after failures, until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      while (this.#reads.size === 0 && !signal.aborted) await this.#changed.wait(signal);
      if (signal.aborted) return;
      try {
        const channel = this.#parts.channel();
        if (channel !== undefined) await this.#serve(managersClient(channel), signal);
      } catch (error) {
        if (signal.aborted) return;
        if (!isShoalError(error)) throw error;
      }
      this.#allWent();
      await this.#parts.clock.sleep(limits.logRetryMs, signal);
    }
  }

  async #serve(client: ManagersClient, signal: AbortSignal): Promise<void> {
    this.#nameAgain();
    await using group = new TaskGroup(signal);
    group.spawn('batches', async (inner) => {
      const batches = client.readLogs(newReadLogsRequest(), { signal: inner });
      for await (const { batch } of batches) {
        if (batch?.kind === 'opened')
          group.spawn('orders', (both) => this.#order(client, batch.value, both));
        else await this.#take(batch, inner);
        if (batch?.kind === 'published' && batch.value.lines.length > 0 && !batch.value.end)
          group.spawn('resuming', (both) => this.#resume(batch.value.readId, both));
      }
      throw new ShoalError('unavailable', 'the other manager closed the log stream');
    });
    await group.settle();
  }

  async #order(client: ManagersClient, reader: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const { starts, stops, resumed } = this.#changes.take();
      const orders = [
        ...stops.map((name) => newNodeLogOrder({ order: stopOrder(name) })),
        ...starts.flatMap((name) => this.#startOrder(name)),
      ];
      const request = newOrderLogsRequest({
        reader,
        orders,
        ...forLastRelease.orderLogsRequest,
        resumed: [...resumed],
      });
      if (orders.length + resumed.length > 0) await client.orderLogs(request, { signal });
      await this.#changes.wait(signal);
    }
  }

  #startOrder(name: string): readonly NodeLogOrder[] {
    const read = this.#reads.get(name);
    if (read === undefined) return [];
    const { order } = read.order();
    return [newNodeLogOrder({ nodeId: read.nodeId, order: newLogOrder({ readId: name, order }) })];
  }

  async #take(batch: LogBatch['batch'], signal: AbortSignal): Promise<void> {
    switch (batch?.kind) {
      case 'published':
        await this.#publish(batch.value, signal);
        return;
      case 'nodeCame':
        this.#came(asId(batch.value));
        return;
      case 'nodeWent':
        this.#went(asId(batch.value));
        return;
      case 'opened':
      case undefined:
    }
  }

  /** Asks for the subscription's next batch once the reader has room for it. */
  async #resume(name: string, signal: AbortSignal): Promise<void> {
    for (let read = this.#reads.get(name); read && !signal.aborted; read = this.#reads.get(name)) {
      const verdict = await this.#parts.sink.publish(read, newPublishLogsRequest(), signal);
      if (verdict !== LogVerdict.later) return this.#changes.resume(name);
    }
  }

  /** Passes lines to the reader. The other manager's stream is not read while the task's buffer is full. */
  async #publish(request: PublishLogsRequest, signal: AbortSignal): Promise<void> {
    const { sink } = this.#parts;
    const question = newPublishLogsRequest();
    for (;;) {
      const read = this.#reads.get(request.readId);
      if (read === undefined) return;
      const verdict = await sink.publish(read, request, signal);
      if (verdict !== LogVerdict.later) return;
      await sink.publish(read, question, signal);
      signal.throwIfAborted();
    }
  }

  #isOrdered(nodeId: NodeId): boolean {
    return this.#names.keys().some((read) => read.nodeId === nodeId);
  }

  #came(nodeId: NodeId): void {
    if (!this.#isOrdered(nodeId)) return;
    this.#listening.add(nodeId);
    this.#parts.sink.nodeCame(nodeId);
  }

  #allWent(): void {
    for (const nodeId of this.#listening) this.#went(nodeId);
  }

  #went(nodeId: NodeId): void {
    this.#listening.delete(nodeId);
    if (this.#isOrdered(nodeId)) this.#parts.sink.nodeWent(nodeId);
  }

  /** Resends all log subscriptions under new ids, because a new stream starts with none. */
  #nameAgain(): void {
    const reads = [...this.#names.keys()];
    this.#reads.clear();
    this.#names.clear();
    this.#changes = new SubscriptionChanges();
    for (const read of reads) this.#name(read);
  }

  #name(read: TaskRead): void {
    this.#named += 1;
    const name = String(this.#named);
    this.#reads.set(name, read);
    this.#names.set(read, name);
    this.#changes.start(name);
  }
}
