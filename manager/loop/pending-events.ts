import { asId } from '../../common/pure/ids.ts';
import type { Claim, Op } from '../../proto/gen/changeset.ts';
import { Facet, Table } from '../../proto/gen/objects.ts';
import { targetOf } from '../store/change-row.ts';
import { storeEvent, type StoreEvent } from '../store/events.ts';
import type { AnyRow, StoredTable } from '../store/tables.ts';
import type { StoreView } from '../store/view.ts';

/** One row that an operation is about. */
export interface TouchedRow {
  readonly table: StoredTable;
  readonly key: string;
  readonly facet: Facet;
}

/** The rows that operations touch, in their order. */
export function touchedRows(ops: readonly Op[]): readonly TouchedRow[] {
  return ops.map(touchedBy).filter((row) => row !== undefined);
}

function touchedBy(op: Op): TouchedRow | undefined {
  const target = targetOf(op);
  return target && { ...target, facet: op.op?.kind === 'put' ? op.op.value.facet : Facet.row };
}

/** The rows as the view has them now, undefined for those that are not there. */
export function rowsIn(view: StoreView, touched: readonly TouchedRow[]): (AnyRow | undefined)[] {
  return touched.map(({ table, key }) => view.row(table, key));
}

/** What changed in the view for `touched` rows that were `rows`. Rows that are as they were give no event. */
export function eventsSince(
  view: StoreView,
  touched: readonly TouchedRow[],
  rows: readonly (AnyRow | undefined)[],
): readonly StoreEvent[] {
  const { revision } = view;
  return touched.flatMap(({ table, key, facet }, index) => {
    const [before, after] = [rows[index], view.row(table, key)];
    if (after === before) return [];
    return [storeEvent({ revision, table, key, facets: [facet], before, after })];
  });
}

/**
 * Tells of the tasks that hold what `claims` were about: a set in flight hid that, and their rows do not show it. Without a word about them
 * nobody would look at them again.
 */
export function holderEvents(view: StoreView, claims: readonly Claim[]): readonly StoreEvent[] {
  const owners = new Set(claims.map(({ space, key }) => view.claimOwner(space, key)));
  return [...owners].flatMap((owner) => {
    const row = owner === undefined ? undefined : view.task(asId<'task'>(owner));
    if (row === undefined) return [];
    const facets = [Facet.network];
    const { revision } = view;
    return [
      {
        revision,
        table: Table.tasks,
        key: row.id,
        kind: 'update',
        facets,
        before: row,
        after: row,
      },
    ];
  });
}
