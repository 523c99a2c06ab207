import { backoffMs, jitterBelow } from '../../common/pure/backoff.ts';
import type { Random } from '../../common/pure/random.ts';
import { loopRetryMs, loopRetryMsMax } from './limits.ts';

const retryBackoff = { firstMs: loopRetryMs, maxMs: loopRetryMsMax };

/** Per-key backoff for deciders whose change sets are refused repeatedly. */
export class Retries {
  readonly #random: Random;
  readonly #failures = new Map<string, number>();

  constructor(random: Random) {
    this.#random = random;
  }

  /**
   * Counts a failure of `name` and returns its delay: 0 the first time, then exponential with
   * jitter.
   */
  nextDelayMs(name: string): number {
    const failures = this.#failures.get(name) ?? 0;
    this.#failures.set(name, failures + 1);
    if (failures === 0) return 0;
    return Math.ceil(jitterBelow(backoffMs(retryBackoff, failures - 1), this.#random));
  }

  /**
   * Resets the backoff of `name` after a change set succeeds. An empty decision must not reset it,
   * since a set may still be in flight.
   */
  clear(name: string): void {
    this.#failures.delete(name);
  }

  /** Resets all backoffs, so that entries for deleted objects do not accumulate. */
  clearAll(): void {
    this.#failures.clear();
  }
}
