import { asId } from '../../common/pure/ids.ts';
import type { Claim, Op } from '../../proto/gen/changeset.ts';
import { Facet, Table } from '../../proto/gen/objects.ts';
import { targetOf } from '../store/change-row.ts';
import { storeEvent, type StoreEvent } from '../store/events.ts';
import type { AnyRow, StoredTable } from '../store/tables.ts';
import type { StoreView } from '../store/view.ts';

/** Identifies the row and facet that a store operation writes. */
export interface TouchedRow {
  readonly table: StoredTable;
  readonly key: string;
  readonly facet: Facet;
}

/** Returns the rows that `ops` write, in order. */
export function touchedRows(ops: readonly Op[]): readonly TouchedRow[] {
  return ops.map(touchedBy).filter((row) => row !== undefined);
}

function touchedBy(op: Op): TouchedRow | undefined {
  const target = targetOf(op);
  return target && { ...target, facet: op.op?.kind === 'put' ? op.op.value.facet : Facet.row };
}

/** Looks up the current value of each row in the view; undefined for a row that does not exist. */
export function rowsIn(view: StoreView, touched: readonly TouchedRow[]): (AnyRow | undefined)[] {
  return touched.map(({ table, key }) => view.row(table, key));
}

/**
 * Returns a store event for each `touched` row whose value in the view differs from that in `rows`.
 */
export function eventsSince(
  view: StoreView,
  touched: readonly TouchedRow[],
  rows: readonly (AnyRow | undefined)[],
): readonly StoreEvent[] {
  const { revision } = view;
  return touched.flatMap(({ table, key, facet }, index) => {
    const before = rows[index];
    const after = view.row(table, key);
    if (after === before) return [];
    return [storeEvent({ revision, table, key, facets: [facet], before, after })];
  });
}

/**
 * Returns synthetic update events for the tasks that own what a failed change set claimed. The set
 * hid their ownership while it was in flight. Their rows are unchanged, so nothing else would
 * reconcile them again.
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
