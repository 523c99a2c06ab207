import type { Clock } from '../../../common/ports/clock.ts';
import type { EngineApi, EngineEvent } from '../../../common/ports/engine-api.ts';
import type { Log } from '../../../common/ports/log.ts';
import { backoffMs, jitterBelow } from '../../../common/pure/backoff.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { Random } from '../../../common/pure/random.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import type { TaskNetworks } from '../networks.ts';
import type { ContainerTable } from './container-table.ts';
import { DisconnectWatch } from './disconnect-watch.ts';
import type { ExecutorEventQueue } from './executor-event-queue.ts';
import { taskLabels } from '../../../common/pure/docker/task-labels.ts';
import type { ResolverRedirects } from './resolver-redirects.ts';

/** Initial and maximum backoff before reconnecting to the engine. */
const engineBackoffMs = 100;
export const engineBackoffMsMax = 10_000;

const reconnectBackoff = { firstMs: engineBackoffMs, maxMs: engineBackoffMsMax };

/**
 * The container events that trigger an inspection. Exec events are excluded, because every health
 * check run emits three.
 */
const watchedActions = [
  'create',
  'start',
  'die',
  'oom',
  'pause',
  'unpause',
  'health_status',
  'destroy',
];

/**
 * How many milliseconds of past events are replayed on subscribing. The engine starts a
 * subscription just after it has responded, and the replay covers that gap.
 */
const overlapMs = 2000;

/** Number of consecutive failed pings after which the engine's event stream counts as lost. */
const lostPings = 2;

/**
 * How long an event stream must last to reset the backoff. Otherwise an engine that closes the
 * stream immediately would cause a busy loop.
 */
const steadyMs = 3000;

export interface EngineWatchParts {
  readonly engine: EngineApi;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly nodeId: string;
  /** Its pings stand in for those of this watch while they are answered. */
  readonly health?: { readonly hasEngineAnswered: boolean } | undefined;
  readonly table: ContainerTable;
  readonly networks: Pick<TaskNetworks, 'forget' | 'containerConnected'>;
  readonly redirects?: Pick<ResolverRedirects, 'changed' | 'changedAll'> | undefined;
}

/**
 * Subscribes to the engine's events, updates the container cache and queues events for the agent.
 * Reconnects after any engine failure.
 */
export class EngineWatch {
  readonly #parts: EngineWatchParts;
  readonly #queue: ExecutorEventQueue;
  /** The engine availability that was last reported; undefined before the first report. */
  #isAvailable: boolean | undefined;
  /** Number of consecutive event subscriptions that failed or ended quickly. */
  #failures = 0;
  /** When the current event subscription started; undefined while there is none. */
  #connectedAtMs: number | undefined;

  constructor(parts: EngineWatchParts, queue: ExecutorEventQueue) {
    this.#parts = parts;
    this.#queue = queue;
  }

