import { actorName } from '../../common/ports/identity.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { newId } from '../../common/pure/ids.ts';
import { limits } from '../../common/pure/limits.ts';
import type { Random } from '../../common/pure/random.ts';
import type { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { Table } from '../../proto/gen/objects.ts';
import type { SetOutcome, SetRequest } from '../proposer/port.ts';
import { ClusterTime } from '../store/cluster-time.ts';
import type { Decider, Draft } from '../store/decider.ts';
import type { SetContent } from '../store/evaluate.ts';
import type { StoreEvent } from '../store/events.ts';
import { minLevelOf } from '../store/min-level.ts';
import type { PendingView } from '../store/pending-view.ts';
import type { Watcher } from '../store/watch.ts';
import type { AnyRow } from '../store/tables.ts';
import type { TrafficChange } from '../traffic/traffic-table.ts';
import {
  eventsSince,
  holderEvents,
  rowsIn,
  touchedRows,
  type TouchedRow,
} from './pending-events.ts';
import type { LoopPorts } from './ports.ts';
import { Resync } from './resync.ts';
import { Retries } from './retries.ts';
import { AdaptiveBudget } from './row-budget.ts';
import { stampIds } from './stamp.ts';
import { nameOf, type WorkItem, WorkQueue } from './work-queue.ts';
import { loopRetryMs, loopRetryMsMax, loopSliceMs } from './limits.ts';

/** Uncommitted change sets of the control loop. At this limit the loop stops deciding. */
const maxLoopSetsInFlight = 256;
/** Pause between the parts of a full resync of a large store. */
const loopResyncRestMs = 100;

/**
 * Decisions and proposals after which the control loop yields even if no time has passed, as on a
 * virtual clock.
 */
const sliceStepsMax = 64;
/** The resync pauses while the work queue holds more items than this. */
const queuedMax = 256;

/** A decider and its adaptive budget of rows per decision. */
interface Seat {
  readonly decider: Decider;
  readonly budget: AdaptiveBudget;
}

/**
 * The control loop's state and work for one term as leader. All of it is discarded when the term
 * ends.
 */
export class LeaderTerm {
  readonly #ports: LoopPorts;
  readonly #term: number;
  readonly #group: TaskGroup;
  readonly #seats: readonly Seat[];
  /** The view that all deciders share: the store with this loop's in-flight change sets applied. */
  readonly #view: PendingView;
  readonly #queue = new WorkQueue();
  readonly #wakeup = new Wakeup();
  /** Random source forked per term, so that ids generated in different terms never collide. */
  readonly #random: Random;
  readonly #retries: Retries;
  #time: ClusterTime;
  #resync: Resync | undefined;
  /** The deciders' derived indexes that are still being rebuilt. */
  #restarts: Iterator<undefined, undefined>[] = [];
  #resyncAtMs = 0;
  #passStartMs = 0;
  /**
   * Times of the pending wake-up timers. A timer is added only if it is earlier than all others.
   */
  readonly #alarmsMs = new Set<number>();
  #inFlight = 0;
  /** Work items that wait for the outcome of an in-flight change set, by the set's id. */
  readonly #waiting = new Map<string, WorkItem[]>();
  #sliceStartMs = 0;
  #sliceSteps = 0;

  constructor(ports: LoopPorts, leadership: { readonly term: number; readonly group: TaskGroup }) {
    this.#ports = ports;
    this.#term = leadership.term;
    this.#group = leadership.group;
    this.#seats = ports.deciders.map((decider) => ({
      decider,
      budget: new AdaptiveBudget(ports.options.fixedBudgetRows),
    }));
    this.#view = ports.pendingView();
    this.#random = ports.random.fork(`term ${leadership.term}`);
    this.#retries = new Retries(this.#random.fork('retries'));
    this.#time = new ClusterTime(0, ports.clock.nowMs());
  }

  /** Runs the control loop until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    await this.#catchUp(signal);
    const watcher = this.#ports.watch(() => {
      this.#wakeup.notify();
    });
    const unwatchTraffic = this.#ports.watchTraffic?.((change) => {
      this.#noteTraffic(change);
    });
    try {
      this.#startOver();
      while (!signal.aborted) {
        await this.#takeEvents(watcher, signal);
        if (this.#restarts.length > 0) await this.#rebuildIndexes(signal);
        else await this.#step(signal);
      }
    } finally {
      watcher.close();
      unwatchTraffic?.();
    }
  }

  /** Closes the pending view. Change sets still in flight are fenced by their term. */
  close(): void {
    this.#view.close();
  }

  /** Waits until the store holds every write that earlier leaders acknowledged. */
  async #catchUp(signal: AbortSignal): Promise<void> {
    for (;;) {
      try {
        await this.#ports.proposer.barrier(signal);
        return;
      } catch (error) {
        if (signal.aborted || !isShoalError(error)) throw error;
        this.#ports.log.at('debug', 'controllers are waiting for a read barrier; retrying', {
          error,
        });
        await this.#ports.clock.sleep(loopRetryMsMax, signal);
      }
    }
  }

  /**
   * Rebuilds the derived indexes and starts a resync: at the start of the term, and after the store
   * watch missed events.
   */
  #startOver(): void {
    const { clock } = this.#ports;
    this.#time = new ClusterTime(this.#view.clusterMs, clock.nowMs());
    this.#beginSlice();
    this.#restarts = this.#seats.flatMap(
      ({ decider }) => decider.derivedIndex?.restart(this.#view) ?? [],
    );
    // Only a resync finds the work that an earlier leader left unfinished.
    this.#beginPass(0);
  }

  #beginPass(restMs: number): void {
    this.#resync = new Resync(this.#ports.deciders, this.#view, restMs);
    this.#passStartMs = this.#ports.clock.nowMs();
  }

  /**
   * Continues rebuilding the derived indexes for one time slice. No decision is made until they are
   * complete.
   */
  async #rebuildIndexes(signal: AbortSignal): Promise<void> {
    while (this.#restarts.length > 0) {
      if (this.#restarts[0]?.next().done !== false) this.#restarts.shift();
      if (this.#isSliceOver()) break;
    }
    await this.#yield(signal);
  }

  /** Processes pending store events, yielding between time slices if there are many. */
  async #takeEvents(watcher: Watcher, signal: AbortSignal): Promise<void> {
    for (let take = watcher.take(); take.kind !== 'empty'; take = watcher.take()) {
      if (take.kind === 'resync') this.#startOver();
      else {
        for (const event of take.events) {
          // Queue nothing while the indexes are rebuilt: the resync that follows covers every key.
          if (this.#restarts.length > 0) this.#follow(event);
          else this.#notify([event]);
          if (this.#isTimeOver) await this.#yield(signal);
        }
      }
    }
  }

  /**
   * Updates the derived indexes for these store events, and queues the keys that they may affect.
   */
  #notify(events: readonly StoreEvent[]): void {
    for (const event of events) {
      this.#follow(event);
      if (raisesLevel(event)) this.#beginPass(0);
      for (const [index, { decider }] of this.#seats.entries()) {
        for (const key of decider.keysOf(event, this.#view)) {
          this.#queue.add({ decider: index, key });
        }
      }
    }
  }

  #noteTraffic(change: TrafficChange): void {
    for (const [index, { decider }] of this.#seats.entries()) {
      if (decider.keysOfTraffic === undefined) continue;
      const services =
        change === 'all'
          ? this.#view.servicesWithRoutes()
          : change.flatMap((id) => this.#view.service(id) ?? []);
      for (const key of services.flatMap((service) => decider.keysOfTraffic?.(service) ?? [])) {
        this.#queue.add({ decider: index, key });
        this.#wakeup.notify();
      }
    }
  }

  #follow(event: StoreEvent): void {
    for (const { decider } of this.#seats) decider.derivedIndex?.follow(event);
  }

  async #step(signal: AbortSignal): Promise<void> {
    this.#queue.wakeDue(this.#ports.clock.nowMs());
    this.#refill();
    const item = this.#inFlight < maxLoopSetsInFlight ? this.#queue.take() : undefined;
    if (item === undefined && this.#isPassing) {
      if (this.#isSliceOver()) await this.#yield(signal);
      return;
    }
    if (item === undefined) {
      this.#arm(Math.min(this.#queue.nextDueMs() ?? Infinity, this.#passAtMs));
      this.#endSlice();
      await this.#wakeup.wait(signal);
      this.#beginSlice();
      return;
    }
    await this.#decide(item, signal);
    if (this.#isSliceOver()) await this.#yield(signal);
  }

  async #yield(signal: AbortSignal): Promise<void> {
    this.#endSlice();
    await this.#ports.turn(signal);
    this.#beginSlice();
  }

  #beginSlice(): void {
    this.#sliceStartMs = this.#ports.clock.nowMs();
    this.#sliceSteps = 0;
  }

  #endSlice(): void {
    this.#ports.metrics.sliced(this.#ports.clock.nowMs() - this.#sliceStartMs);
  }

  #isSliceOver(): boolean {
    this.#sliceSteps += 1;
    return this.#sliceSteps >= sliceStepsMax || this.#isTimeOver;
  }

  get #isTimeOver(): boolean {
    return this.#ports.clock.nowMs() - this.#sliceStartMs >= loopSliceMs;
  }

  /** True if a resync is in progress and is neither resting nor paused by a long work queue. */
  get #isPassing(): boolean {
    const { restsUntilMs = Infinity } = this.#resync ?? {};
    return restsUntilMs <= this.#ports.clock.nowMs() && this.#queue.readyCount <= queuedMax;
  }

  /**
   * When to wake up to continue the resync or start the next. At the limit of change sets in
   * flight, their outcomes wake the loop instead.
   */
  get #passAtMs(): number {
    const isWaiting = this.#inFlight >= maxLoopSetsInFlight;
    return isWaiting ? this.#resyncAtMs : (this.#resync?.restsUntilMs ?? this.#resyncAtMs);
  }

  /** Queues the next page of the periodic resync, if the work queue is short. */
  #refill(): void {
    const nowMs = this.#ports.clock.nowMs();
    if (this.#resync === undefined) {
      if (nowMs < this.#resyncAtMs) return;
      this.#beginPass(loopResyncRestMs);
      this.#retries.clearAll();
    }
    this.#resyncAtMs = nowMs + limits.loopResyncMs;
    if (!this.#isPassing) return;
    const items = this.#resync?.next(nowMs);
    for (const item of items ?? []) this.#queue.add(item);
    if (items !== undefined) return;
    this.#resync = undefined;
    this.#ports.metrics.passed(nowMs - this.#passStartMs);
  }

  /** Sets a timer to wake the control loop at `atMs`, unless an earlier one is pending. */
  #arm(atMs: number): void {
    if (Math.min(...this.#alarmsMs) <= atMs) return;
    this.#alarmsMs.add(atMs);
    this.#group.spawn('wake-up of the control loop', async (signal) => {
      await this.#ports.clock.sleep(Math.max(0, atMs - this.#ports.clock.nowMs()), signal);
      this.#alarmsMs.delete(atMs);
      this.#wakeup.notify();
    });
  }

  /**
   * Runs a decider for one key and proposes the resulting change sets, yielding between time
   * slices.
   */
  async #decide(item: WorkItem, signal: AbortSignal): Promise<void> {
    const seat = this.#seats[item.decider];
    if (seat === undefined) return;
    const { clock, metrics } = this.#ports;
    const view = this.#view;
    const nowMs = clock.nowMs();
    const budget = seat.budget.next();
    const clusterMs = this.#time.at(view.clusterMs, { nowMs, wallMs: clock.wallMs() });
    const time = { nowMs, clusterMs, wallMs: clock.wallMs() };
    const decision = seat.decider.decide(view, item.key, time, budget);
    const tookMs = clock.nowMs() - nowMs;
    seat.budget.learn(budget, tookMs);
    metrics.decided(seat.decider.name, tookMs, decision.sets.length);
    for (const draft of stampIds(decision.sets, this.#random)) {
      const minLevel = minLevelOf(draft);
      // The cluster level is too low for this change set. Raising the level triggers a resync.
      if (minLevel > view.level) continue;
      if (this.#waitsFor(item, draft)) return;
      this.#propose(item, seat.decider, { ...draft, minLevel });
      if (this.#isSliceOver()) await this.#yield(signal);
    }
    if (decision.wakeAtMs !== undefined) this.#queue.addAt(item, decision.wakeAtMs);
    if (decision.more) this.#queue.add(item);
  }

  /**
   * True if the draft depends on a change set in flight. Its work item is then requeued when that
   * set's outcome is known.
   */
  #waitsFor(item: WorkItem, draft: Draft): boolean {
    const setId = this.#view.awaitedBy(draft.reads);
    if (setId === undefined) return false;
    const waiting = this.#waiting.get(setId);
    if (waiting === undefined) this.#waiting.set(setId, [item]);
    else waiting.push(item);
    return true;
  }

  #propose(item: WorkItem, decider: Decider, draft: Draft & SetContent): void {
    const request: SetRequest & SetContent = {
      ...draft,
      id: newId(this.#random),
      term: this.#term,
      actor: { kind: 'controller', name: decider.name },
      traceId: newId(this.#random),
    };
    const touched = touchedRows(draft.ops);
    const before = rowsIn(this.#view, touched);
    const refusal = this.#view.add(request);
    if (refusal !== undefined) {
      this.#giveUp({ item, request, touched: [], pending: [] }, { kind: 'refused', refusal });
      return;
    }
    const flight = { item, request, touched, pending: rowsIn(this.#view, touched) };
    this.#notify(eventsSince(this.#view, touched, before));
    this.#inFlight += 1;
    this.#group.spawn(`set of ${decider.name}`, (signal) => this.#settle(flight, signal));
  }

  /**
   * Submits a change set and handles its outcome. While the outcome is `unknown`, it is resubmitted
   * under the same id.
   */
  async #settle(flight: Flight, signal: AbortSignal): Promise<void> {
    const { proposer, metrics, clock } = this.#ports;
    const { request } = flight;
    let outcome = await proposer.submit(request, signal);
    while (outcome.kind === 'unknown') {
      metrics.settled(actorName(request.actor), 'unknown');
      await clock.sleep(loopRetryMs, signal);
      await this.#catchUp(signal);
      outcome = await proposer.submit(request, signal);
    }
    signal.throwIfAborted();
    this.#inFlight -= 1;
    if (outcome.kind === 'done') {
      metrics.settled(actorName(request.actor), 'done');
      this.#view.remove(request.id);
      this.#retries.clear(nameOf(flight.item));
    } else {
      this.#giveUp(flight, outcome);
    }
    for (const item of this.#waiting.get(request.id) ?? []) this.#queue.add(item);
    this.#waiting.delete(request.id);
    this.#wakeup.notify();
  }

  /**
   * Handles a refused or dropped change set: removes it from the pending view, requeues the keys
   * that it affected, and retries its own key with backoff.
   */
  #giveUp(flight: Flight, outcome: Exclude<SetOutcome, { kind: 'done' | 'unknown' }>): void {
    const { item, request, touched, pending } = flight;
    const { log, metrics, clock } = this.#ports;
    const { actor, reason } = request;
    metrics.settled(actorName(actor), outcome.kind);
    log.at('debug', 'change set of a controller was not applied', { actor, reason, outcome });
    this.#view.remove(request.id);
    this.#notify(eventsSince(this.#view, touched, pending));
    this.#notify(holderEvents(this.#view, request.claims));
    this.#queue.hold(item, clock.nowMs() + this.#retries.nextDelayMs(nameOf(item)));
  }
}

/** A change set that was proposed and has no outcome yet. */
interface Flight {
  readonly item: WorkItem;
  readonly request: SetRequest;
  readonly touched: readonly TouchedRow[];
  /**
   * The rows that the change set touches, as they were in the pending view with the set applied.
   */
  readonly pending: readonly (AnyRow | undefined)[];
}

function raisesLevel({ table, before, after }: StoreEvent): boolean {
  return table === Table.clusters && before?.lifecycle.level !== after?.lifecycle.level;
}
