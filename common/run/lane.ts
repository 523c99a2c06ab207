import { awaitSignal } from './await-signal.ts';
import { Wakeup } from './wakeup.ts';

/** Runs one piece of work at a time. A caller may stop waiting, but its work keeps the lane until it has ended. */
export class Lane {
  readonly #freed = new Wakeup();
  #isBusy = false;

  async run<Result>(work: () => Promise<Result>, signal: AbortSignal): Promise<Result> {
    while (this.#isBusy) await this.#freed.next(signal);
    signal.throwIfAborted();
    return await awaitSignal(this.#occupy(work), signal);
  }

  async #occupy<Result>(work: () => Promise<Result>): Promise<Result> {
    this.#isBusy = true;
    try {
      return await work();
    } finally {
      this.#isBusy = false;
      this.#freed.notify();
    }
  }
}
