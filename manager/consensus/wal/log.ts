import type { ShoalError } from '../../../common/pure/errors.ts';
import { invariant } from '../../../common/pure/invariant.ts';
import type { Disk, DiskFile } from '../../../common/ports/disk.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import type { Entry } from '../../raft/entry.ts';
import type { HardState } from '../../raft/snapshot.ts';
import type { LogCipher, NonceSource } from './cipher.ts';
import { storageFailed } from './failure.ts';
import { encodeRecords, groupBytes, sealGroup } from './group.ts';
import { LogState } from './log-state.ts';
import { type LogPlace, type ReadLog, readLog, type SegmentFile } from './reader.ts';
import { type LogIdentity, type LogRecord, recordBytes, type SnapshotMark } from './record.ts';
import { encodeSegmentHeader, segmentHeaderBytes, segmentName } from './segment.ts';
import { SpareSegment } from './spare.ts';

export interface WalOptions extends LogPlace {
  /** The initial voters, recorded at the start of each segment. */
  readonly voters: readonly number[];
  /**
   * Size of a new segment file. It must be a multiple of the sector size and hold several groups.
   */
  readonly segmentBytes: number;
  /** Payload size at which a group commit stops taking further appends. */
  readonly groupBytes: number;
}

export interface LogPorts {
  readonly disk: Disk;
  readonly cipher: LogCipher;
  /** The single nonce source for everything encrypted while the log is open. */
  readonly nonces: NonceSource;
}

interface Append {
  readonly records: readonly LogRecord[];
  readonly bytes: number;
  resolve(): void;
  reject(error: ShoalError): void;
}

interface OpenSegment {
  readonly segment: SegmentFile;
  readonly file: DiskFile;
  readonly bytes: number;
  /** Offset at which the next group of frames is written. */
  end: number;
}

/** Microtask rounds for which a group commit waits for more appends. This adds no timer delay. */
const gatherTicks = 6;

/**
 * Fraction of a segment reserved on a full disk for the log's own records: key epochs, votes and
 * snapshot marks.
 */
const reservedPart = 1 / 16;

/** Upper bound on the size of a segment's header plus the records repeated at its start. */
const carriedBytes = 2048;

/**
 * The write-ahead log. Once `append` resolves, its records survive any crash.
 *
 * It uses group commit: one write and one sync per group, and appends made during a sync form the
 * next group. Any storage error is permanent: pending and later calls fail with `storageFailed`,
 * and the failed group may or may not be on disk. A failed write is never retried (Rebello et al.,
 * "Can Applications Recover from fsync Failures?", ATC'20).
 */
export class WriteAheadLog implements AsyncDisposable {
  readonly #options: WalOptions;
  readonly #ports: LogPorts;
  readonly #group = new TaskGroup();
  readonly #spare: SpareSegment;
  /** The log's state including appends that are not yet durable. */
  readonly #accepted: LogState;
  /** The log's state including only durable appends. */
  readonly #written: LogState;
  readonly #segments: SegmentFile[];
  #queue: Append[] = [];
  #queuedBytes = 0;
  #isFlushing = false;
  #open: OpenSegment | undefined;
  #crc: number;
  #failure: ShoalError | undefined;
  #isClosed = false;
  #onWriting: ((isWriting: boolean) => void) | undefined;

