/**
 * Minimum number of deletions before the entries move to a fresh `Map`. A larger map waits for as
 * many deletions as it has entries.
 */
const deletionsMin = 64;

/**
 * A long-lived map for short-lived entries, such as requests in flight.
 *
 * V8 replaces a `Map`'s hash table every few insertions and deletions. For iterators, each old
 * table keeps its entries and points to the next. Once one table reaches the old generation it
 * retains all later ones, so every entry is promoted and waits for a full garbage collection. This
 * class periodically moves its entries to a fresh `Map`, which breaks the chain.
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

  /** Returns a copy of the keys in insertion order. `values` and `entries` also return copies. */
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
