import type { Clock } from '../../common/ports/clock.ts';

export interface RateLimiterOptions {
  readonly clock: Clock;
  /** Sustained requests per second. Also the burst size after an idle second. */
  readonly perSecond: number;
  /** Longest delay of a request in milliseconds, whatever the load. */
  readonly waitMsMax: number;
}

/**
 * Delayed requests are released together in windows of this length, because a batch costs much less
 * than the same requests one by one.
 */
const stretchMs = 100;

/** Rate limiter for polling clients. Requests above `perSecond` are delayed, never rejected. */
export class RateLimiter {
  readonly #options: RateLimiterOptions;
  /** The time at which the next request is due at the sustained rate. */
  #dueMs = Number.NEGATIVE_INFINITY;

  constructor(options: RateLimiterOptions) {
    this.#options = options;
  }

  /**
   * Resolves when the request may proceed.
   * @throws the signal's reason if `signal` aborts first
   */
  async pass(signal: AbortSignal): Promise<void> {
    const { clock, perSecond, waitMsMax } = this.#options;
    const nowMs = clock.nowMs();
    const burstMs = 1000;
    const dueMs = Math.max(this.#dueMs, nowMs - burstMs);
    const waitMs = Math.min(dueMs - nowMs, waitMsMax);
    this.#dueMs = Math.min(dueMs + 1000 / perSecond, nowMs + waitMsMax);
    const stretchWaitMs = Math.floor((nowMs + waitMs) / stretchMs) * stretchMs - nowMs;
    if (stretchWaitMs > 0) await clock.sleep(stretchWaitMs, signal);
  }
}
