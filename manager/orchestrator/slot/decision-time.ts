import type { DecideTime } from '../../store/decider.ts';

/** A stored deadline: cluster time at which the wait began, and its length. */
export interface StoredDelay {
  readonly sinceMs: number;
  readonly delayMs: number;
}

/**
 * Returns the milliseconds left of a stored delay, or 0. The result never exceeds the full delay,
 * even if the clocks of two leaders disagree.
 */
export function remainingMs(delay: StoredDelay, now: DecideTime): number {
  return Math.min(delay.delayMs, Math.max(0, delay.sinceMs + delay.delayMs - now.clusterMs));
}

/** The earlier of two wake-ups, either of which may be missing. */
export function earlier(left: number | undefined, right: number | undefined): number | undefined {
  if (left === undefined || right === undefined) return left ?? right;
  return Math.min(left, right);
}
