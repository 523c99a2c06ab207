import type { Clock } from '../../common/ports/clock.ts';
import { limits } from '../../common/pure/limits.ts';

export interface BatchDelayParts {
  readonly clock: Clock;
  readonly spawn: (name: string, job: (signal: AbortSignal) => Promise<void>) => void;
  /** The next ones wait until they are so many times as many as the last ones. */
  readonly factor: number;
  /** The wait has come to its end: what is queued may go. */
  readonly over: () => void;
}

/** Fewer sets than these do not show that more are to come. */
const busySets = 4;

/**
 * Has sets wait for others to go out with: an entry costs the managers together as much as several sets (measured), so that fewer of them answer sooner.
 *
 * Many that come back together show that as many are about to come, from those who were just answered. One alone never waits.
 */
export class BatchDelay {
  readonly #parts: BatchDelayParts;
  /** How many sets are waited for; 0: none. */
  #wanted = 0;
  #round = 0;

  constructor(parts: BatchDelayParts) {
    this.#parts = parts;
  }

  /** So many sets came back together after `tookMs`: the next ones wait, at most as long. */
  begin(sets: number, tookMs: number): void {
    const { clock, spawn, factor, over } = this.#parts;
    const waitMs = Math.min(tookMs, limits.proposerGatherMs);
    if (sets < busySets || waitMs <= 0) return;
    this.end();
    this.#wanted = sets * factor;
    const round = this.#round;
    spawn('gather', async (signal) => {
      await clock.sleep(waitMs, signal);
      if (this.#round !== round) return;
      this.end();
      over();
    });
  }

  /** True while so many that are queued wait for more. */
  isHolding(queued: number): boolean {
    return queued < this.#wanted;
  }

  /** Nobody waits any more. */
  end(): void {
    this.#wanted = 0;
    this.#round += 1;
  }
}
