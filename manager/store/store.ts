import { invariant } from '../../common/pure/invariant.ts';
import { decodeBatch, newBatch, newStateCheck } from '../../proto/gen/changeset.ts';
import type { ChangeSet, StateCheck, TimelineLine } from '../../proto/gen/changeset.ts';
import type { Effect } from './changes.ts';
import { evaluateSet, findTooNew } from './evaluate.ts';
import { failTooNew } from './levels.ts';
import { LiveView } from './live-view.ts';
import { appliedLine, outcomeOf, refusedLine } from './outcome.ts';
import type { RecordedOutcome } from './outcome.ts';
import type { Refusal } from './refusal.ts';
import { nextChecksum, StateChecks } from './state-checks.ts';
import { State } from './state.ts';
import type { AppliedPoint } from './state.ts';
import { steppedOps, steppedState } from './time/stepped-state.ts';
import type { StoreView } from './view.ts';
import { WatchHub } from './watch.ts';
import type { Watcher } from './watch.ts';

/** A committed Raft log entry. `data` is an encoded `Batch`, or empty for Raft's own entries. */
export interface LogEntry {
  readonly index: number;
  readonly term: number;
  readonly data: Uint8Array;
}

/** Number of revisions skipped when a new cluster incarnation starts. */
const incarnationRevisions = 2 ** 32;

/** The result of one change set of a log entry. */
export interface SetResult {
  readonly setId: string;
  readonly outcome: RecordedOutcome;
  /** True when the change set was a duplicate and its recorded outcome was returned. */
  readonly repeated: boolean;
}

export interface ApplyResult {
  /** One result per change set of the entry, in order. */
  readonly results: readonly SetResult[];
  /** Revision of the store after the entry. */
  readonly revision: number;
  /**
   * This manager's and the leader's checksums for an earlier entry. Set if the entry carries the
   * leader's check and the local one is still retained.
   */
  readonly compared: { readonly own: StateCheck; readonly leader: StateCheck } | undefined;
}

/** Hook called with each newly written row. Tests use it to freeze rows. */
export type RowGuard = (row: object) => void;

/**
 * The cluster's replicated state machine. Only Raft log entries change it, in order.
 *
 * `apply` is deterministic and total: the same entries give the same state and outcomes on every
 * manager. It reads no clock.
 */
export class Store {
  /** A live view of the current state. The object stays the same for the life of the store. */
  readonly view: StoreView;
  #state = new State();
  readonly #hub = new WatchHub(0);
  readonly #checks = new StateChecks();
  readonly #guard: RowGuard | undefined;
  #appliedSteps = 0;

