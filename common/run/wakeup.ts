import { invariant } from '../pure/invariant.ts';
import type { Deadline } from './deadline.ts';

const woken = new Error('woken before the time was up');

/**
 * A condition variable: `notify` tells the waiters that the state they watch may have changed.
 *
 * A single consumer loop uses `wait`, which remembers a notification that arrives while the loop is
 * busy. Any number of other waiters check their condition and then call `next`.
 */
export class Wakeup {
  #isNotified = false;
  #isConsumerWaiting = false;
  #waiters: (() => void)[] = [];
  /** Cancels the timer of `waitUpTo`. It is reused, because a new signal costs more than most polls. */
  #timer: AbortController | undefined;

  notify(): void {
    this.#isNotified = true;
    if (this.#waiters.length === 0) return;
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const wake of waiters) wake();
  }

  /**
   * Resolves once `notify` has been called since the last `wait`; several calls count as one. Also
   * resolves when `signal` aborts, so the caller must check it. Only one `wait` may be pending.
   */
  async wait(signal: AbortSignal): Promise<void> {
    invariant(!this.#isConsumerWaiting, 'one waiter at a time');
    if (!this.#isNotified && !signal.aborted) {
      this.#isConsumerWaiting = true;
      await this.#untilNotifiedOrAborted(signal);
      this.#isConsumerWaiting = false;
    }
    this.#isNotified = false;
  }

  /**
   * Like `wait`, but for at most `durationMs`. @returns false if that time has passed
   * @throws the reason of `signal` if it has aborted before the call
   */
  async waitUpTo({ clock, durationMs, signal }: Omit<Deadline, 'error'>): Promise<boolean> {
    signal.throwIfAborted();
    const timer = (this.#timer ??= new AbortController());
    const time = { isUp: false };
    const expire = (): void => {
      if (this.#isNotified || timer.signal.aborted) return;
      time.isUp = true;
      this.notify();
    };
    clock.sleep(durationMs, timer.signal).then(expire, expire);
    await this.wait(signal);
    if (time.isUp) return false;
    timer.abort(woken);
    this.#timer = undefined;
    return true;
  }

  /**
   * Resolves at the next `notify`; earlier notifications do not count.
   * @throws the reason of `signal` if it aborts
   */
  next(signal?: AbortSignal): Promise<void> {
    if (signal !== undefined) return this.#nextOrThrow(signal);
    return new Promise((resolve) => {
      this.#waiters.push(resolve);
    });
  }

  async #nextOrThrow(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    await this.#untilNotifiedOrAborted(signal);
    signal.throwIfAborted();
  }

  async #untilNotifiedOrAborted(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const onAbort = (): void => {
      this.#waiters = this.#waiters.filter((wake) => wake !== resolve);
      resolve();
    };
    this.#waiters.push(resolve);
    signal.addEventListener('abort', onAbort, { once: true });
    await promise;
    signal.removeEventListener('abort', onAbort);
  }
}
