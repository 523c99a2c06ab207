import type { Clock } from '../../common/ports/clock.ts';

/** Maximum batching delay: how long a change set waits for others to share its Raft entry. */
export const proposerGatherMs = 10;

export interface BatchDelayParts {
  readonly clock: Clock;
  readonly spawn: (name: string, job: (signal: AbortSignal) => Promise<void>) => void;
  /** The delay ends early once this multiple of the last batch's size is queued. */
  readonly factor: number;
  /** Called when the delay expires and the queued change sets may be sent. */
  readonly over: () => void;
}

/** A batch with fewer change sets than this does not indicate load and starts no delay. */
const busySets = 4;

/**
 * Delays change sets under load so that they are sent in larger batches. A log entry costs the
 * managers as much as several sets, so fewer entries mean lower latency.
 *
 * When a large batch completes, its callers are likely to submit as many sets again. A lone write
 * is never delayed.
 */
export class BatchDelay {
  readonly #parts: BatchDelayParts;
  /** Number of queued change sets that ends the delay; 0 when there is no delay. */
  #wanted = 0;
  #round = 0;

  constructor(parts: BatchDelayParts) {
    this.#parts = parts;
  }

  /**
   * Starts a delay after a batch of `sets` change sets completed in `tookMs`. The delay lasts at
   * most that long, capped by `proposerGatherMs`.
   */
  begin(sets: number, tookMs: number): void {
    const { clock, spawn, factor, over } = this.#parts;
    const waitMs = Math.min(tookMs, proposerGatherMs);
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

  /** True while the `queued` change sets should wait for more to join the batch. */
  isHolding(queued: number): boolean {
    return queued < this.#wanted;
  }

  /** Cancels the delay. */
  end(): void {
    this.#wanted = 0;
    this.#round += 1;
  }
}