  constructor(options: { readonly guard?: RowGuard } = {}) {
    this.#guard = options.guard;
    this.view = new LiveView(() => this.#state);
  }

  /** The raw state, for snapshots. Callers must not modify it. */
  get state(): State {
    return this.#state;
  }

  /** The entry that was applied last. */
  get applied(): AppliedPoint {
    return this.#state.applied;
  }

  /** Counts the time steps that this process has applied. The `resync` of a step skips no event. */
  get appliedSteps(): number {
    return this.#appliedSteps;
  }

  /**
   * Applies one log entry. Each of its change sets is atomic.
   *
   * @throws ShoalError `levelTooLow` if only a newer version can apply it, `corrupt` if it cannot
   *   be decoded. The entry may then be partly applied, so the node must stop.
   */
  apply(entry: LogEntry): ApplyResult {
    const state = this.#state;
    invariant(entry.index > state.applied.index, 'entries are applied in order');
    const { sets, check } = entry.data.length === 0 ? newBatch() : decodeBatch(entry.data);
    for (const set of sets) this.#holdKnown(set);
    const results = sets.map((set) => this.#applySet(this.#inPresentTime(set), entry.term));
    state.applied = { index: entry.index, term: entry.term };
    const { revision, clusterMs } = state;
    state.outcomeSum = nextChecksum(
      state.outcomeSum,
      { index: entry.index, revision, clusterMs },
      results,
    );
    this.#hub.flush();
    this.#stepTime(sets, results);
    this.#checks.note(this.check);
    return { results, revision: state.revision, compared: this.#compare(check) };
  }

  /**
   * Returns the recorded outcome of a change set, or undefined if it was not applied or has left
   * the timeline.
   */
  outcomeOf(setId: string): RecordedOutcome | undefined {
    const line = this.#state.timeline.get(setId);
    return line && outcomeOf(line);
  }

  /** True when `outcomeOf` knows all sets that took effect after `revision`. */
  remembersSince(revision: number): boolean {
    return this.#state.timeline.isWholeSince(revision);
  }

  /** The archived sets, then the last ones that were applied or refused, oldest first. */
  timeline(): readonly TimelineLine[] {
    return this.#state.timeline.lines();
  }

  /**
   * Watches changes after `fromRevision`, or from now if it is undefined. See `WatchHub.watch`.
   *
   * @throws ShoalError `limitExceeded`
   */
  watch(fromRevision: number | undefined, wake: () => void): Watcher {
    return this.#hub.watch(fromRevision, wake);
  }

  /** Replaces the state with one loaded from a snapshot. All watchers get a `resync`. */
  replace(state: State): void {
    this.#state = state;
    this.#hub.reset(state.revision);
  }

  /** This manager's current state checksums, for comparison with other managers. */
  get check(): StateCheck {
    const { applied, outcomeSum: sum, contentChecksum: content } = this.#state;
    return newStateCheck({ index: applied.index, sum, content });
  }

  #compare(leader: StateCheck | undefined): ApplyResult['compared'] {
    const own = leader && this.#checks.at(leader.index);
    return own && { own, leader };
  }

  #holdKnown(set: ChangeSet): void {
    const what = findTooNew(set);
    if (what !== undefined) failTooNew(what);
  }

  /** A step takes effect after its entry, because all sets of an entry have one stamp. */
  #stepTime(sets: readonly ChangeSet[], results: readonly SetResult[]): void {
    for (const [at, { timeStep, authorSteps }] of sets.entries()) {
      if (timeStep?.isTick !== false || authorSteps !== this.#state.time.steps) continue;
      if (results[at]?.outcome.kind !== 'done' || results[at].repeated) continue;
      this.#appliedSteps += 1;
      this.replace(steppedState(this.#state, timeStep));
    }
  }

  /** Converts the times of a set that was made or stamped before the last step. */
  #inPresentTime(set: ChangeSet): ChangeSet {
    const { time, clusterMs } = this.#state;
    const stamped = set.stampSteps < time.steps ? { ...set, wallMs: clusterMs } : set;
    return set.authorSteps < time.steps ? { ...stamped, ops: steppedOps(set.ops, time) } : stamped;
  }

  #applySet(set: ChangeSet, entryTerm: number): SetResult {
    const state = this.#state;
    state.clusterMs = Math.max(state.clusterMs, set.wallMs);
    const known = state.timeline.get(set.id);
    if (known !== undefined) {
      return { setId: set.id, outcome: outcomeOf(known), repeated: true };
    }
    if (set.id === '') return this.#refuse(set, { kind: 'invalid', message: 'a set has no id' });
    if (set.term !== 0 && set.term !== entryTerm) return this.#refuse(set, { kind: 'term' });
    if (set.timeStep?.isTick === true)
      return {
        setId: set.id,
        outcome: { kind: 'done', revision: state.revision },
        repeated: false,
      };
    const { clusterMs, level } = state;
    const at = { revision: state.revision + this.#step(set), clusterMs, level };
    const evaluation = evaluateSet(state, set, at);
    if (evaluation.kind === 'refused') return this.#refuse(set, evaluation.refusal);
    state.commit(evaluation.effect, at);
    state.timeline.add(appliedLine(set, evaluation.effect, at.revision), state);
    this.#publish(evaluation.effect, at.revision);
    const outcome = { kind: 'done', revision: at.revision } as const;
    return { setId: set.id, outcome, repeated: false };
  }

  /**
   * Returns how far a change set advances the revision. A new incarnation jumps far ahead, so that
   * watch resume points of the old one cannot be mistaken for its own.
   */
  #step(set: ChangeSet): number {
    const incarnation = this.#state.cluster()?.lifecycle.incarnation;
    if (incarnation === undefined) return 1;
    const isNew = set.ops.some(
      ({ op }) =>
        op?.kind === 'put' &&
        op.value.value?.kind === 'clusterLifecycle' &&
        op.value.value.value.incarnation > incarnation,
    );
    return isNew ? incarnationRevisions : 1;
  }

  #refuse(set: ChangeSet, refusal: Refusal): SetResult {
    const state = this.#state;
    if (set.id !== '') state.timeline.add(refusedLine(set, refusal, state.revision), state);
    return { setId: set.id, outcome: { kind: 'refused', refusal }, repeated: false };
  }

  #publish(effect: Effect, revision: number): void {
    if (this.#guard !== undefined) {
      for (const { after } of effect.rows) if (after !== undefined) this.#guard(after);
    }
    this.#hub.publish(revision, effect.rows);
  }
}
