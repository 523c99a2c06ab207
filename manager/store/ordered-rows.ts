/** Maximum rows per chunk before it is split, which bounds the cost of an insertion. */
const chunkRows = 128;

/**
 * Binary-search callback: negative if the row sorts before the target, positive if after, 0 on a
 * match.
 */
type Probe<Row> = (row: Row) => number;

/**
 * A sorted list stored in chunks, so that inserting and replacing stay cheap with a million rows.
 *
 * `compare` must return 0 only for two versions of the same row. Returned lists are immutable
 * (copy-on-write).
 */
export class OrderedRows<Row> {
  readonly #compare: (left: Row, right: Row) => number;
  /** Sorted, non-empty chunks, in order. */
  #chunks: Row[][] = [];
  #size = 0;
  /** Cached result of `list`. If there is only one chunk, it is that same array. */
  #listed: readonly Row[] | undefined;

  constructor(compare: (left: Row, right: Row) => number) {
    this.#compare = compare;
  }

  get size(): number {
    return this.#size;
  }

  /** Inserts `row`, or replaces the row that compares equal. */
  put(row: Row): void {
    const probe: Probe<Row> = (other) => this.#compare(other, row);
    const chunkIndex = this.#chunkFor(probe);
    const chunk = this.#writable(chunkIndex);
    const position = firstNotBefore(chunk, probe);
    const found = chunk[position];
    if (found !== undefined && probe(found) === 0) {
      chunk[position] = row;
      return;
    }
    chunk.splice(position, 0, row);
    this.#size += 1;
    if (chunk.length > chunkRows) this.#split(chunkIndex, chunk);
  }

  /** Removes the row that compares equal to `row`, if there is one. */
  remove(row: Row): void {
    const probe: Probe<Row> = (other) => this.#compare(other, row);
    const chunkIndex = this.#chunkFor(probe);
    const chunk = this.#writable(chunkIndex);
    const position = firstNotBefore(chunk, probe);
    const found = chunk[position];
    if (found !== undefined && probe(found) === 0) {
      chunk.splice(position, 1);
      this.#size -= 1;
    }
    if (chunk.length === 0) this.#chunks.splice(chunkIndex, 1);
  }

  /** All rows in order. The same array until the next change. */
  list(): readonly Row[] {
    this.#listed ??= this.#chunks.length === 1 ? this.#chunks[0] : this.#joined();
    return this.#listed ?? [];
  }

  /** All rows in order, without making a list of them. */
  *rows(): Iterable<Row> {
    for (const chunk of this.#chunks) yield* chunk;
  }

  /** The last `count` rows, in order. */
  last(count: number): Row[] {
    const parts: Row[][] = [];
    let left = count;
    for (let index = this.#chunks.length - 1; index >= 0 && left > 0; index -= 1) {
      const part = this.#chunks[index]?.slice(-left) ?? [];
      parts.unshift(part);
      left -= part.length;
    }
    return parts.flat();
  }

  /** Returns the contiguous run of rows for which `probe` returns 0. */
  range(probe: Probe<Row>): Row[] {
    const found: Row[] = [];
    for (let index = this.#chunkFor(probe); index < this.#chunks.length; index += 1) {
      const chunk = this.#chunks[index] ?? [];
      for (let at = firstNotBefore(chunk, probe); at < chunk.length; at += 1) {
        const row = chunk[at];
        if (row === undefined || probe(row) !== 0) return found;
        found.push(row);
      }
    }
    return found;
  }

  /** Concatenates the chunks. `Array.flat` takes ten times as long. */
  #joined(): Row[] {
    const rows: Row[] = [];
    for (const chunk of this.#chunks) for (const row of chunk) rows.push(row);
    return rows;
  }

  /**
   * Returns the index of the first chunk whose last row does not sort before the target, or of the
   * last chunk.
   */
  #chunkFor(probe: Probe<Row>): number {
    let low = 0;
    let high = this.#chunks.length - 1;
    while (low < high) {
      const middle = (low + high) >> 1;
      const last = this.#chunks[middle]?.at(-1);
      if (last !== undefined && probe(last) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Returns the chunk at `index` for writing, copying it first if `list` has returned it. */
  #writable(index: number): Row[] {
    const chunk = this.#chunks[index];
    const owned = chunk === undefined || chunk === this.#listed ? [...(chunk ?? [])] : chunk;
    this.#chunks[index] = owned;
    this.#listed = undefined;
    return owned;
  }

  #split(index: number, chunk: Row[]): void {
    this.#chunks.splice(index + 1, 0, chunk.splice(chunkRows >> 1));
  }
}

/**
 * Lower-bound binary search: returns the index of the first row that does not sort before the
 * target.
 */
export function firstNotBefore<Row>(
  chunk: readonly Row[],
  probe: (row: Row, at: number) => number,
): number {
  let low = 0;
  let high = chunk.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    const row = chunk[middle];
    if (row !== undefined && probe(row, middle) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
