import { concatBytes } from '../../common/pure/text/bytes.ts';
import { limits } from '../../common/pure/limits.ts';
import {
  encodeSnapshotRecord,
  newSnapshotEnd,
  newSnapshotHeader,
  newSpecRevision,
} from '../../proto/gen/changeset.ts';
import type { SnapshotHeader, SnapshotRecordRecord } from '../../proto/gen/changeset.ts';
import { Table } from '../../proto/gen/objects.ts';
import { parseBucket } from './changed-buckets.ts';
import { encodeRowRecord } from './row-codec.ts';
import type { AppliedPoint, BucketRow, State } from './state.ts';
import { StateHash } from './state-hash.ts';
import { tables } from './tables.ts';

/** Version of the snapshot format. A snapshot with a higher one is rejected. */
export const snapshotFormat = 1;

export type Content = Exclude<SnapshotRecordRecord, { readonly kind: 'header' | 'end' }>;

/**
 * A point-in-time snapshot of the store, encoded incrementally while the store keeps changing.
 *
 * The encoding is a sequence of varint-length-prefixed records: header, spec revisions, rows,
 * claims, buckets, timeline, end.
 */
export class StoreSnapshot {
  /** The last log entry that the snapshot includes. */
  readonly applied: AppliedPoint;
  readonly #header: SnapshotHeader;
  readonly #content: ContentSnapshot;
  readonly #hash = new StateHash();
  #records = 0;
  #stage: 'header' | 'content' | 'done' = 'header';

  constructor(state: State) {
    const { revision, clusterMs, level, applied, outcomeSum } = state;
    this.applied = applied;
    this.#header = newSnapshotHeader({
      format: snapshotFormat,
      revision,
      clusterMs,
      level,
      index: applied.index,
      term: applied.term,
      outcomeSum,
      time: state.time.steps === 0 ? undefined : state.time,
    });
    this.#content = captureContent(state);
  }

  /** True when `encodeSlice` has returned all records. */
  get isDone(): boolean {
    return this.#stage === 'done';
  }

  /** Encodes the next records, up to `records` of them and about `limits.snapshotSliceBytes`. */
  encodeSlice(records: number): Uint8Array {
    const parts: Uint8Array[] = [];
    let bytes = 0;
    while (parts.length < records * 2 && bytes < limits.snapshotSliceBytes && !this.isDone) {
      const record = this.#next();
      parts.push(varint(record.length), record);
      bytes += record.length;
    }
    return concatBytes(parts);
  }

  /**
   * Releases the data that the store retains for this snapshot. Idempotent, and not needed once
   * `isDone`.
   */
  close(): void {
    this.#content.close();
  }

  /** The bytes of the next record. */
  #next(): Uint8Array {
    if (this.#stage === 'header') {
      this.#stage = 'content';
      this.#hash.add(hashedHeader(this.#header));
      return encodeSnapshotRecord({ record: { kind: 'header', value: this.#header } });
    }
    const next = this.#content.records.next();
    if (next.done !== true) {
      this.#records += 1;
      const bytes = encodeSnapshotRecord({ record: next.value });
      hashContent(this.#hash, next.value.kind, bytes);
      return bytes;
    }
    this.#stage = 'done';
    const end = newSnapshotEnd({ records: this.#records, stateHash: this.#hash.value() });
    return encodeSnapshotRecord({ record: { kind: 'end', value: end } });
  }
}

/**
 * Takes a point-in-time snapshot of `store`. Data is copied lazily: when it is encoded, or just
 * before it changes.
 */
export function captureSnapshot(store: { readonly state: State }): StoreSnapshot {
  return new StoreSnapshot(store.state);
}

/**
 * Returns a hash of the whole store, equal on all managers after the same log entry. It costs as
 * much as encoding a snapshot.
 */
export function stateHash(store: { readonly state: State }): number {
  const hash = new StateHash();
  const { revision, clusterMs, level, time } = store.state;
  hash.add(hashedHeader(newSnapshotHeader({ revision, clusterMs, level, time })));
  for (const record of captureContent(store.state).records) {
    hashContent(hash, record.kind, encodeSnapshotRecord({ record }));
  }
  return hash.value();
}

/** Adds the bytes of one record of `kind` to the hash of the state. */
export function hashContent(hash: StateHash, kind: Content['kind'], bytes: Uint8Array): void {
  if (kind === 'timeline') hash.addInOrder(bytes);
  else hash.add(bytes);
}

/**
 * Encodes the header fields that go into the state hash. The log index is left out, because no-op
 * entries advance it too.
 */
export function hashedHeader({ revision, clusterMs, level, time }: SnapshotHeader): Uint8Array {
  const value = newSnapshotHeader({
    revision,
    clusterMs,
    level,
    time: time?.steps ? time : undefined,
  });
  return encodeSnapshotRecord({ record: { kind: 'header', value } });
}

/** The content of the state at one point in time, in snapshot order. */
interface ContentSnapshot {
  readonly records: Generator<Content, undefined>;
  readonly close: () => void;
}

/**
 * Captures the state's content. Rows and returned lists are immutable, so only the hash tables and
 * the task index need copy-on-write snapshots.
 */
export function captureContent(state: State): ContentSnapshot {
  const revisions = state.revisions.snapshot();
  const tasks = state.snapshotTasks();
  const snapshots = tables.map((table) => ({
    table,
    rows: table.table === Table.tasks ? tasks.rows() : state.eachRow(table.table),
  }));
  const claims = state.claims.snapshot();
  const buckets = state.snapshotBuckets();
  const timeline = state.timeline.lines();
  const records = (function* content(): Generator<Content, undefined> {
    for (const row of revisions.rows()) {
      yield { kind: 'specRevision', value: newSpecRevision(row) };
    }
    for (const { table, rows } of snapshots) {
      for (const row of rows) yield { kind: 'row', value: encodeRowRecord(table, row) };
    }
    for (const space of claims) for (const value of space.rows()) yield { kind: 'claim', value };
    for (const bucket of buckets.rows()) yield { kind: 'bucket', value: bucketRecord(bucket) };
    for (const value of timeline) yield { kind: 'timeline', value };
    return undefined;
  })();
  const close = (): void => {
    for (const snapshot of [revisions, tasks, ...claims, buckets]) snapshot.close();
  };
  return { records, close };
}

function bucketRecord(bucket: BucketRow): { table: Table; name: string; version: number } {
  const parsed = parseBucket(bucket.name);
  const isOfTable = parsed !== undefined && parsed.id === undefined;
  return { ...bucket, table: isOfTable ? parsed.table.table : Table.tableUnspecified };
}

function varint(value: number): Uint8Array {
  const bytes: number[] = [];
  let rest = value;
  while (rest > 0x7f) {
    bytes.push((rest & 0x7f) | 0x80);
    rest >>>= 7;
  }
  return Uint8Array.of(...bytes, rest);
}
