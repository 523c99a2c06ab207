import { crc32 } from 'node:zlib';

import { fileReferences } from '../../common/pure/docker/file-references.ts';
import { concatBytes } from '../../common/pure/text/bytes.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import type { Disk, DiskFile } from '../../common/ports/disk.ts';
import type { Log } from '../../common/ports/log.ts';
import { unlessCode } from '../../common/run/failures.ts';
import { replaceFile } from '../../common/run/replace-file.ts';
import type { Assignment, EndpointSet, TaskReport, Topology } from '../../proto/gen/dispatcher.ts';
import {
  decodeJournalRecord,
  encodeJournalRecord,
  newJournalMark,
  newJournalRecord,
  type ContainerLocation,
  type JournalMark,
  type JournalRecord,
  type PeerMemory,
} from '../../proto/gen/node.ts';
import { TaskState } from '../../proto/gen/objects.ts';

/** The worker state that persists across daemon restarts. */
export interface JournalContent {
  readonly assignments: ReadonlyMap<string, Assignment>;
  readonly statuses: ReadonlyMap<string, TaskReport>;
  readonly locations: ReadonlyMap<string, ContainerLocation>;
  readonly endpoints: ReadonlyMap<string, EndpointSet>;
  readonly topology: Topology | undefined;
  readonly mark: JournalMark;
  readonly peers: PeerMemory | undefined;
}

/** The journal is compacted when it exceeds twice its last compacted size by this many bytes. */
const rewriteSlackBytes = 1024 * 1024;

/**
 * Persists the worker's assignments, last task statuses and endpoints.
 *
 * The journal is an append-only log of records, each with a length and a checksum; a torn tail is
 * ignored. It is only a cache: containers are found again by label and the manager resends
 * everything in the next session. Losing the tail is harmless, so appends are not fsynced.
 */
export class Journal implements AsyncDisposable {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #log: Log;
  readonly #assignments = new Map<string, Assignment>();
  readonly #statuses = new Map<string, TaskReport>();
  readonly #locations = new Map<string, ContainerLocation>();
  readonly #endpoints = new Map<string, EndpointSet>();
  #topology: Topology | undefined;
  #isRewriteDue = false;
  #mark: JournalMark = newJournalMark();
  #peers: PeerMemory | undefined;
  #file: DiskFile | undefined;
  #bytes = 0;
  #rewriteAtBytes = rewriteSlackBytes;
  #pending: Uint8Array[] = [];
  #writing: Promise<void> | undefined;
  /** True after a failed write: the file may lack records and must be rewritten in full. */
  #isIncomplete = false;

  private constructor(disk: Disk, directory: string, log: Log) {
    this.#disk = disk;
    this.#directory = directory;
    this.#log = log;
  }

  /** Opens and loads the journal in `directory`, creating the directory if needed. */
  static async open(disk: Disk, directory: string, log: Log): Promise<Journal> {
    const journal = new Journal(disk, directory, log);
    await disk.makeDirectory(directory);
    await journal.#load();
    await journal.#rewriteIfRoom();
    return journal;
  }

  get content(): JournalContent {
    return {
      assignments: this.#assignments,
      statuses: this.#statuses,
      locations: this.#locations,
      endpoints: this.#endpoints,
      topology: this.#topology,
      mark: this.#mark,
      peers: this.#peers,
    };
  }

