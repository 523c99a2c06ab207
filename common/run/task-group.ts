import { TransientMap } from '../pure/transient-map.ts';

/**
 * Structured concurrency: background jobs run in a group, and end when the group is disposed.
 *
 * The first job that fails aborts the others. Leaving the block (`await using`) aborts the
 * remaining jobs and waits for them.
 */
export class TaskGroup implements AsyncDisposable {
  readonly #controller = new AbortController();
  readonly #running = new TransientMap<Promise<void>, string>();
  readonly #parent: AbortSignal | undefined;
  readonly #onParentAbort: () => void;
  #failure: { readonly error: unknown } | undefined;

  /** @param parent aborts the group, with the same reason */
  constructor(parent?: AbortSignal) {
    this.#parent = parent;
    this.#onParentAbort = () => {
      this.abort(parent?.reason);
    };
    if (parent === undefined) return;
    if (parent.aborted) this.abort(parent.reason);
    else parent.addEventListener('abort', this.#onParentAbort, { once: true });
  }

  /** Aborts when a job fails, the parent signal aborts, or the group is disposed. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Names of the running jobs, for stall reports. */
  get running(): readonly string[] {
    return this.#running.values();
  }

  /**
   * Runs `job` in this group. A failure of the job aborts the group, unless the group was already
   * aborted.
   */
  spawn(name: string, job: (signal: AbortSignal) => Promise<void>): void {
    const done = this.#run(job).finally(() => {
      this.#running.delete(done);
    });
    this.#running.set(done, name);
  }

  /** Aborts every job of the group without waiting. `settle` waits. */
  abort(reason?: unknown): void {
    if (!this.#controller.signal.aborted)
      this.#controller.abort(reason ?? new Error('group ended'));
  }

  /**
   * Waits for all jobs to end, without aborting them.
   * @throws the first failure of a job. Disposing the group afterwards does not throw it again.
   */
  async settle(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running.keys());
    const failure = this.#failure;
    this.#failure = undefined;
    if (failure !== undefined) throw failure.error;
  }

  /** Aborts all jobs, waits for them, then throws the first failure that preceded the abort. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.abort();
    this.#parent?.removeEventListener('abort', this.#onParentAbort);
    await this.settle();
  }

  async #run(job: (signal: AbortSignal) => Promise<void>): Promise<void> {
    try {
      await job(this.#controller.signal);
    } catch (error) {
      if (this.#controller.signal.aborted) return;
      this.#failure = { error };
      this.abort(error);
    }
  }
}
