import type { ChangeSet, Op, Read } from '../../proto/gen/changeset.ts';
import { Facet } from '../../proto/gen/objects.ts';
import { parseBucket } from './changed-buckets.ts';
import { oldestLevel } from './levels.ts';
import { describeFacet, describeTable, tableOfKind } from './tables.ts';

/**
 * Returns the cluster level that a change set needs: the highest among the tables, facets and
 * values it reads or writes.
 *
 * A manager stops on a set above its newest level, so the set must not enter the log before the
 * cluster has reached that level.
 */
export function minLevelOf({ reads, ops }: Pick<ChangeSet, 'reads' | 'ops'>): number {
  let level = oldestLevel;
  for (const read of reads) level = Math.max(level, readLevel(read));
  for (const op of ops) {
    // The change set that creates the cluster is applied before the cluster has a level.
    if (op.op?.kind === 'create' && op.op.value.object?.kind === 'cluster') return oldestLevel;
    level = Math.max(level, opLevel(op));
  }
  return level;
}

function readLevel({ table, key, facet }: Read): number {
  if (facet === Facet.facetUnspecified) return parseBucket(key)?.table.level ?? 0;
  return facetLevel(table, facet);
}

function opLevel({ op }: Op): number {
  switch (op?.kind) {
    case 'create': {
      const { object } = op.value;
      if (object === undefined) return 0;
      const table = tableOfKind(object.kind);
      return Math.max(table.level ?? 0, table.levelOf?.(object.value) ?? 0);
    }
    case 'delete':
      return describeTable(op.value.table)?.level ?? 0;
    case 'put': {
      const { table, facet, value } = op.value;
      const described = describeFacet(table, facet);
      const isOfFacet = value !== undefined && value.kind === described?.kind;
      const valueLevel = isOfFacet ? described.levelOf?.(value.value) : undefined;
      return Math.max(facetLevel(table, facet), valueLevel ?? 0);
    }
    case undefined:
      return 0;
  }
}

function facetLevel(table: number, facet: Facet): number {
  return describeFacet(table, facet)?.level ?? describeTable(table)?.level ?? 0;
}