  /**
   * Applies `records` to the in-memory content immediately and writes them to disk in the
   * background.
   */
  append(records: readonly JournalRecord[]): void {
    for (const record of records.map(withoutCredentials)) {
      this.#take(record);
      this.#pending.push(frame(encodeJournalRecord(record)));
    }
    if (this.#pending.length > 0) this.#writing ??= this.#drain();
  }

  /** Waits until all appended records are written. */
  async flush(): Promise<void> {
    while (this.#writing !== undefined) await this.#writing;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.flush();
    await this.#file?.close();
    this.#file = undefined;
  }

  get #path(): string {
    return `${this.#directory}/journal`;
  }

  /**
   * Loads the journal file. Loading stops at the first corrupt record, as it does at a torn tail.
   */
  async #load(): Promise<void> {
    try {
      const stored = await unlessCode('notFound', this.#disk.readFile(this.#path));
      for (const record of readFrames(stored ?? new Uint8Array(0)))
        this.#take(withoutCredentials(decodeJournalRecord(record)));
    } catch (error) {
      if (!isShoalError(error, 'corrupt')) throw error;
      this.#log.at('warn', 'journal has a corrupt record; ignoring the rest', { error });
    }
  }

  #take(record: JournalRecord): void {
    const part = record.record;
    switch (part?.kind) {
      case 'assign':
        this.#assignments.set(part.value.taskId, part.value);
        break;
      case 'forget':
        this.#assignments.delete(part.value);
        this.#statuses.delete(part.value);
        this.#locations.delete(part.value);
        break;
      case 'status':
        if (this.#assignments.has(part.value.taskId))
          this.#statuses.set(part.value.taskId, part.value);
        break;
      case 'location':
        if (this.#assignments.has(part.value.taskId))
          this.#locations.set(part.value.taskId, part.value);
        break;
      case 'endpoints':
        this.#endpoints.set(part.value.serviceId, part.value);
        break;
      case 'forgetEndpoints':
        this.#endpoints.delete(part.value);
        break;
      case 'topology':
        // Only a rewrite is synced. After a power loss, an earlier stage would make the node send in clear.
        if (part.value.meshStage > (this.#topology?.meshStage ?? 0)) this.#isRewriteDue = true;
        this.#topology = part.value;
        break;
      case 'mark':
        this.#mark = part.value;
        break;
      case 'peers':
        this.#peers = part.value;
        break;
      case undefined:
        break;
    }
  }

  async #drain(): Promise<void> {
    while (this.#pending.length > 0) await this.#writePending();
    this.#writing = undefined;
  }

  /**
   * Writes the pending records. A disk failure only loses state on restart, so it is logged once
   * and the next append rewrites the whole file.
   */
  async #writePending(): Promise<void> {
    const bytes = concatBytes(this.#pending);
    this.#pending = [];
    try {
      if (
        this.#isIncomplete ||
        this.#isRewriteDue ||
        this.#bytes + bytes.length > this.#rewriteAtBytes
      ) {
        await this.#rewrite();
      } else {
        await this.#file?.write(this.#bytes, bytes);
        this.#bytes += bytes.length;
      }
    } catch (error) {
      if (!isShoalError(error)) throw error;
      if (!this.#isIncomplete) this.#log.at('error', 'journal write failed', { error });
      this.#isIncomplete = true;
    }
  }

  /**
   * Compacts the journal, unless the disk is full. A full disk must not stop the worker, so the old
   * file stays until space is free.
   */
  async #rewriteIfRoom(): Promise<void> {
    try {
      await this.#rewrite();
    } catch (error) {
      if (!isShoalError(error, 'limitExceeded')) throw error;
      this.#log.at('error', 'journal write failed', { error });
      this.#isIncomplete = true;
    }
  }

  /** Compacts the journal: replaces the file with one that holds only the current state. */
  async #rewrite(): Promise<void> {
    this.#isRewriteDue = false;
    const bytes = concatBytes(this.#records().map((record) => frame(encodeJournalRecord(record))));
    await replaceFile(this.#disk, { path: this.#path }, (fresh) => fresh.write(0, bytes));
    const file = await this.#disk.open(this.#path, 'write');
    await this.#file?.close();
    this.#file = file;
    this.#bytes = bytes.length;
    this.#rewriteAtBytes = bytes.length * 2 + rewriteSlackBytes;
    this.#isIncomplete = false;
  }

  #records(): JournalRecord[] {
    const topology = this.#topology;
    const peers = this.#peers;
    return [
      newJournalRecord({ record: { kind: 'mark', value: this.#mark } }),
      ...(topology ? [newJournalRecord({ record: { kind: 'topology', value: topology } })] : []),
      ...(peers ? [newJournalRecord({ record: { kind: 'peers', value: peers } })] : []),
      ...[...this.#assignments.values()].map((value) =>
        newJournalRecord({ record: { kind: 'assign', value } }),
      ),
      ...[...this.#statuses.values()].map((value) =>
        newJournalRecord({ record: { kind: 'status', value } }),
      ),
      ...[...this.#locations.values()].map((value) =>
        newJournalRecord({ record: { kind: 'location', value } }),
      ),
      ...[...this.#endpoints.values()].map((value) =>
        newJournalRecord({ record: { kind: 'endpoints', value } }),
      ),
    ];
  }
}

/** Frames a journal record as: length (u32 LE), CRC-32 (u32 LE), record bytes. */
function frame(record: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(8 + record.length);
  const view = new DataView(bytes.buffer);
  view.setUint32(0, record.length, true);
  view.setUint32(4, crc32(record), true);
  bytes.set(record, 8);
  return bytes;
}

/** Returns the encoded records up to the first truncated or corrupt frame. */
function readFrames(bytes: Uint8Array): Uint8Array[] {
  const records: Uint8Array[] = [];
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let offset = 0;
  while (offset + 8 <= bytes.length) {
    const length = view.getUint32(offset, true);
    const end = offset + 8 + length;
    if (end > bytes.length) break;
    const record = bytes.subarray(offset + 8, end);
    if (crc32(record) !== view.getUint32(offset + 4, true)) break;
    records.push(record);
    offset = end;
  }
  return records;
}

/** The isolated tasks that have not ended. */
export function isolatedTasks({ assignments, statuses }: JournalContent): readonly Assignment[] {
  const isOpen = (id: string): boolean =>
    (statuses.get(id)?.status?.state ?? 0) <= TaskState.running;
  return [...assignments.values()].filter(
    ({ spec, taskId }) => spec?.isIsolated === true && isOpen(taskId),
  );
}

/**
 * Strips the registry credentials from an assignment record before it is written to disk.
 *
 * An assignment that needs credentials, secrets or configs is marked `incomplete`, so that a task
 * adopted from the journal waits for them.
 */
function withoutCredentials(record: JournalRecord): JournalRecord {
  if (record.record?.kind !== 'assign') return record;
  const assignment = record.record.value;
  const container = assignment.spec?.container;
  if (assignment.spec === undefined || container === undefined) return record;
  if (container.registryAuth === '' && fileReferences(container).length === 0) return record;
  const spec = { ...assignment.spec, container: { ...container, registryAuth: '' } };
  const value = { ...assignment, spec, incomplete: true };
  return { ...record, record: { kind: 'assign', value } };
}
