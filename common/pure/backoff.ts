import type { Random } from './random.ts';

/** An exponential backoff: the delay starts at `firstMs` and doubles with each retry up to `maxMs`. */
export interface Backoff {
  readonly firstMs: number;
  readonly maxMs: number;
}

/** Returns the delay after `retries` earlier delays; `firstMs` for 0. */
export function backoffMs({ firstMs, maxMs }: Backoff, retries: number): number {
  return Math.min(firstMs * 2 ** retries, maxMs);
}

/** Adds jitter that only shortens a delay: returns 50% to 100% of `delayMs`. */
export function jitterBelow(delayMs: number, random: Random): number {
  return delayMs * (0.5 + random.unit() / 2);
}

/** Adds jitter that keeps the mean of a delay: returns 50% to 150% of `delayMs`. */
export function jitterAround(delayMs: number, random: Random): number {
  return delayMs * (0.5 + random.unit());
}
