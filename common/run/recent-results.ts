import { SingleFlight } from './single-flight.ts';

/** Like `SingleFlight`, but a result is also reused for `keepMs` after its work has ended. Errors are not kept. */
export class RecentResults<T> {
  readonly #nowMs: () => number;
  readonly #keepMs: number;
  readonly #flights = new SingleFlight<T>();
  /** Oldest first. */
  readonly #results = new Map<string, { readonly value: T; readonly atMs: number }>();

  constructor(nowMs: () => number, keepMs: number) {
    this.#nowMs = nowMs;
    this.#keepMs = keepMs;
  }

  async run(
    key: string,
    work: (signal: AbortSignal) => Promise<T>,
    signal: AbortSignal,
  ): Promise<T> {
    for (const [oldKey, { atMs }] of this.#results) {
      // The absolute value keeps a clock that was set back from freezing the results.
      if (Math.abs(this.#nowMs() - atMs) < this.#keepMs) break;
      this.#results.delete(oldKey);
    }
    const recent = this.#results.get(key);
    if (recent !== undefined) return recent.value;
    const workAndKeep = async (inner: AbortSignal): Promise<T> => {
      const value = await work(inner);
      this.#results.delete(key);
      this.#results.set(key, { value, atMs: this.#nowMs() });
      return value;
    };
    return await this.#flights.run(key, workAndKeep, signal);
  }
}
