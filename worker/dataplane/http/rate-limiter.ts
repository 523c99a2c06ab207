/** Keys in each of the two generations of the table. */
export const rateLimiterGeneration = 50_000;

/**
 * Token buckets by key, each stored as the time at which it is full again. When the table is full, it forgets the keys that were not seen for a
 * whole generation, and those start with a full bucket.
 */
export class RateLimiter {
  #young = new Map<string, number>();
  #old = new Map<string, number>();

  /** Takes a token from a bucket that holds `count` and refills in `periodMs`. Returns 0, or the time until it has a token. */
  take(key: string, count: number, periodMs: number, nowMs: number): number {
    const stored = this.#young.get(key) ?? this.#old.get(key) ?? nowMs;
    // The upper bound matters after the period was shortened.
    const debtMs = Math.min(Math.max(stored - nowMs, 0), periodMs);
    const costMs = periodMs / count;
    const waitMs = debtMs + costMs - periodMs;
    // The margin absorbs the rounding errors of a burst.
    const hasToken = waitMs < costMs / 100;
    if (this.#young.size >= rateLimiterGeneration)
      [this.#old, this.#young] = [this.#young, new Map<string, number>()];
    this.#young.set(key, nowMs + debtMs + (hasToken ? costMs : 0));
    return hasToken ? 0 : waitMs;
  }
}
