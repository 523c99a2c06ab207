import { compareText } from './order.ts';
import { firstNotBefore } from './ordered-rows.ts';

/**
 * Maximum rows per chunk before it is split. It bounds the pointers that an insertion moves, each
 * of which costs a garbage-collector write barrier.
 */
const chunkRows = 64;

/**
 * A run of adjacent rows with their numeric sort keys (`places`). Searching the keys avoids
 * dereferencing rows, whose cache misses would dominate the cost.
 */
interface Chunk<Row> {
  readonly places: number[];
  readonly rows: Row[];
  /**
   * The value of `#readings` when the chunk was created. If that has grown since, an iterator
   * shares the chunk and it must be copied before a write.
   */
  readonly madeAt: number;
}

/**
 * Rows sorted by id, with lookup by id. The flat list is built only on demand, because writes are
 * far more frequent than listings.
 */
export class SortedRows<Row extends { readonly id: string }> {
  /** Sorted chunks, in order. Only the first may be empty. */
  readonly #chunks: Chunk<Row>[] = [{ places: [], rows: [], madeAt: 0 }];
  /** The lowest sort key of each chunk. The first chunk holds everything before the second. */
  readonly #starts: number[] = [0];
  /** Cached result of `list`; cleared by every change. */
  #listed: readonly Row[] | undefined;
  /** Number of calls of `rows`, used for copy-on-write of chunks. */
  #readings = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(id: string): Row | undefined {
    const place = placeOf(id);
    const chunk = this.#chunks[this.#chunkFor(place, id)];
    const row = chunk?.rows[positionIn(chunk, place, id)];
    return row?.id === id ? row : undefined;
  }

  /** Applies the creation, change or deletion of a row. */
  commit(before: Row | undefined, after: Row | undefined): void {
    if (after !== undefined) this.put(after);
    else if (before !== undefined) this.remove(before.id);
  }

  /** Inserts `row`, or replaces that of the same id. */
  put(row: Row): void {
    const place = placeOf(row.id);
    const index = this.#chunkFor(place, row.id);
    const chunk = this.#writable(index);
    if (chunk === undefined) return;
    const at = positionIn(chunk, place, row.id);
    if (chunk.rows[at]?.id === row.id) {
      chunk.rows[at] = row;
      return;
    }
    this.#size += 1;
    chunk.places.splice(at, 0, place);
    chunk.rows.splice(at, 0, row);
    if (chunk.rows.length > chunkRows) this.#split(index, chunk);
  }

  remove(id: string): void {
    const place = placeOf(id);
    const index = this.#chunkFor(place, id);
    const chunk = this.#writable(index);
    const at = chunk === undefined ? 0 : positionIn(chunk, place, id);
    if (chunk?.rows[at]?.id !== id) return;
    this.#size -= 1;
    chunk.places.splice(at, 1);
    chunk.rows.splice(at, 1);
    if (chunk.rows.length > 0 || index === 0) return;
    this.#chunks.splice(index, 1);
    this.#starts.splice(index, 1);
  }

  /** All rows. The same array until the next change. */
  list(): readonly Row[] {
    // Concatenating whole chunks takes a few milliseconds for 100,000 rows.
    this.#listed ??= ([] as Row[]).concat(...this.#chunks.map(({ rows }) => rows));
    return this.#listed;
  }

  /**
   * Returns a point-in-time iterator over all rows. A later write copies only the chunk it touches,
   * which is cheaper than copying the whole list.
   */
  rows(): Iterable<Row> {
    this.#readings += 1;
    return rowsOf([...this.#chunks]);
  }

  /** Returns the chunk at `index` for writing, copying it first if an iterator may share it. */
  #writable(index: number): Chunk<Row> | undefined {
    this.#listed = undefined;
    const chunk = this.#chunks[index];
    if (chunk === undefined || chunk.madeAt === this.#readings) return chunk;
    const { places, rows } = chunk;
    const copy = { places: [...places], rows: [...rows], madeAt: this.#readings };
    this.#chunks[index] = copy;
    return copy;
  }

  /** Returns the index of the last chunk that starts at or before `id`. */
  #chunkFor(place: number, id: string): number {
    const isAfter = (start: number, at: number): boolean =>
      start === place ? (this.#chunks[at]?.rows[0]?.id ?? '') > id : start > place;
    const next = firstNotBefore(this.#starts, (start, at) => (isAfter(start, at) ? 0 : -1));
    return Math.max(0, next - 1);
  }

  #split(index: number, { places, rows, madeAt }: Chunk<Row>): void {
    const half = chunkRows >> 1;
    const next = { places: places.splice(half), rows: rows.splice(half), madeAt };
    this.#chunks.splice(index + 1, 0, next);
    this.#starts.splice(index + 1, 0, next.places[0] ?? 0);
  }
}

function* rowsOf<Row>(chunks: readonly Chunk<Row>[]): Generator<Row, undefined> {
  for (const { rows } of chunks) yield* rows;
  return undefined;
}

/** Returns the index of `id` in the chunk, or the index at which to insert it. */
function positionIn(
  { places, rows }: Chunk<{ readonly id: string }>,
  place: number,
  id: string,
): number {
  return firstNotBefore(places, (other, at) =>
    other === place ? compareText(rows[at]?.id ?? '', id) : other - place,
  );
}

/** Number of 7-bit characters that fit exactly in a double. They cover 36 random bits of an id. */
const placeChars = 7;
const placeBase = 128;

/**
 * Returns a numeric sort key made from the first characters of an id. It preserves id order, but
 * ids with a common prefix share a key. Characters after a non-ASCII one are ignored.
 */
function placeOf(id: string): number {
  let place = 0;
  let isPlain = true;
  for (let at = 0; at < placeChars; at += 1) {
    const code: number = isPlain && at < id.length ? id.charCodeAt(at) : 0;
    isPlain &&= code < placeBase - 1;
    place = place * placeBase + Math.min(code, placeBase - 1);
  }
  return place;
}
