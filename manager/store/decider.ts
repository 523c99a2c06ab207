import type { Claim, Op, Read } from '../../proto/gen/changeset.ts';
import type { StoreEvent } from './events.ts';
import type { ServiceRow } from './rows.ts';
import type { StoreView } from './view.ts';

/** The clock readings passed to a decider. */
export interface DecideTime {
  /** The leader's monotonic clock, for durations and wake-ups. */
  readonly nowMs: number;
  /** Cluster time, for stored timestamps and deadlines. */
  readonly clusterMs: number;
  /** The leader's wall clock, for schedules that name a time of day. It may jump. */
  readonly wallMs?: number;
}

/** Limits the work of one `decide` call. It counts rows, not time. */
export interface Budget {
  /**
   * Charges `rows` to the budget. When it returns false, the decider must stop and return its work
   * so far with `more` set.
   */
  spend(rows: number): boolean;
}

/**
 * A change set as a decider produces it. The control loop adds the id, term, actor, trace id and
 * wall time.
 */
export interface Draft {
  /** The reason shown in the timeline, such as `scale up` or `task failed`. */
  readonly reason: string;
  readonly reads: readonly Read[];
  readonly claims: readonly Claim[];
  readonly ops: readonly Op[];
}

export interface Decision {
  readonly sets: readonly Draft[];
  /**
   * When to reconcile this key again even without a change, on the `nowMs` clock. Undefined means
   * only on a change.
   */
  readonly wakeAtMs: number | undefined;
  /** True when the budget ended the call early: the key goes back into the queue. */
  readonly more: boolean;
}

/**
 * A decider's in-memory index of the store view. It holds only what can be derived from the view.
 *
 * `follow` is called after every row change in the view: when a change set is applied, when one of
 * the leader's own sets goes in flight (with the view's revision), and when such a set fails.
 * Re-reading the row must be enough to update the index.
 */
export interface DerivedIndex {
  /**
   * Clears the index and rebuilds it from `view`, a few rows per step. `follow` is also called
   * between steps. No decision is made before the last step.
   */
  restart(view: StoreView): Generator<undefined, undefined>;
  follow(event: StoreEvent): void;
}

/**
 * A pure controller: it reconciles one key and returns the change sets to propose.
 *
 * Deciding again after the decision is applied yields nothing. A decider generates no ids: the
 * control loop replaces each `placeholderId(n)` with a fresh id, the same one for the same `n`
 * within a decision. A decision depends only on the view, the key and the time. On a view that
 * `derivedIndex` does not track, it is the same but slower.
 */
export interface Decider {
  readonly name: string;
  readonly derivedIndex: DerivedIndex | undefined;
  /**
   * Returns the work-queue keys that `event` may affect. A key names an object, not what happened
   * to it: `service/<id>`, `slot/<service id>/<slot>` (`slot/<service id>/0/<node id>` for a global
   * service), `node/<id>`, `network/<id>` or `cluster`.
   */
  keysOf(event: StoreEvent, view: StoreView): readonly string[];
  /** Returns the keys to decide again when a routed service's figures in the `TrafficView` have changed. */
  keysOfTraffic?(service: ServiceRow): readonly string[];
  /**
   * Yields every key that may need work, for a new leader and for the periodic resync. The view may
   * change between pages. Each page scans a bounded number of rows and may be empty.
   */
  allKeys(view: StoreView): Iterable<readonly string[]>;
  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision;
}

/** Builds an index from the whole view synchronously, for one-off use. */
export function buildIndex(derivedIndex: DerivedIndex, view: StoreView): void {
  for (const steps = derivedIndex.restart(view); steps.next().done !== true;);
}

/** Prefix of placeholder ids. It starts with a character that no id, name or address contains. */
export const placeholderPrefix = '\u0001new-';

/**
 * Returns a placeholder that the control loop replaces with a new id. `n` distinguishes the ids of
 * one decision.
 */
export function placeholderId(n: number): string {
  return `${placeholderPrefix}${n}`;
}

/** A decision that changes nothing. */
export const noDecision: Decision = { sets: [], wakeAtMs: undefined, more: false };