  /** Follows the engine's events, reconnecting as needed, until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.#follow(signal);
      } catch (error) {
        if (signal.aborted) return;
        if (!isShoalError(error)) throw error;
        this.#parts.table.lose();
        await this.#rest(error, signal);
      }
    }
  }

  /** Subscribes to the engine's events and processes them until the stream breaks. */
  async #follow(signal: AbortSignal): Promise<void> {
    const { engine, clock, nodeId, table } = this.#parts;
    const label = `${taskLabels.nodeId}=${nodeId}`;
    await using group = new TaskGroup(signal);
    const sinceMs = clock.wallMs() - overlapMs;
    const stream = await engine.events(
      { sinceMs, filters: { type: ['container'], event: watchedActions, label: [label] } },
      group.signal,
    );
    // Network events carry no container labels, so they cannot be filtered by node.
    const networkStream = await engine.events(
      { sinceMs, filters: { type: ['network'], event: ['connect', 'disconnect', 'destroy'] } },
      group.signal,
    );
    table.beginListing();
    table.complete(await engine.listContainers({ label: [label] }, group.signal));
    this.#connected();
    const disconnects = new DisconnectWatch({ clock, table, queue: this.#queue });
    group.spawn('engine events', () => this.#read(stream));
    group.spawn('engine network events', () => this.#readNetworks(networkStream, disconnects));
    group.spawn('disconnected containers', (inner) => disconnects.run(inner));
    group.spawn('engine pings', (inner) => this.#ping(inner));
    await group.settle();
    signal.throwIfAborted();
  }

  #connected(): void {
    this.#connectedAtMs = this.#parts.clock.nowMs();
    this.#parts.networks.forget();
    this.#parts.redirects?.changedAll();
    this.#reportAvailable(true);
    this.#queue.push({ kind: 'resync' });
  }

  async #read(stream: AsyncIterable<EngineEvent>): Promise<void> {
    for await (const event of stream) this.#note(event);
  }

  async #readNetworks(
    stream: AsyncIterable<EngineEvent>,
    disconnects: DisconnectWatch,
  ): Promise<void> {
    const { networks, table, redirects } = this.#parts;
    for await (const event of stream) {
      const { Action: action, Actor: actor } = event;
      const containerId = actor.Attributes['container'] ?? '';
      const isTask = table.taskOf(containerId) !== undefined;
      if (action === 'destroy') networks.forget();
      else if (action === 'disconnect') disconnects.note(event);
      else if (!isTask) networks.containerConnected(actor.ID);
      if (containerId !== '') redirects?.changed(containerId, isTask);
    }
  }

  #note(event: EngineEvent): void {
    const taskId = event.Actor.Attributes[taskLabels.taskId];
    if (taskId === undefined) return;
    const { table } = this.#parts;
    if (event.Action === 'oom')
      table.noteKill(taskId, event.Actor.ID, Math.ceil(event.timeNano / 1e6));
    if (event.Action === 'create') {
      // Most created containers are the executor's own and already cached, so they need no
      // inspection.
      if (!table.putIfNone(taskId, event.Actor.ID)) return;
    } else if (event.Action === 'destroy') table.remove(taskId, event.Actor.ID);
    else table.touch(taskId);
    this.#queue.pushContainer(taskId);
  }

  /** Pings the engine periodically, because a hung engine looks like an idle event stream. */
  async #ping(signal: AbortSignal): Promise<void> {
    const { engine, clock } = this.#parts;
    let unanswered = 0;
    for (;;) {
      await clock.sleep(limits.engineQuietMs, signal);
      try {
        if (this.#parts.health?.hasEngineAnswered !== true) await engine.ping(signal);
        unanswered = 0;
      } catch (error) {
        unanswered += 1;
        if (unanswered >= lostPings) throw error;
      }
    }
  }

  /**
   * Waits with backoff before resubscribing. The first retry is immediate, because a stream can
   * break while the engine is healthy.
   */
  async #rest(error: Error, signal: AbortSignal): Promise<void> {
    const connectedAtMs = this.#connectedAtMs ?? Number.POSITIVE_INFINITY;
    this.#connectedAtMs = undefined;
    if (this.#parts.clock.nowMs() - connectedAtMs >= steadyMs) this.#failures = 0;
    this.#failures += 1;
    if (this.#failures === 1 && this.#isAvailable === true) return;
    if (this.#isAvailable !== false) this.#parts.log.at('warn', 'engine is unavailable', { error });
    this.#reportAvailable(false);
    const delayMs = backoffMs(reconnectBackoff, this.#failures - 1);
    await this.#parts.clock
      .sleep(jitterBelow(delayMs, this.#parts.random), signal)
      .catch(() => undefined);
  }

  #reportAvailable(available: boolean): void {
    if (this.#isAvailable === available) return;
    if (this.#isAvailable === false) this.#parts.log.at('info', 'engine is available', {});
    this.#isAvailable = available;
    this.#queue.push({ kind: 'engine', available });
  }
}
