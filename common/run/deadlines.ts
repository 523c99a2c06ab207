import type { Clock } from '../ports/clock.ts';
import { ShoalError } from '../pure/errors.ts';
import { TransientMap } from '../pure/transient-map.ts';

/** Longest time between two looks, milliseconds: so late may an end come, and so long is a timer left after the last piece of work. */
const lookMsMax = 1000;

const never = new AbortController().signal;

/**
 * `withDeadline` for short work that is done thousands of times a second: one timer looks after all of it. To set one each time and call it
 * off again takes longer than most of such work. An end may come up to a second late.
 */
export class Deadlines {
  readonly #clock: Clock;
  /** When each is late. */
  readonly #running = new TransientMap<AbortController, number>();
  #isWatching = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** As `withDeadline`, but for the second. */
  async run<T>(
    durationMs: number,
    signal: AbortSignal,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    signal.throwIfAborted();
    const controller = new AbortController();
    const onAbort = (): void => {
      controller.abort(signal.reason);
    };
    signal.addEventListener('abort', onAbort, { once: true });
    this.#running.set(controller, this.#clock.nowMs() + durationMs);
    if (!this.#isWatching) void this.#watch();
    try {
      return await work(controller.signal);
    } finally {
      this.#running.delete(controller);
      signal.removeEventListener('abort', onAbort);
    }
  }

  /** Ends what is late, as long as anything runs. */
  async #watch(): Promise<void> {
    this.#isWatching = true;
    while (this.#running.size > 0) {
      const leftMs = this.#endLate();
      await this.#clock.sleep(Math.min(leftMs, lookMsMax), never);
    }
    this.#isWatching = false;
  }

  /** @returns the time that is left until the next one is late, milliseconds */
  #endLate(): number {
    const nowMs = this.#clock.nowMs();
    let leftMs = lookMsMax;
    for (const [controller, endMs] of this.#running.entries()) {
      if (endMs > nowMs) leftMs = Math.min(leftMs, endMs - nowMs);
      else controller.abort(new ShoalError('timeout', 'deadline passed'));
    }
    return leftMs;
  }
}
