import { asId, type NodeId, type ServiceId } from '../../common/pure/ids.ts';
import { newTimeRecord, type TimeRecord } from '../../proto/gen/changeset.ts';
import { Table as TableName } from '../../proto/gen/objects.ts';
import { changedBuckets, parseBucket } from './changed-buckets.ts';
import type { BucketName } from './changed-buckets.ts';
import type { ClaimChange, Effect, RowChange } from './changes.ts';
import { ClaimTable } from './claim-table.ts';
import type { ClaimRow } from './claim-table.ts';
import { IndexedRows } from './indexed-rows.ts';
import { oldestLevel } from './levels.ts';
import { rowChecksumDelta } from './row-checksum.ts';
import type { SpecRevisionRow, TaskRow } from './rows.ts';
import { SpecRevisions } from './spec-revisions.ts';
import { Table } from './table.ts';
import type { TableSnapshot } from './table.ts';
import type { Stamp } from './table-description.ts';
import { TableView, type RowIn } from './table-view.ts';
import { type ListedTable, describeTable, tables, type RowOf, type StoredTable } from './tables.ts';
import type { TaskSnapshot } from './task-snapshot.ts';
import { TaskIndex } from './task-index.ts';
import { Timeline } from './timeline.ts';
import type { StoreView } from './view.ts';

/** The entry of the log that was applied last. */
export interface AppliedPoint {
  readonly index: number;
  readonly term: number;
}

/** A bucket that has changed at least once. */
export interface BucketRow {
  readonly name: string;
  readonly version: number;
}

