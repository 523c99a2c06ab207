/** Counts what each key holds at the moment. A key that holds nothing takes no memory. */
export class Tally {
  readonly #counts = new Map<string, number>();

  /** Returns false, and counts nothing, if the key already holds `max`. */
  take(key: string, max: number): boolean {
    const count = this.#counts.get(key) ?? 0;
    if (count >= max) return false;
    this.#counts.set(key, count + 1);
    return true;
  }

  release(key: string): void {
    const count = this.#counts.get(key) ?? 0;
    if (count > 1) this.#counts.set(key, count - 1);
    else this.#counts.delete(key);
  }
}
