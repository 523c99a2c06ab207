import type { Clock } from '../ports/clock.ts';

/** A permit of a semaphore. `end` releases it and is idempotent. */
export interface Permit {
  end(): void;
}

type Waiting = (permit: Permit) => void;

export interface SemaphoreOptions {
  readonly clock: Clock;
  /** Number of permits that may be held at once. */
  readonly width: number;
  /** A permit is released automatically after this long, even if its holder is still working. */
  readonly permitMs: number;
}

/**
 * Limits concurrency. Waiters are served in FIFO order, urgent ones first.
 *
 * Permits expire after `permitMs` without interrupting their holder, so that hung work cannot block
 * all other work.
 */
export class Semaphore {
  readonly #options: SemaphoreOptions;
  readonly #urgent = new Set<Waiting>();
  readonly #others = new Set<Waiting>();
  #taken = 0;

  constructor(options: SemaphoreOptions) {
    this.#options = options;
  }

  /**
   * Waits for a permit, which the caller must release with `end`.
   * @throws the reason of `signal`; no permit is held then
   */
  async take(signal: AbortSignal, isUrgent = false): Promise<Permit> {
    signal.throwIfAborted();
    if (this.#taken < this.#options.width) return this.#begin();
    const { promise, resolve, reject } = Promise.withResolvers<Permit>();
    const queue = isUrgent ? this.#urgent : this.#others;
    queue.add(resolve);
    const onAbort = (): void => {
      if (queue.delete(resolve)) reject(signal.reason);
    };
    signal.addEventListener('abort', onAbort, { once: true });
    try {
      return await promise;
    } finally {
      signal.removeEventListener('abort', onAbort);
    }
  }

  #begin(): Permit {
    this.#taken += 1;
    const timer = new AbortController();
    let isHeld = true;
    const release = (): void => {
      if (!isHeld) return;
      isHeld = false;
      timer.abort(over);
      this.#taken -= 1;
      this.#next();
    };
    void this.#options.clock
      .sleep(this.#options.permitMs, timer.signal)
      .then(release, () => undefined);
    return { end: release };
  }

  #next(): void {
    while (this.#taken < this.#options.width) {
      const [first] = this.#urgent.size > 0 ? this.#urgent : this.#others;
      if (first === undefined) return;
      this.#urgent.delete(first);
      this.#others.delete(first);
      first(this.#begin());
    }
  }
}

const over = new Error('the permit was released');
