import { Table } from '../../proto/gen/objects.ts';
import type { RowChange } from './changes.ts';
import { contentChecksum, mix, numberSum, textSum } from './checksum.ts';
import type { SpecRevisionRow } from './rows.ts';
import { describeTable, type AnyRow } from './tables.ts';
import { taskChecksumDelta } from './task-checksum.ts';

/**
 * Returns how much a row change alters the state checksum. The checksum is a sum over all fields of
 * all rows, so order does not matter and unchanged fields are skipped.
 */
export function rowChecksumDelta(change: RowChange): number {
  if (change.table === Table.tasks) return taskChecksumDelta(change.before, change.after);
  const { table, key } = change;
  const [before, after] = [change.before, change.after].map(
    (row) => row && (describeTable(table)?.checksumForm?.(row) ?? row),
  );
  const place = mix(table, textSum(key));
  return (plainSum(place, after, before) - plainSum(place, before, after)) | 0;
}

/** Sums the checksums of the fields of `row` that are not identical (`===`) in `other`. */
function plainSum(place: number, row: AnyRow | undefined, other: AnyRow | undefined): number {
  if (row === undefined) return 0;
  let sum = other === undefined ? mix(place, 1) : 0;
  for (const name in row) {
    const value = row[name as keyof AnyRow];
    if (other?.[name as keyof AnyRow] === value) continue;
    const held = fieldSum(value);
    if (held !== 0) sum = (sum + mix(mix(place, textSum(name)), held)) | 0;
  }
  return sum;
}

/**
 * Checksum of one field. A spec revision contributes only its version here, because `SpecRevisions`
 * hashes its content.
 */
function fieldSum(value: unknown): number {
  return isRevision(value) ? numberSum(value.version) : contentChecksum(value);
}

function isRevision(value: unknown): value is SpecRevisionRow {
  return typeof value === 'object' && value !== null && 'writtenAtMs' in value;
}
