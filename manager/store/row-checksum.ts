import { Table } from '../../proto/gen/objects.ts';
import type { RowChange } from './changes.ts';
import { contentChecksum, mix, numberSum, textSum } from './checksum.ts';
import type { SpecRevisionRow } from './rows.ts';
import { describeTable, type AnyRow } from './tables.ts';
import { taskChecksumDelta } from './task-checksum.ts';

/**
 * By how much one change of a row changes the sum over all rows, which is the sum of what each field of each row counts: in any order, and
 * without a look at fields that stay.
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

/** What those fields of `row` count that are not the very same in `other`. */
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

/** Revisions of a spec count once, where they are kept: here only which it is. */
function fieldSum(value: unknown): number {
  return isRevision(value) ? numberSum(value.version) : contentChecksum(value);
}

function isRevision(value: unknown): value is SpecRevisionRow {
  return typeof value === 'object' && value !== null && 'writtenAtMs' in value;
}