  private constructor(options: WalOptions, ports: LogPorts, read: ReadLog | undefined) {
    this.#options = options;
    this.#ports = ports;
    this.#accepted = read?.state ?? new LogState(1);
    this.#written = this.#accepted.copy();
    this.#segments = [...(read?.segments ?? [])];
    this.#crc = read?.crc ?? 0;
    this.#spare = new SpareSegment({
      disk: ports.disk,
      directory: options.directory,
      bytes: options.segmentBytes,
      group: this.#group,
    });
  }

  /**
   * Opens or creates the log in `options.directory`, which must exist, and appends a new key epoch
   * record. `takeEntries` then returns the entries after the latest snapshot.
   *
   * @throws `corrupt`, `dataRootTooNew`, or disk errors.
   */
  static async open(options: WalOptions, ports: LogPorts): Promise<WriteAheadLog> {
    invariant(
      options.segmentBytes % segmentHeaderBytes === 0,
      'a segment consists of whole sectors',
    );
    invariant(options.segmentBytes >= 2 * options.groupBytes, 'a segment holds several groups');
    const read = await readLog(options, ports);
    const log = new WriteAheadLog(options, ports, read);
    await log.#begin(read);
    return log;
  }

  /** The most recently appended term, vote and commit index, durable or not. */
  get hardState(): HardState {
    return this.#accepted.hardState;
  }

  get mark(): SnapshotMark | undefined {
    return this.#accepted.mark;
  }

  /** The hard state and last index that are guaranteed to survive a power cut. */
  get durable(): Pick<LogState, 'hardState' | 'lastIndex'> {
    return this.#written;
  }

  /** The latest durable snapshot mark. Log entries that it covers may be deleted. */
  get durableMark(): SnapshotMark | undefined {
    return this.#written.mark;
  }

  /** The snapshot marks whose files must be kept: the durable one, and any appended since. */
  get marks(): readonly SnapshotMark[] {
    return [this.durableMark, this.mark].filter((mark) => mark !== undefined);
  }

  /** The initial voters of the Raft group, from when its log was created. */
  get voters(): readonly number[] {
    return this.#accepted.identity?.voters ?? this.#options.voters;
  }

  /** Index of the last entry appended, durable or not. */
  get lastIndex(): number {
    return this.#accepted.lastIndex;
  }

  get lastTerm(): number {
    return this.#accepted.lastTerm;
  }

  /** File names of the log's segments, oldest first. */
  get segmentNames(): readonly string[] {
    return this.#segments.map((segment) => segment.name);
  }

  /** The entries after the latest snapshot; empty once `takeEntries` has been called. */
  get heldEntries(): readonly Entry[] {
    return this.#accepted.entries;
  }

  /** Sets the callback for the beginning and the end of each group's write. */
  onWriting(callback: (isWriting: boolean) => void): void {
    this.#onWriting = callback;
  }

  /** Returns the entries after the latest snapshot and releases them. Later calls return none. */
  takeEntries(): readonly Entry[] {
    return this.#accepted.takeEntries();
  }

  /**
   * False if the disk is full and `bytes` more might not fit in the current segment, so new
   * proposals must be refused. A sixteenth of the segment stays reserved for the log's own records.
   * Each false result retries allocating the next segment.
   */
  hasRoomFor(bytes: number): boolean {
    if (!this.#spare.isDiskFull) return true;
    const left = (this.#open?.bytes ?? 0) - (this.#open?.end ?? 0) - this.#queuedBytes;
    const reserved = this.#options.segmentBytes * reservedPart;
    if (left >= 2 * bytes + carriedBytes + reserved) return true;
    this.#spare.prepare();
    return false;
  }

  /**
   * Appends `records` atomically and in order. An entry with an existing index replaces that entry
   * and all later ones.
   *
   * Resolves when the records are durable. The log takes ownership of their buffers.
   * @throws `storageFailed`; the records may or may not be on disk.
   */
  append(records: readonly LogRecord[]): Promise<void> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    invariant(!this.#isClosed, 'a closed log takes nothing');
    const bytes = records.reduce((sum, record) => sum + recordBytes(record), 0);
    invariant(bytes + carriedBytes <= this.#options.segmentBytes, 'an append fits into a segment');
    for (const record of records) {
      const complaint = this.#accepted.apply(record);
      invariant(complaint === undefined, complaint ?? '');
    }
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#queue.push({ records, bytes, resolve, reject });
    this.#queuedBytes += bytes;
    this.#startFlush();
    return promise;
  }

  /**
   * Deletes the segments that hold only entries up to `index`, which a durable snapshot must cover.
   * @throws on a disk error, after which the log is unusable.
   */
  async compact(index: number): Promise<void> {
    invariant(index <= (this.#written.mark?.index ?? 0), 'only what a durable mark covers may go');
    try {
      while ((this.#segments[1]?.firstIndex ?? Number.POSITIVE_INFINITY) <= index + 1) {
        const oldest = this.#segments.shift();
        await this.#ports.disk.remove(`${this.#options.directory}/${oldest?.name ?? ''}`);
        await this.#ports.disk.syncDirectory(this.#options.directory);
      }
    } catch (error) {
      throw this.#poison(error);
    }
  }

  /** Waits until all appends are durable or have failed, then closes the files. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#group.settle();
    await this.#spare.close();
    await this.#open?.file.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #begin(read: ReadLog | undefined): Promise<void> {
    const last = this.#segments.at(-1);
    if (read !== undefined && last !== undefined) {
      const path = `${this.#options.directory}/${last.name}`;
      const file = await this.#ports.disk.open(path, 'write');
      // A killed process may have left unsynced directory entries. The file data is synced by now.
      await this.#ports.disk.syncDirectory(this.#options.directory);
      this.#open = { segment: last, file, bytes: read.endBytes, end: read.end };
    }
    this.#spare.prepare();
    const epoch = { firstNonce: this.#ports.nonces.first, keyId: this.#ports.cipher.keyId };
    const isBare = this.#open?.end === segmentHeaderBytes;
    await this.append([...(isBare ? this.#carried() : []), { kind: 'keyEpoch', epoch }]);
  }

  /** The records repeated at the start of each segment, so that older segments can be deleted. */
  #carried(): LogRecord[] {
    const { clusterId, memberId, voters } = this.#options;
    const identity: LogIdentity = this.#written.identity ?? { clusterId, memberId, voters };
    const mark = this.#written.mark;
    return [
      { kind: 'identity', identity },
      ...(mark === undefined ? [] : [{ kind: 'snapshotMark' as const, mark }]),
      { kind: 'hardState', state: this.#written.hardState },
    ];
  }

  #startFlush(): void {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    this.#group.spawn('write the log', async () => {
      await this.#flush();
    });
  }

  async #flush(): Promise<void> {
    await gather();
    while (this.#queue.length > 0 && this.#failure === undefined) {
      const appends = this.#takeGroup();
      this.#onWriting?.(true);
      try {
        await this.#writeGroup(joinRecords(appends));
      } catch (error) {
        const failure = this.#poison(error);
        for (const append of appends) append.reject(failure);
        break;
      }
      this.#onWriting?.(false);
      this.#settle(appends);
      await gather();
    }
    this.#isFlushing = false;
  }

  #takeGroup(): Append[] {
    let count = 0;
    for (let bytes = 0; count < this.#queue.length; count += 1) {
      bytes += this.#queue[count]?.bytes ?? 0;
      if (count > 0 && bytes > this.#options.groupBytes) break;
    }
    return this.#queue.splice(0, count);
  }

  #settle(appends: readonly Append[]): void {
    for (const append of appends) {
      for (const record of append.records) this.#written.apply(record);
      this.#queuedBytes -= append.bytes;
      append.resolve();
    }
  }

  async #writeGroup(records: readonly LogRecord[]): Promise<void> {
    let frames = encodeRecords(records);
    let target = this.#open;
    const fits = target !== undefined && target.end + groupBytes(frames) <= target.bytes;
    if (target === undefined || !fits) {
      target = await this.#roll();
      frames = [...encodeRecords(this.#carried()), ...frames];
    }
    const place = { segment: target.segment.sequence, offset: target.end, previousCrc: this.#crc };
    const sealed = sealGroup(frames, place, this.#ports);
    await target.file.writeDurably(target.end, sealed.bytes);
    target.end += sealed.bytes.length;
    this.#crc = sealed.crc;
    // List a new segment only once it holds a group. Until then the previous one must be kept.
    if (this.#segments.at(-1) !== target.segment) this.#segments.push(target.segment);
  }

  /** Starts the next segment: syncs its header, then renames it and syncs the directory. */
  async #roll(): Promise<OpenSegment> {
    const { disk, nonces, cipher } = this.#ports;
    const { directory, clusterId, memberId, segmentBytes } = this.#options;
    const sequence = (this.#open?.segment.sequence ?? 0) + 1;
    const firstIndex = this.#written.lastIndex + 1;
    const file = await this.#spare.take();
    const header = encodeSegmentHeader({
      sequence,
      firstIndex,
      memberId,
      clusterId,
      segmentBytes,
      epoch: nonces.epoch,
      previousCrc: this.#crc,
      keyId: cipher.keyId,
    });
    await file.write(0, header);
    await file.sync();
    const name = segmentName(sequence, firstIndex);
    await disk.rename(this.#spare.path, `${directory}/${name}`);
    await disk.syncDirectory(directory);
    await this.#open?.file.close();
    this.#open = {
      segment: { name, sequence, firstIndex },
      file,
      bytes: segmentBytes,
      end: segmentHeaderBytes,
    };
    this.#spare.prepare();
    return this.#open;
  }

  /** Records the first storage error as permanent and rejects all pending appends. */
  #poison(cause: unknown): ShoalError {
    this.#failure ??= storageFailed(cause);
    const waiting = this.#queue;
    this.#queue = [];
    for (const append of waiting) append.reject(this.#failure);
    return this.#failure;
  }
}

/**
 * Yields a few microtasks, so that callers that append again right away join the same group commit.
 */
async function gather(): Promise<void> {
  for (let tick = 0; tick < gatherTicks; tick += 1) await Promise.resolve();
}

/** Merges consecutive runs of entries from several appends, so that they share one frame. */
function joinRecords(appends: readonly Append[]): LogRecord[] {
  const joined: LogRecord[] = [];
  let open: Entry[] | undefined;
  for (const record of appends.flatMap((append) => append.records)) {
    if (record.kind !== 'entries') {
      joined.push(record);
      open = undefined;
    } else if (open !== undefined && open.at(-1)?.index === (record.entries[0]?.index ?? 0) - 1) {
      for (const entry of record.entries) open.push(entry);
    } else {
      open = [...record.entries];
      joined.push({ kind: 'entries', entries: open });
    }
  }
  return joined;
}
