import type { Clock } from '../ports/clock.ts';
import type { Steps } from '../pure/steps.ts';

const sliceMs = 2;

/**
 * Runs long computations in slices, and yields to the event loop between them. It runs one
 * computation at a time, so many callers neither lengthen a slice nor multiply the memory in use.
 */
export class Slicer {
  readonly #clock: Clock;
  #last: Promise<unknown> = Promise.resolve();
  /** Time worked since the last yield. It carries over, because a queued computation starts without one. */
  #workedMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** @throws the error of `steps`, or the reason of `signal` */
  run<Result>(steps: Steps<Result>, signal: AbortSignal): Promise<Result> {
    const result = this.#last.then(() => this.#drive(steps, signal));
    this.#last = result.then(ignore, ignore);
    return result;
  }

  async #drive<Result>(steps: Steps<Result>, signal: AbortSignal): Promise<Result> {
    signal.throwIfAborted();
    for (;;) {
      if (this.#workedMs >= sliceMs) {
        await this.#clock.sleep(0, signal);
        this.#workedMs = 0;
      }
      const startMs = this.#clock.nowMs();
      const step = steps.next();
      this.#workedMs += this.#clock.nowMs() - startMs;
      if (step.done === true) return step.value;
    }
  }
}

function ignore(): void {}
