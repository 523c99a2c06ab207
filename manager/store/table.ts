/**
 * Number of shards per table. A single `Map` with millions of entries would stall for 250 ms when
 * it resizes.
 */
const shardCount = 256;

/**
 * An unordered hash table of rows, sharded over 256 `Map`s to keep resize pauses short. See
 * `OrderedRows` for sorted lists.
 */
export class Table<Row> {
  readonly #shards: (Map<string, Row> | undefined)[] = [];
  readonly #snapshots = new Set<TableSnapshot<Row>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(key: string): Row | undefined {
    return this.#shards[shardOf(key)]?.get(key);
  }

  set(key: string, row: Row): void {
    this.#notifySnapshots(key, row);
    const shard = this.#shardFor(key);
    const sizeBefore = shard.size;
    shard.set(key, row);
    this.#size += shard.size - sizeBefore;
  }

  delete(key: string): void {
    this.#notifySnapshots(key, undefined);
    if (this.#shards[shardOf(key)]?.delete(key) === true) this.#size -= 1;
  }

  /** Yields all rows, in no particular order. */
  *values(): Iterable<Row> {
    for (const shard of this.#shards) {
      if (shard !== undefined) yield* shard.values();
    }
  }

  /** Yields all keys with their rows, in no particular order. */
  *entries(): Iterable<readonly [string, Row]> {
    for (const shard of this.#shards) {
      if (shard !== undefined) yield* shard.entries();
    }
  }

  /**
   * Returns a point-in-time snapshot that can be read while the table changes. Close it if it is
   * not read to the end.
   */
  snapshot(): TableSnapshot<Row> {
    const snapshot = new TableSnapshot<Row>(this.#shards, () => this.#snapshots.delete(snapshot));
    this.#snapshots.add(snapshot);
    return snapshot;
  }

  #notifySnapshots(key: string, next: Row | undefined): void {
    if (this.#snapshots.size === 0) return;
    for (const snapshot of this.#snapshots) snapshot.willChange(key, next);
  }

  #shardFor(key: string): Map<string, Row> {
    const index = shardOf(key);
    while (this.#shards.length <= index) this.#shards.push(undefined);
    const shard = this.#shards[index] ?? new Map<string, Row>();
    this.#shards[index] = shard;
    return shard;
  }
}

/**
 * An unordered copy-on-write snapshot of a table.
 *
 * Each shard is copied only when the reader reaches it. A write saves just the row that it
 * replaces, because one log entry may touch every shard.
 */
export class TableSnapshot<Row> {
  readonly #shards: readonly (Map<string, Row> | undefined)[];
  readonly #ended: () => void;
  /** By shard, the before-image of each key that has changed; `undefined` for one that had no row. */
  readonly #before = new Map<number, Map<string, Row | undefined>>();
  /** Shards before this one have been read. */
  #next = 0;

  constructor(shards: readonly (Map<string, Row> | undefined)[], ended: () => void) {
    this.#shards = shards;
    this.#ended = ended;
  }

  /** Saves a key's before-image. Must be called before the key is set to `next` or deleted. */
  willChange(key: string, next: Row | undefined): void {
    const index = shardOf(key);
    if (index < this.#next) return;
    const before = this.#before.get(index) ?? new Map<string, Row | undefined>();
    this.#before.set(index, before);
    if (!before.has(key)) before.set(key, this.#shards[index]?.get(key));
    // Drop the before-image when the key is back to it, so short-lived rows do not accumulate
    // behind a slow reader.
    if (before.get(key) === next) before.delete(key);
  }

  /** Yields each row once, then closes the snapshot. */
  *rows(): Generator<Row, undefined> {
    while (this.#next < shardCount) {
      const rows = this.#copy(this.#next);
      this.#before.delete(this.#next);
      this.#next += 1;
      yield* rows;
    }
    this.close();
  }

  /** Releases the snapshot, so that writes stop saving rows for it. Idempotent. */
  close(): void {
    this.#before.clear();
    this.#next = shardCount;
    this.#ended();
  }

  #copy(index: number): readonly Row[] {
    const shard = this.#shards[index];
    const before = this.#before.get(index);
    if (before === undefined) return [...(shard?.values() ?? [])];
    const rows: Row[] = [...before.values()].filter((row) => row !== undefined);
    for (const [key, row] of shard ?? []) if (!before.has(key)) rows.push(row);
    return rows;
  }
}

/**
 * Only this many trailing characters of a key are hashed: that is where ids, addresses and ports
 * vary.
 */
const mixedChars = 6;
const mixedBits = 12;

/**
 * Maps a hash value to a shard. Shard i gets a share of keys proportional to 2^(i/256).
 *
 * A `Map` grows by doubling. Equal shards would all resize at once and pause as long as one large
 * `Map`. With unequal shares, their resizes are spread over each doubling of the table.
 */
const shards = Uint8Array.from({ length: 1 << mixedBits }, (_, hash) =>
  Math.floor(shardCount * Math.log2(1 + hash / (1 << mixedBits))),
);

/** Returns a key's shard, using FNV-1a with a final mixing step. */
function shardOf(key: string): number {
  let hash = 0x811c9dc5;
  for (let at = Math.max(0, key.length - mixedChars); at < key.length; at += 1) {
    hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
  }
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  return shards[hash >>> (32 - mixedBits)] ?? 0;
}
