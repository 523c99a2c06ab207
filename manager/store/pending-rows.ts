import type { Op } from '../../proto/gen/changeset.ts';
import type { Table } from '../../proto/gen/objects.ts';
import { changeRow, targetOf } from './change-row.ts';
import type { OpLookup } from './change-row.ts';
import type { TaskRow } from './rows.ts';
import type { FacetKey } from './ops.ts';
import type { Stamp } from './table-description.ts';
import type { AnyRow, StoredTable } from './tables.ts';
import type { StoreView } from './view.ts';

/** One operation of a set in flight. */
interface PendingOp {
  readonly setId: string;
  readonly op: Op;
  readonly at: Stamp;
}

/** A row that sets in flight change. */
export interface PendingRow {
  readonly table: StoredTable;
  readonly key: string;
  readonly ops: PendingOp[];
  /** The row as it will be; undefined when it will not be there. */
  row: AnyRow | undefined;
  /** For a task: the service, slot and node scopes under which it is indexed. */
  readonly scopes: Set<string>;
}

/**
 * The rows that in-flight change sets modify. Each is the stored row with the pending operations
 * applied in order.
 */
export class PendingRows {
  readonly #base: StoreView;
  readonly #lookup: OpLookup;
  readonly #rows = new Map<string, PendingRow>();
  readonly #byTable = new Map<Table, Set<PendingRow>>();
  /** Pending tasks by service, by slot and by node. */
  readonly #byScope = new Map<string, Set<PendingRow>>();

  constructor(base: StoreView, lookup: OpLookup) {
    this.#base = base;
    this.#lookup = lookup;
  }

  /** Adds the operations of one set. */
  add(setId: string, ops: readonly Op[], at: Stamp): void {
    for (const op of ops) {
      const target = targetOf(op);
      if (target === undefined) continue;
      const pending = this.#rowFor(target.table, target.key);
      pending.ops.push({ setId, op, at });
      this.#step(pending, op, at);
      this.#addScopes(pending);
    }
  }

  /** Removes one change set's operations and recomputes the affected rows from the store. */
  remove(setId: string, ops: readonly Op[]): void {
    for (const op of ops) {
      const target = targetOf(op);
      const pending = target && this.#rows.get(nameOf(target.table, target.key));
      if (pending === undefined) continue;
      const left = pending.ops.filter((other) => other.setId !== setId);
      pending.ops.splice(0, pending.ops.length, ...left);
      if (left.length === 0) this.#drop(pending);
      else this.#refresh(pending);
    }
  }

  /** Recomputes a pending row after the store changed it. */
  touch(table: Table, key: string): void {
    const pending = this.#rows.get(nameOf(table, key));
    if (pending !== undefined) this.#refresh(pending);
  }

  /** Recomputes all pending rows, when any stored row may have changed. */
  touchAll(): void {
    for (const pending of this.#rows.values()) this.#refresh(pending);
  }

  /** The row of `table` with `key`, if a set in flight changes it. */
  get(table: Table, key: string): PendingRow | undefined {
    return this.#rows.get(nameOf(table, key));
  }

  /** True when a set in flight writes the facet, or makes or deletes its row. */
  touches({ table, key, facet }: FacetKey): boolean {
    const ops = this.#rows.get(nameOf(table, key))?.ops ?? [];
    return ops.some(({ op }) => op.op?.kind !== 'put' || op.op.value.facet === facet);
  }

  /**
   * Returns the id of the last in-flight change set that puts the facet, or undefined. Creating the
   * row does not count.
   */
  writerOf({ table, key, facet }: FacetKey): string | undefined {
    const ops = this.#rows.get(nameOf(table, key))?.ops ?? [];
    return ops.findLast(({ op }) => op.op?.kind === 'put' && op.op.value.facet === facet)?.setId;
  }

  has(table: Table, key: string): boolean {
    return this.#rows.has(nameOf(table, key));
  }

  /** Returns the pending rows of `table`, excluding those being deleted. */
  present<Row extends AnyRow>(table: Table): Row[] {
    return rowsOf<Row>(this.#byTable.get(table));
  }

  /**
   * Returns the pending tasks of a service (`service/<id>`), slot (`service/<id>/<number>`) or node
   * (`node/<id>`), excluding those being deleted.
   */
  tasksIn(scope: string): TaskRow[] {
    return rowsOf<TaskRow>(this.#byScope.get(scope));
  }

  /** True when an in-flight change set creates, changes or deletes a task in the scope. */
  touchesScope(scope: string): boolean {
    return this.#byScope.has(scope);
  }

  /** Returns the keys of all pending rows of `table`, including those being deleted. */
  keysIn(table: Table): string[] {
    return [...(this.#byTable.get(table) ?? [])].map(({ key }) => key);
  }

  #rowFor(table: PendingRow['table'], key: string): PendingRow {
    const name = nameOf(table, key);
    const found = this.#rows.get(name);
    if (found !== undefined) return found;
    const row = this.#base.row(table, key);
    const made: PendingRow = { table, key, ops: [], row, scopes: new Set() };
    this.#rows.set(name, made);
    addTo(this.#byTable, table, made);
    this.#addScopes(made);
    return made;
  }

  /**
   * Replays the pending operations on the current stored row, skipping any that no longer apply.
   */
  #refresh(pending: PendingRow): void {
    pending.row = this.#base.row(pending.table, pending.key);
    this.#addScopes(pending);
    for (const { op, at } of pending.ops) this.#step(pending, op, at);
    this.#addScopes(pending);
  }

  #step(pending: PendingRow, op: Op, at: Stamp): void {
    const step = changeRow(this.#lookup, op, pending.row, at);
    if (step.kind === 'row') pending.row = step.row;
  }

  /**
   * Indexes a pending task by service, slot and node. Entries stay until the row is dropped,
   * because a task's service never changes and its node is set only once.
   */
  #addScopes(pending: PendingRow): void {
    const { row } = pending;
    if (row === undefined || !('slot' in row)) return;
    const service = `service/${row.serviceId}`;
    for (const scope of [service, `${service}/${row.slot}`, `node/${row.nodeId}`]) {
      pending.scopes.add(scope);
      addTo(this.#byScope, scope, pending);
    }
  }

  #drop(pending: PendingRow): void {
    this.#rows.delete(nameOf(pending.table, pending.key));
    removeFrom(this.#byTable, pending.table, pending);
    for (const scope of pending.scopes) removeFrom(this.#byScope, scope, pending);
  }
}

function rowsOf<Row extends AnyRow>(pending: ReadonlySet<PendingRow> | undefined): Row[] {
  const rows: Row[] = [];
  // Each set holds rows of a single table, so the cast is safe.
  for (const { row } of pending ?? []) if (row !== undefined) rows.push(row as Row);
  return rows;
}

function nameOf(table: Table, key: string): string {
  return `${table}/${key}`;
}

function addTo<Key>(sets: Map<Key, Set<PendingRow>>, key: Key, item: PendingRow): void {
  const set = sets.get(key);
  if (set === undefined) sets.set(key, new Set([item]));
  else set.add(item);
}

function removeFrom<Key>(sets: Map<Key, Set<PendingRow>>, key: Key, item: PendingRow): void {
  const set = sets.get(key);
  set?.delete(item);
  if (set?.size === 0) sets.delete(key);
}