/** All replicated state, with its indexes. Only `commit` changes it, one change set at a time. */
export class State extends TableView implements StoreView {
  revision = 0;
  clusterMs = 0;
  time: TimeRecord = newTimeRecord();
  applied: AppliedPoint = { index: 0, term: 0 };
  /**
   * Running checksum of the outcomes of all applied change sets; equal on all managers after the
   * same entry.
   */
  outcomeSum = 0;
  readonly timeline: Timeline = new Timeline();
  readonly claims: ClaimTable = new ClaimTable();
  readonly revisions: SpecRevisions = new SpecRevisions((id) => this.service(id));
  /** All tables except tasks. */
  readonly #tables = new Map<TableName, IndexedRows>(
    tables
      .filter(({ table }) => table !== TableName.tasks)
      .map(({ table }) => [table, new IndexedRows(table)]),
  );
  readonly #tasks = new Table<TaskRow>();
  readonly #taskIndex = new TaskIndex((id) => this.#tasks.get(id));
  readonly #buckets = new Table<BucketRow>();
  #rowSum = 0;

  get level(): number {
    return Math.max(this.cluster()?.lifecycle.level ?? 0, oldestLevel);
  }

  /**
   * The 32-bit checksum of all rows, spec revisions and claims; equal on all managers after the
   * same entry. It is maintained incrementally, and so is rebuilt when a snapshot is loaded.
   */
  get contentChecksum(): number {
    return (this.#rowSum + this.revisions.sum + this.claims.sum) >>> 0;
  }

  row<TableKey extends TableName>(table: TableKey, key: string): RowIn<TableKey> | undefined {
    const row =
      table === TableName.tasks ? this.#tasks.get(key) : this.#tables.get(table)?.all.get(key);
    return row as RowIn<TableKey> | undefined;
  }

  rows<TableKey extends ListedTable>(table: TableKey): readonly RowOf[TableKey][] {
    return (this.#tables.get(table)?.all.list() ?? []) as readonly RowOf[TableKey][];
  }

  eachRow<TableKey extends ListedTable>(table: TableKey): Iterable<RowOf[TableKey]> {
    return (this.#tables.get(table)?.all.rows() ?? []) as Iterable<RowOf[TableKey]>;
  }

  rowsBy<TableKey extends ListedTable>(table: TableKey, key: string): readonly RowOf[TableKey][] {
    return (this.#tables.get(table)?.by(key) ?? []) as readonly RowOf[TableKey][];
  }

  /** The number of rows in `table`. */
  count(table: StoredTable): number {
    return this.#tables.get(table)?.all.size ?? this.#tasks.size;
  }

  tasks(): Iterable<TaskRow> {
    return this.#taskIndex.all();
  }

  tasksOfService(id: ServiceId): readonly TaskRow[] {
    return this.#taskIndex.ofService(id);
  }

  tasksOfSlot(id: ServiceId, slot: number): readonly TaskRow[] {
    return this.#taskIndex.ofSlot(id, slot);
  }

  tasksOfNode(id: NodeId): readonly TaskRow[] {
    return this.#taskIndex.ofNode(id);
  }

  retiredTasks(): Iterable<TaskRow> {
    return this.#taskIndex.retired();
  }

  servicesWithTasks(): Iterable<ServiceId> {
    return this.#taskIndex.services();
  }

  specRevisions(id: ServiceId): readonly SpecRevisionRow[] {
    return this.revisions.list(id);
  }

  specRevision(id: ServiceId, version: number): SpecRevisionRow | undefined {
    return this.revisions.get(id, version);
  }

  claimOwner(space: string, key: string): string | undefined {
    return this.claims.owner(space, key);
  }

  claimsOf(owner: string): readonly ClaimRow[] {
    return this.claims.of(owner);
  }

  claimCount(space: string): number {
    return this.claims.count(space);
  }

  isInFlight(): boolean {
    return false;
  }

  bucketVersion(bucket: string): number {
    return this.#buckets.get(bucket)?.version ?? 0;
  }

  /**
   * Returns a point-in-time snapshot of all tasks in the order of `tasks`, so that restoring them
   * only appends.
   */
  snapshotTasks(): TaskSnapshot {
    return this.#taskIndex.snapshot();
  }

  /** Returns a point-in-time snapshot of all bucket versions. */
  snapshotBuckets(): TableSnapshot<BucketRow> {
    return this.#buckets.snapshot();
  }

  /** Applies the effect of a change set, which must have been evaluated against this same state. */
  commit(effect: Effect, at: Stamp): void {
    this.revision = at.revision;
    for (const change of effect.rows) this.commitRow(change);
    for (const claim of effect.claims) this.#commitClaim(claim);
    this.#commitRevisions(effect.rows);
    this.#commitBuckets(effect.rows, at.revision);
  }

  /** Puts one row into its table and indexes; spec revisions and buckets stay as they are. */
  commitRow(change: RowChange): void {
    this.#rowSum = (this.#rowSum + rowChecksumDelta(change)) | 0;
    if (change.table === TableName.tasks) this.#commitTask(change.before, change.after);
    else this.#tables.get(change.table)?.commit(change.before, change.after);
  }

  /** Sets a bucket's version; version 0 deletes the bucket. */
  setBucket(bucket: BucketRow): void {
    if (bucket.version === 0) this.#buckets.delete(bucket.name);
    else this.#buckets.set(bucket.name, bucket);
  }

  /**
   * Records a claim on a free key. The owner's id string is shared with the owner's row to save
   * memory.
   */
  takeClaim(claim: ClaimRow): void {
    const task = this.#tasks.get(claim.owner);
    const owner = task?.id ?? this.row(TableName.services, claim.owner)?.id ?? claim.owner;
    this.claims.take(claim.space, claim.key, owner);
  }

  #commitClaim({ space, key, before, after }: ClaimChange): void {
    if (before !== undefined) this.claims.free(space, key);
    if (after !== undefined) this.takeClaim({ space, key, owner: after });
  }

  #commitTask(before: TaskRow | undefined, after: TaskRow | undefined): void {
    if (after !== undefined) this.#tasks.set(after.id, after);
    else if (before !== undefined) this.#tasks.delete(before.id);
    this.#taskIndex.commit(before, after);
  }

  /**
   * Updates the spec revisions in a safe order: add new ones, retain them for new tasks, and only
   * then release and prune.
   */
  #commitRevisions(rows: readonly RowChange[]): void {
    for (const { table, before, after } of rows) {
      if (table !== TableName.services || after === undefined) continue;
      if (after.current !== before?.current) this.revisions.add(after.current);
    }
    for (const { table, before, after } of rows) {
      if (table !== TableName.tasks || before !== undefined) continue;
      if (after !== undefined) this.revisions.retain(after.revision);
    }
    for (const { table, before, after } of rows) {
      if (table !== TableName.tasks || after !== undefined) continue;
      if (before !== undefined) this.revisions.release(before.revision);
    }
    for (const { table, before, after } of rows) {
      if (table !== TableName.services || before === undefined) continue;
      if (after?.current !== before.current) this.revisions.prune(before.id);
    }
  }

  /**
   * Sets the version of the changed buckets, and deletes empty buckets whose object no longer
   * exists.
   */
  #commitBuckets(rows: readonly RowChange[], version: number): void {
    const changed = changedBuckets(rows, this.level);
    for (const name of changed) this.setBucket({ name, version });
    for (const name of changed) this.#forgetUnused(name);
    for (const { table, key, after } of rows) {
      if (after !== undefined || table === TableName.tasks) continue;
      this.#forgetUnused(`${describeTable(table)?.kind ?? ''}/${key}`);
    }
  }

  #forgetUnused(name: string): void {
    const bucket = parseBucket(name);
    if (bucket !== undefined && !this.#isUsed(bucket)) this.#buckets.delete(name);
  }

  #isUsed({ table: { table }, id }: BucketName): boolean {
    if (id === undefined || this.row(table, id) !== undefined) return true;
    if (table === TableName.services) return this.#taskIndex.hasService(asId<'service'>(id));
    return table === TableName.nodes && this.#taskIndex.hasNode(asId<'node'>(id));
  }
}
