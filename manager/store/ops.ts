import {
  newClaim,
  newCreate,
  newDelete,
  newOp,
  newPut,
  newRead,
  type Claim,
  type CreateObject,
  type Op,
  type PutValue,
  type Read,
} from '../../proto/gen/changeset.ts';
import { Facet, Table } from '../../proto/gen/objects.ts';
import { tables } from './tables.ts';

/** Names one facet of one row, as reads and puts do. */
export interface FacetKey {
  readonly table: Table;
  readonly key: string;
  readonly facet: Facet;
}

/** The operation that creates `object`'s row. */
export function createOp(object: CreateObject): Op {
  return newOp({ op: { kind: 'create', value: newCreate({ object }) } });
}

/** The operation that deletes a row. */
export function deleteOp(table: Table, key: string): Op {
  return newOp({ op: { kind: 'delete', value: newDelete({ table, key }) } });
}

/** The operation that overwrites a whole facet with `value`. */
export function putOp(facet: FacetKey, value: PutValue): Op {
  return newOp({ op: { kind: 'put', value: newPut({ ...facet, value }) } });
}

/**
 * The operation that deletes a facet. Only facets that are added after a row's creation can be
 * deleted.
 */
export function deleteFacetOp(facet: FacetKey): Op {
  return newOp({ op: { kind: 'put', value: newPut(facet) } });
}

/** Precondition: `facet` is at `version`, where 0 means absent. */
export function readOf(facet: FacetKey, version: number): Read {
  return newRead({ ...facet, version });
}

/** Precondition: the named bucket (see buckets.ts) is at `version`. */
export function readBucket(name: string, version: number): Read {
  return newRead({
    table: Table.tableUnspecified,
    key: name,
    facet: Facet.facetUnspecified,
    version,
  });
}

/** The claim that takes a key for `owner`. Idempotent. */
export function take(space: string, key: string, owner: string): Claim {
  return newClaim({ space, key, owner });
}

/** The claim that releases a key held by `owner`. */
export function giveBack(space: string, key: string, owner: string): Claim {
  return newClaim({ space, key, owner, giveBack: true });
}

/**
 * Attaches unknown protobuf fields to a facet value, so that rewriting the facet preserves what a
 * newer version stored.
 */
export function withUnknown<Value extends { readonly unknown?: Uint8Array }>(
  value: Value,
  unknown: Uint8Array | undefined,
): Value {
  return unknown === undefined ? value : { ...value, unknown };
}

/** Maps each kind of `Put` value to its table and facet. */
export const homeOf = Object.fromEntries(
  tables.flatMap(({ table, facets }) =>
    facets.flatMap(({ kind, facet }) => (kind === undefined ? [] : [[kind, { table, facet }]])),
  ),
) as Readonly<Record<PutValue['kind'], Omit<FacetKey, 'key'>>>;
