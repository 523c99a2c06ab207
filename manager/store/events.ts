import { Table, type Facet } from '../../proto/gen/objects.ts';
import type { TaskRow } from './rows.ts';
import type { AnyRow, RowOf, StoredTable } from './tables.ts';

/** One change of one row of `TableKey`. */
export interface TableEvent<TableKey extends StoredTable> {
  readonly revision: number;
  readonly table: TableKey;
  readonly key: string;
  readonly kind: 'create' | 'update' | 'delete';
  /** The facets that changed. */
  readonly facets: readonly Facet[];
  /** Undefined when the row is created. */
  readonly before: RowOf[TableKey] | undefined;
  /** Undefined when the row is deleted. */
  readonly after: RowOf[TableKey] | undefined;
}

export type NodeEvent = TableEvent<typeof Table.nodes>;
export type ServiceEvent = TableEvent<typeof Table.services>;

/** One change of one row; `table` determines the type of the rows. The events of one set share its revision. */
export type StoreEvent = { [TableKey in StoredTable]: TableEvent<TableKey> }[StoredTable];

/** Builds the event for a row change. `before` and `after` must be rows of `table`. */
export function storeEvent(change: Omit<TableEvent<StoredTable>, 'kind'>): StoreEvent {
  const { revision, table, key, facets, before, after } = change;
  return { revision, table, key, kind: kindOf(before, after), facets, before, after } as StoreEvent;
}

/** The task of an event as it is now, or as it was if it was deleted. Undefined for the events of other tables. */
export function taskOf(event: StoreEvent): TaskRow | undefined {
  return event.table === Table.tasks ? (event.after ?? event.before) : undefined;
}

function kindOf(before: AnyRow | undefined, after: AnyRow | undefined): StoreEvent['kind'] {
  if (before === undefined) return 'create';
  return after === undefined ? 'delete' : 'update';
}
