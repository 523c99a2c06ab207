interface Owned<Value> {
  readonly owner: string;
  readonly value: Value;
}

/** A multimap whose values each have an owner. Removing an owner touches only the keys that it added. */
export class RecordIndex<Value> {
  readonly #byKey = new Map<string, Owned<Value>[]>();
  readonly #keysByOwner = new Map<string, string[]>();

  *values(): Generator<Value> {
    for (const entries of this.#byKey.values()) for (const { value } of entries) yield value;
  }

  /** The values stored under `key`, oldest first. */
  get(key: string): readonly Owned<Value>[] {
    return this.#byKey.get(key) ?? [];
  }

  add(owner: string, key: string, value: Value): void {
    this.#byKey.getOrInsert(key, []).push({ owner, value });
    this.#keysByOwner.getOrInsert(owner, []).push(key);
  }

  remove(owner: string): void {
    for (const key of this.#keysByOwner.get(owner) ?? []) {
      const rest = this.get(key).filter((entry) => entry.owner !== owner);
      if (rest.length === 0) this.#byKey.delete(key);
      else this.#byKey.set(key, rest);
    }
    this.#keysByOwner.delete(owner);
  }
}
