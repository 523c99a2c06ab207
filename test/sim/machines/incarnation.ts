import type { Clock } from '../../../common/ports/clock.ts';
import type { SimClock } from '../runner/sim-clock.ts';

/**
 * One run of a simulated process. Port calls resolve only while it is alive and not paused. After a
 * kill they never resolve, so its code stops without any cleanup.
 */
export class Incarnation {
  /**
   * True while a fault starves this thread, pausing it repeatedly with only a moment to run in
   * between.
   */
  isLate = false;
  readonly #ends = new Set<() => void>();
  #paused: PromiseWithResolvers<void> | undefined;
  /** The number of `pause` calls that have not had their `resume` yet. */
  #pauses = 0;
  #isDead = false;
  readonly #wokeUp: (() => void) | undefined;

  /** @param wokeUp called whenever a wait of the process ends */
  constructor(wokeUp?: () => void) {
    this.#wokeUp = wokeUp;
  }

  get isDead(): boolean {
    return this.#isDead;
  }

  get isPaused(): boolean {
    return this.#paused !== undefined;
  }

  /** Kills the simulated process at once, without cleanup, like SIGKILL. */
  kill(): void {
    if (this.#isDead) return;
    this.#isDead = true;
    for (const end of this.#ends) end();
    this.#ends.clear();
  }

  /** Calls `action` when the process ends. Returns a function that cancels the call. */
  onEnd(action: () => void): () => void {
    this.#ends.add(action);
    return () => {
      this.#ends.delete(action);
    };
  }

  /** Pauses the process like SIGSTOP, until every `pause` has had its `resume`. */
  pause(): void {
    this.#pauses += 1;
    this.#paused ??= Promise.withResolvers<void>();
  }

  resume(): void {
    this.#pauses -= 1;
    if (this.#pauses > 0) return;
    this.#paused?.resolve();
    this.#paused = undefined;
  }

  /** Waits until the simulated process is not paused. Never resolves if the process is dead. */
  async pass(): Promise<void> {
    while (this.#paused !== undefined) await this.#paused.promise;
    if (this.#isDead) await never();
    this.#wokeUp?.();
  }

  /**
   * Returns the result of `work`, delayed while this process is paused and withheld after it ends.
   */
  async hold<T>(work: Promise<T>): Promise<T> {
    try {
      return await work;
    } finally {
      await this.pass();
    }
  }
}

/** The clock as one process reads it: its own wall time, and no wake-up while it is paused or after its end. */
export class ProcessClock implements Clock {
  readonly #clock: SimClock;
  readonly #life: Incarnation;
  readonly #skewMs: () => number;

  constructor(clock: SimClock, life: Incarnation, skewMs: () => number) {
    this.#clock = clock;
    this.#life = life;
    this.#skewMs = skewMs;
  }

  nowMs(): number {
    return this.#clock.nowMs();
  }

  wallMs(): number {
    return Math.floor(this.#clock.wallMs() + this.#skewMs());
  }

  async sleep(durationMs: number, signal: AbortSignal): Promise<void> {
    await this.#life.hold(this.#clock.sleep(durationMs, signal));
  }
}

async function never(): Promise<never> {
  return await new Promise<never>(() => {});
}
