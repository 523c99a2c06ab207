import type { RowList } from '../../proto/ports/cluster-api.ts';

/**
 * A list that converts rows to API views lazily. Rows are immutable, so all items reflect the same
 * store revision whenever they are read.
 */
export class ViewList<Row, View> implements RowList<View> {
  readonly #rows: readonly Row[];
  readonly #viewOf: (row: Row) => View;

  constructor(rows: readonly Row[], viewOf: (row: Row) => View) {
    this.#rows = rows;
    this.#viewOf = viewOf;
  }

  get length(): number {
    return this.#rows.length;
  }

  slice(start?: number, end?: number): readonly View[] {
    return this.#rows.slice(start, end).map((row) => this.#viewOf(row));
  }

  map<Value>(valueOf: (row: View) => Value): Value[] {
    return this.#rows.map((row) => valueOf(this.#viewOf(row)));
  }

  *[Symbol.iterator](): Iterator<View> {
    for (const row of this.#rows) yield this.#viewOf(row);
  }
}
