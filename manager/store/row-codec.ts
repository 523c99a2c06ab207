import { newFacetVersion } from '../../proto/gen/changeset.ts';
import type { CreateObject, Row, RowObject } from '../../proto/gen/changeset.ts';
import { Facet } from '../../proto/gen/objects.ts';
import type { AnyRow, DescribedTable } from './tables.ts';

/**
 * Builds the snapshot record of a row. Service specs are stored as separate records and referenced
 * by version.
 */
export function encodeRowRecord(table: DescribedTable, row: AnyRow): Row {
  const versions = table.facets
    .map((each) => newFacetVersion({ facet: each.facet, version: each.version(row) }))
    .filter(({ version }) => version > 0);
  versions.push(newFacetVersion({ facet: Facet.row, version: row.rowVersion }));
  const object = { kind: table.kind, value: table.toMessage(row) } as CreateObject;
  return {
    object: table.isInRowObject ? (object as RowObject) : undefined,
    later: table.isInRowObject ? undefined : { object },
    versions,
    updatedAtMs: row.updatedAtMs,
    previousSpecVersion: 'previous' in row ? (row.previous?.version ?? 0) : 0,
    earlierSpecVersion: 'earlier' in row ? (row.earlier?.version ?? 0) : 0,
  };
}
