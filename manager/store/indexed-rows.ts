import { SortedRows } from './sorted-rows.ts';
import { indexKeys, type AnyRow, type StoredTable } from './tables.ts';

/** The rows of one table, by id and by the keys of its indexes. */
export class IndexedRows {
  readonly all: SortedRows<AnyRow> = new SortedRows();
  readonly #table: StoredTable;
  readonly #byKey = new Map<string, SortedRows<AnyRow>>();

  constructor(table: StoredTable) {
    this.#table = table;
  }

  by(key: string): readonly AnyRow[] {
    return this.#byKey.get(key)?.list() ?? [];
  }

  /** Updates all indexes for a created, changed or deleted row. */
  commit(before: AnyRow | undefined, after: AnyRow | undefined): void {
    this.all.commit(before, after);
    const keys = new Set(indexKeys(this.#table, after));
    for (const key of indexKeys(this.#table, before)) {
      if (keys.has(key)) continue;
      const rows = this.#byKey.get(key);
      rows?.commit(before, undefined);
      if (rows?.size === 0) this.#byKey.delete(key);
    }
    for (const key of keys) {
      const rows = this.#byKey.get(key) ?? new SortedRows<AnyRow>();
      this.#byKey.set(key, rows);
      rows.commit(before, after);
    }
  }
}
