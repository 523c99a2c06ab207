/** Deletions after which the entries move, unless there are more of them than that. */
const deletionsMin = 64;

/**
 * A map that lives long, of entries that do not: what is in flight.
 *
 * V8 gives a `Map` another table every few insertions and deletions, and for the sake of iterators the old one keeps its entries and points to the next. Once one
 * of them is in the old generation it holds all that follow, so that everything which ever passed through is copied there too and waits for a full collection.
 * This one moves into a new `Map` now and then, which cuts the chain.
 */
export class TransientMap<Key, Value> {
  #entries = new Map<Key, Value>();
  #deletions = 0;

  get size(): number {
    return this.#entries.size;
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key);
  }

  has(key: Key): boolean {
    return this.#entries.has(key);
  }

  set(key: Key, value: Value): void {
    this.#entries.set(key, value);
  }

  delete(key: Key): void {
    this.#entries.delete(key);
    this.#deletions += 1;
    if (this.#deletions < Math.max(deletionsMin, this.size)) return;
    this.#entries = new Map(this.#entries);
    this.#deletions = 0;
  }

  clear(): void {
    this.#entries = new Map();
  }

  /** A copy, in the order of insertion; so are `values` and `entries`. */
  keys(): Key[] {
    return [...this.#entries.keys()];
  }

  values(): Value[] {
    return [...this.#entries.values()];
  }

  entries(): [Key, Value][] {
    return [...this.#entries];
  }
}
