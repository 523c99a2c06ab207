/** When the backlog of a wake is worked off. Until then, the figures of a service show its start, and not its load. */

/** The backlog must shrink within this time after an answer. */
export const catchUpWindowMs = 2_000;
/** The longest catch-up of a running task. */
const catchUpMsMax = 60_000;
/** Reports that arrive this soon after a catch-up may still cover it. */
const reportLagMs = 1_000;

export type CatchUp =
  | {
      readonly kind: 'behind';
      /** When the service last had no task. */
      readonly sinceMs: number;
      /** The backlog at `markMs`. */
      readonly inFlight: number;
      readonly markMs: number;
    }
  | { readonly kind: 'done'; readonly countsFromMs: number };

export interface Backlog {
  readonly hasTask: boolean;
  /** The requests that are held, or that a task has. */
  readonly inFlight: number;
  /** True if a task has answered within `catchUpWindowMs`. A server may listen long before it has loaded its application. */
  readonly isAnswering: boolean;
  readonly nowMs: number;
}

/** A backlog that does not shrink although the task answers is load. */
export function followCatchUp(before: CatchUp | undefined, backlog: Backlog): CatchUp {
  const { hasTask, inFlight, isAnswering, nowMs } = backlog;
  if (!hasTask) return { kind: 'behind', sinceMs: nowMs, inFlight, markMs: nowMs };
  if (before?.kind !== 'behind') return before ?? { kind: 'done', countsFromMs: -Infinity };
  const done = { kind: 'done', countsFromMs: nowMs + reportLagMs } as const;
  if (inFlight === 0 || nowMs - before.sinceMs >= catchUpMsMax) return done;
  if (isAnswering && nowMs - before.markMs < catchUpWindowMs) return before;
  return isAnswering && inFlight >= before.inFlight ? done : { ...before, inFlight, markMs: nowMs };
}
