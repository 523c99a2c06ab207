import { Table, tableName } from '../../proto/gen/objects.ts';
import { nodeBucket, referencesOf, serviceBucket } from './buckets.ts';
import type { RowChange } from './changes.ts';
import type { TaskRow } from './rows.ts';
import { describeTable, tables, type DescribedTable } from './tables.ts';

/** A parsed bucket name. */
export interface BucketName {
  readonly table: DescribedTable;
  /** The row that the bucket's members refer to; undefined for the bucket of the table's own rows. */
  readonly id: string | undefined;
}

const withBuckets = tables.filter(
  ({ table, isSingle }) => isSingle !== true && table !== Table.tasks,
);

/** A stored log of a lower level replays without the buckets of what a new task uses. */
const referenceBucketsLevel = 2;

/** Parses a bucket name. Returns undefined if this version does not know the bucket. */
export function parseBucket(name: string): BucketName | undefined {
  const slash = name.indexOf('/');
  if (slash < 0) {
    const table = withBuckets.find((each) => tableName(each.table) === name);
    return table && { table, id: undefined };
  }
  const prefix = name.slice(0, slash);
  const id = name.slice(slash + 1);
  const table = withBuckets.find(({ kind }) => kind === prefix);
  return table === undefined || id === '' ? undefined : { table, id };
}

/** Returns the names of the buckets whose version `changes` advance at cluster level `level`. */
export function changedBuckets(changes: readonly RowChange[], level: number): ReadonlySet<string> {
  const countsReferences = level >= referenceBucketsLevel;
  const names = new Set<string>();
  for (const change of changes) {
    if (change.table !== Table.tasks) {
      addRowBuckets(names, change);
      continue;
    }
    const { before, after } = change;
    addTaskBuckets(names, before, after);
    // Deleting a task does not change these buckets, so removing a network does not conflict with
    // the deletion of its last tasks.
    if (!countsReferences || before !== undefined || after === undefined) continue;
    for (const name of referencesOf(after.revision.spec)) names.add(name);
  }
  return names;
}

function addRowBuckets(names: Set<string>, { table, kind, before, after }: RowChange): void {
  const described = describeTable(table);
  if (described === undefined || described.isSingle === true) return;
  if (kind !== 'update') names.add(tableName(table));
  const left = new Set(before && described.references?.(before));
  const joined = new Set(after && described.references?.(after));
  for (const name of left.symmetricDifference(joined)) names.add(name);
}

function addTaskBuckets(
  names: Set<string>,
  before: TaskRow | undefined,
  after: TaskRow | undefined,
): void {
  if (before === undefined || after === undefined) {
    const task = before ?? after;
    if (task !== undefined) names.add(serviceBucket(task.serviceId));
  }
  if (before?.nodeId === after?.nodeId) return;
  for (const task of [before, after]) {
    if (task !== undefined && task.nodeId !== '') names.add(nodeBucket(task.nodeId));
  }
}
