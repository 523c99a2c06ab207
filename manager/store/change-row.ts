import type { Create, Op, Put } from '../../proto/gen/changeset.ts';
import { Facet, Table } from '../../proto/gen/objects.ts';
import type { Refusal } from './refusal.ts';
import type { RowLookup, Stamp } from './table-description.ts';
import { describeFacet, tableOfKind } from './tables.ts';
import type { AnyRow, DescribedTable, ListedTable, StoredTable } from './tables.ts';

/** Lookups that an operation needs in addition to its target row. */
export interface OpLookup extends RowLookup {
  /** Returns the row of a singleton table. */
  only(table: ListedTable): AnyRow | undefined;
}

/**
 * The result of one operation: the new row (undefined if deleted) and the facets written, or a
 * refusal.
 */
export type RowStep =
  | {
      readonly kind: 'row';
      readonly row: AnyRow | undefined;
      readonly facets: readonly Facet[];
    }
  | { readonly kind: 'refused'; readonly refusal: Refusal };

interface Target {
  readonly table: StoredTable;
  readonly key: string;
}

/** Returns the table and key that an operation targets, or undefined if it has none. */
export function targetOf({ op }: Op): Target | undefined {
  if (op?.kind === 'create') {
    const { object } = op.value;
    return object && target(tableOfKind(object.kind).table, object.value.id);
  }
  return op && target(op.value.table, op.value.key);
}

function target(table: Table, key: string): Target | undefined {
  return table === Table.tableUnspecified || key === '' ? undefined : { table, key };
}

/** Applies one operation to the current version of its target row. */
export function changeRow(lookup: OpLookup, op: Op, row: AnyRow | undefined, at: Stamp): RowStep {
  switch (op.op?.kind) {
    case 'create':
      return create(lookup, op.op.value, row, at);
    case 'delete':
      return row === undefined ? missing(op.op.value) : done(undefined, [Facet.row]);
    case 'put':
      return row === undefined ? missing(op.op.value) : put(lookup, op.op.value, row, at);
    case undefined:
      return invalid('an operation is empty');
  }
}

function create(
  lookup: OpLookup,
  { object }: Create,
  existing: AnyRow | undefined,
  at: Stamp,
): RowStep {
  if (object === undefined) return invalid('a create has no object');
  const described = tableOfKind(object.kind);
  const { table, isSingle } = described;
  if (
    existing !== undefined ||
    (isSingle === true && table !== Table.tasks && lookup.only(table) !== undefined)
  ) {
    return { kind: 'refused', refusal: { kind: 'exists', table, key: object.value.id } };
  }
  const row = described.create(object.value, at, lookup);
  return 'id' in row ? done(row, facetsOf(row, described)) : { kind: 'refused', refusal: row };
}

/**
 * Interned facet lists, indexed by bit mask. Every event holds a list, and there are few distinct
 * ones.
 */
const facetLists: (readonly Facet[] | undefined)[] = [];

/** The facets that a new row has. */
function facetsOf(row: AnyRow, { facets }: DescribedTable): readonly Facet[] {
  let bits = 0;
  for (const each of facets) if (each.version(row) > 0) bits |= 1 << each.facet;
  return (facetLists[bits] ??= [
    Facet.row,
    ...facets.map(({ facet }) => facet).filter((facet) => (bits & (1 << facet)) !== 0),
  ]);
}

function put(lookup: RowLookup, change: Put, row: AnyRow, at: Stamp): RowStep {
  if (lowersLevel(change, row)) return invalid('the level of a cluster never goes back');
  const facet = describeFacet(change.table, change.facet);
  const { value } = change;
  if (value === undefined) {
    if (facet?.isDeletable !== true) return invalid('the facet cannot be deleted');
  } else if (facet?.kind !== value.kind) return invalid('the value is not of the facet');
  const next = facet.put(row, value?.value, at, lookup);
  return typeof next === 'string' ? invalid(next) : done(next, [change.facet]);
}

function lowersLevel(change: Put, row: AnyRow): boolean {
  if (change.value?.kind !== 'clusterLifecycle' || !('lifecycle' in row)) return false;
  const lifecycle = row.lifecycle;
  if (lifecycle === undefined || !('level' in lifecycle)) return false;
  return change.value.value.level < lifecycle.level;
}

function done(row: AnyRow | undefined, facets: readonly Facet[]): RowStep {
  return { kind: 'row', row, facets };
}

function missing({ table, key }: { readonly table: Table; readonly key: string }): RowStep {
  return { kind: 'refused', refusal: { kind: 'missing', table, key } };
}

function invalid(message: string): RowStep {
  return { kind: 'refused', refusal: { kind: 'invalid', message } };
}
