import { concatBytes, freeBytes } from '../../common/pure/text/bytes.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { asId } from '../../common/pure/ids.ts';
import { limits } from '../../common/pure/limits.ts';
import { decodeSnapshotRecord } from '../../proto/gen/changeset.ts';
import type {
  Row,
  SnapshotEnd,
  SnapshotHeader,
  SnapshotRecord,
  SpecRevision,
} from '../../proto/gen/changeset.ts';
import { storeEvent } from './events.ts';
import { failTooNew, newestLevel } from './levels.ts';
import type { SpecRevisionRow } from './rows.ts';
import { hashContent, hashedHeader, snapshotFormat, type Content } from './snapshot.ts';
import { State } from './state.ts';
import { shareTask } from './shared-task.ts';
import { StateHash } from './state-hash.ts';
import { tableOfKind } from './tables.ts';

/**
 * Incrementally decodes a snapshot into a new `State`, which `Store.replace` installs once it is
 * complete and its hash matches.
 *
 * Call `feed` with the bytes in order, in pieces of any length, and call `step` until it returns
 * false.
 */
export class SnapshotInstaller {
  readonly #state = new State();
  readonly #hash = new StateHash();
  #header: SnapshotHeader | undefined;
  #end: SnapshotEnd | undefined;
  #records = 0;
  #bytes: Uint8Array = new Uint8Array();
  #position = 0;

  feed(bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    const joined = concatBytes([this.#bytes.subarray(this.#position), bytes]);
    // The old buffer can be freed, because decoded records hold copies.
    freeBytes(this.#bytes);
    this.#bytes = joined;
    this.#position = 0;
  }

  /**
   * Decodes up to `records` records and returns true if complete records remain. Stops early when
   * `isOver` returns true, since the first record of each kind takes much longer than the rest.
   *
   * @throws ShoalError `corrupt` for an invalid snapshot, `levelTooLow` if only a newer version can
   *   read it
   */
  step(records: number, isOver?: () => boolean): boolean {
    for (let count = 0; count < records; count += 1) {
      const bytes = this.#nextRecord();
      if (bytes === undefined) return false;
      this.#take(decodeSnapshotRecord(bytes), bytes);
      if (isOver?.() === true) break;
    }
    return this.#peekLength() !== undefined;
  }

  /**
   * Verifies the snapshot and returns the decoded state.
   *
   * @throws ShoalError `corrupt` if the snapshot is incomplete or its hash does not match
   */
  finish(): State {
    const header = this.#header;
    const end = this.#end;
    if (header === undefined || end === undefined) return fail('snapshot ends too early');
    if (this.#position < this.#bytes.length) return fail('snapshot has data after its end record');
    if (end.records !== this.#records) return fail('snapshot lacks records');
    if (end.stateHash !== this.#hash.value())
      return fail('snapshot hash does not match its content');
    const state = this.#state;
    state.revision = header.revision;
    state.clusterMs = header.clusterMs;
    state.time = header.time ?? state.time;
    state.applied = { index: header.index, term: header.term };
    state.outcomeSum = header.outcomeSum;
    if (state.level !== header.level)
      return fail('snapshot header and cluster row have different levels');
    return state;
  }

  #nextRecord(): Uint8Array | undefined {
    const prefix = this.#peekLength();
    if (prefix === undefined) return undefined;
    const start = this.#position + prefix.bytes;
    this.#position = start + prefix.length;
    return this.#bytes.subarray(start, this.#position);
  }

  /**
   * Returns the next record's length and the size of its length prefix, or undefined if the record
   * is incomplete.
   */
  #peekLength(): { readonly length: number; readonly bytes: number } | undefined {
    let length = 0;
    for (let bytes = 1; bytes <= 4; bytes += 1) {
      const byte = this.#bytes[this.#position + bytes - 1];
      if (byte === undefined) return undefined;
      length |= (byte & 0x7f) << (7 * (bytes - 1));
      if (byte >= 0x80) continue;
      if (length > limits.snapshotRecordBytes) return fail('snapshot record is too long');
      const isWhole = this.#position + bytes + length <= this.#bytes.length;
      return isWhole ? { length, bytes } : undefined;
    }
    return fail('snapshot record is too long');
  }

  #take({ record, unknown }: SnapshotRecord, bytes: Uint8Array): void {
    if (record === undefined) {
      return unknown === undefined ? fail('snapshot record is empty') : failTooNew('record');
    }
    if (record.kind === 'header') return this.#takeHeader(record.value);
    if (this.#header === undefined) return fail('snapshot does not begin with its header');
    if (this.#end !== undefined) return fail('snapshot has data after its end record');
    if (record.kind === 'end') {
      this.#end = record.value;
      return;
    }
    this.#records += 1;
    hashContent(this.#hash, record.kind, bytes);
    restoreContent(this.#state, record);
  }

  #takeHeader(header: SnapshotHeader): void {
    if (this.#header !== undefined) fail('snapshot has two headers');
    if (header.format > snapshotFormat) failTooNew(`snapshot format ${header.format}`);
    if (header.level > newestLevel) failTooNew(`level ${header.level}`);
    this.#header = header;
    this.#hash.add(hashedHeader(header));
  }
}

/** Adds a record of a snapshot to a state that is being built. */
export function restoreContent(state: State, record: Content): void {
  switch (record.kind) {
    case 'specRevision':
      restoreRevision(state, record.value);
      break;
    case 'row':
      restoreRow(state, record.value);
      break;
    case 'claim':
      state.takeClaim(record.value);
      break;
    case 'bucket':
      state.setBucket({ name: record.value.name, version: record.value.version });
      break;
    case 'timeline':
      state.timeline.add(record.value, state);
      break;
  }
}

/**
 * Restores a spec revision, sharing an identical task spec with earlier revisions as `apply`
 * does.
 */
function restoreRevision(state: State, record: SpecRevision): void {
  const row = revisionRow(record);
  const older = state.revisions.list(row.serviceId).slice(-2);
  const spec = shareTask(
    row.spec,
    older.map((revision) => revision.spec),
  );
  state.revisions.add({ ...row, spec });
}

function restoreRow(state: State, record: Row): void {
  const object = record.object ?? record.later?.object;
  if (object === undefined) {
    const unknown = record.unknown ?? record.later?.unknown;
    return unknown === undefined ? fail('snapshot row is empty') : failTooNew('row');
  }
  const described = tableOfKind(object.kind);
  const after = described.restore(object.value, record, state);
  if (after === undefined) return fail('snapshot lacks a spec revision');
  const { table } = described;
  const { rowVersion: revision, id: key } = after;
  state.commitRow(storeEvent({ revision, table, key, facets: [], before: undefined, after }));
  if ('revision' in after) state.revisions.retain(after.revision);
}

function revisionRow(record: SpecRevision): SpecRevisionRow {
  const { serviceId, version, spec, writtenAtMs } = record;
  if (spec === undefined) return fail('snapshot spec revision is empty');
  return { serviceId: asId<'service'>(serviceId), version, spec, writtenAtMs };
}

function fail(message: string): never {
  throw new ShoalError('corrupt', message);
}
