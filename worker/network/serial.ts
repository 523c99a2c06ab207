import { awaitSignal } from '../../common/run/await-signal.ts';

/** Runs calls one at a time, in order. */
export class Serial {
  #last: Promise<unknown> = Promise.resolve();

  /**
   * Runs `work` after all earlier calls have finished. @throws what `work` throws; the reason of
   * `signal` when it aborts while waiting
   */
  async run<Result>(work: () => Promise<Result>, signal: AbortSignal): Promise<Result> {
    const before = this.#last;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#last = before.then(() => promise);
    try {
      await awaitSignal(before, signal);
      return await work();
    } finally {
      resolve();
    }
  }
}
