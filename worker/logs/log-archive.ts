import type { Clock } from '../../common/ports/clock.ts';
import type { CleanUp, Reclaimer, TargetDisk } from '../../common/ports/disk-room.ts';
import type { Disk } from '../../common/ports/disk.ts';
import type { Log } from '../../common/ports/log.ts';
import { nothing, sumOf, type Amount } from '../../common/pure/host/disk-amount.ts';
import { lossKeptMs } from '../../common/pure/logs/log-retention.ts';
import { humanBytes } from '../../common/pure/text/byte-size.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { errorOf, unlessCode } from '../../common/run/failures.ts';
import { replaceFile } from '../../common/run/replace-file.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { newKeptLog, newLogSegment, type KeptLog, type LogSegment } from '../../proto/gen/logs.ts';
import { headerBytesMax, joinLogs, parseSegment, segmentFile } from './segment.ts';
import type { PurgedStack } from '../../proto/gen/dispatcher.ts';

const blockBytes = 4096;
const dayMs = 86_400_000;
const retryMs = 60_000;

export interface LogArchiveParts {
  readonly disk: Disk;
  /** The worker's directory. */
  readonly directory: string;
  /** See `Topology.logPurges`. */
  readonly purges: () => readonly PurgedStack[] | undefined;
  readonly clock: Clock;
  readonly log: Log;
}

export interface StoredSegment extends LogSegment {
  readonly name: string;
  readonly log: KeptLog;
  /** On the disk. */
  readonly bytes: number;
}

/**
 * The files of this node's kept logs, with an index in memory. They go when they expire, exceed their service's bound, are purged,
 * or the disk needs room. For each service, one segment without lines then records the time that is missing.
 */
export class LogArchive implements Reclaimer {
  readonly kind = 'logs';
  readonly #parts: LogArchiveParts;
  readonly #directory: string;
  readonly #segments = new Map<string, StoredSegment>();
  /** Derived from `#segments` on demand. */
  #byTask: ReadonlyMap<string, readonly StoredSegment[]> | undefined;
  readonly #changed = new Wakeup();
  #purges: { readonly list?: unknown; readonly revisions?: ReadonlyMap<string, number> } = {};
  #isLoaded = false;
  #turn: Promise<unknown> = Promise.resolve();

  constructor(parts: LogArchiveParts) {
    this.#parts = parts;
    this.#directory = `${parts.directory}/logs`;
  }

  /** The segments that may be read, in no order: all, or those of one task. */
  async segments(taskId?: string): Promise<readonly StoredSegment[]> {
    if (!this.#isLoaded) await this.#inTurn(() => Promise.resolve());
    const all = this.#segments.values();
    const chosen =
      taskId === undefined
        ? all
        : (this.#byTask ??= Map.groupBy(all, ({ log }) => log.taskId)).get(taskId);
    return [...(chosen ?? [])].filter(({ log }) => !this.isPurged(log));
  }

  isPurged({ stack, specVersion }: KeptLog): boolean {
    const list = this.#parts.purges();
    if (list !== this.#purges.list)
      this.#purges = { list, revisions: new Map(list?.map((one) => [one.stack, one.revision])) };
    return specVersion <= (this.#purges.revisions?.get(stack) ?? -1);
  }

  /** The compressed text of a segment. @throws ShoalError `notFound` if it has just been deleted */
  async read({ name }: StoredSegment): Promise<Uint8Array> {
    return parseSegment(await this.#parts.disk.readFile(`${this.#directory}/${name}`)).compressed;
  }

  /** Stores a segment, and deletes the service's oldest ones beyond `maxBytes`. A segment of the same name is replaced. */
  add(name: string, segment: LogSegment, compressed: Uint8Array, maxBytes: number): Promise<void> {
    return this.#inTurn(async () => {
      await this.#write(name, segment, compressed);
      const own = this.#oldestFirst(({ log }) => lossName(log) === lossName(segment.log));
      let bytes = sumOf(own).bytes;
      for (const one of own) {
        if (bytes <= maxBytes) break;
        await this.#evict(one, `a node keeps ${humanBytes(maxBytes)} of them`);
        bytes -= one.bytes;
      }
      this.#changed.notify();
    });
  }

  /** Deletes what an interrupted copy of a container's log has left. */
  discard(containerId: string): Promise<void> {
    return this.#inTurn(async () => {
      for (const one of this.#oldestFirst(({ name }) => name.startsWith(`${containerId}.`)))
        await this.#remove(one);
    });
  }

  purgesChanged(): void {
    if (this.#segments.size > 0) this.#changed.notify();
  }

  /** Deletes what is purged or has expired. It sleeps until either happens, or `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#parts;
    while (!signal.aborted) {
      const error = await errorOf(this.#inTurn(() => this.#sweep()));
      if (error) log.at('warn', 'cannot delete old logs; retrying later', { error });
      const dueMs = this.#segments
        .values()
        .reduce((first, one) => Math.min(first, one.expiresAtMs - clock.wallMs()), dayMs);
      const durationMs = error ? retryMs : Math.max(0, dueMs);
      if (!error && this.#segments.size === 0) await this.#changed.wait(signal);
      else await this.#changed.waitUpTo({ clock, durationMs, signal });
    }
  }

  async measure(disk: TargetDisk): Promise<Amount> {
    const all = (await this.segments()).filter((one) => !isServiceLoss(one));
    if (all.length === 0 || !(await disk.holds(this.#directory))) return nothing;
    return { bytes: sumOf(all).bytes, inodes: all.length };
  }

  async free(cleanUp: CleanUp, signal: AbortSignal): Promise<void> {
    if ((await this.measure(cleanUp)).bytes === 0) return;
    await this.#inTurn(async () => {
      for (const one of this.#oldestFirst(() => true)) {
        if (signal.aborted || !(await cleanUp.missing())) return;
        await this.#evict(one, 'the disk was full');
      }
    });
  }

  /** Changes run one at a time, after the index has been loaded. */
  #inTurn(work: () => Promise<void>): Promise<void> {
    const result = this.#turn.then(() => (this.#isLoaded ? undefined : this.#load())).then(work);
    this.#turn = result.catch(() => undefined);
    return result;
  }

  async #load(): Promise<void> {
    const { disk, log } = this.#parts;
    const entries = (await unlessCode('notFound', disk.list(this.#directory))) ?? [];
    for (const { name, bytes } of entries.filter(({ kind }) => kind === 'file')) {
      const path = `${this.#directory}/${name}`;
      await using file = await disk.open(path, 'read');
      try {
        const { segment } = parseSegment(await file.read(0, headerBytesMax));
        if (!name.endsWith('.new')) this.#index(name, segment, bytes);
      } catch (error) {
        if (!isShoalError(error)) throw error;
        log.at('warn', 'deleting a kept log that cannot be read', { path, error });
      }
      if (!this.#segments.has(name)) await disk.remove(path);
    }
    this.#isLoaded = true;
  }

  async #sweep(): Promise<void> {
    const nowMs = this.#parts.clock.wallMs();
    for (const one of this.#segments.values())
      if (this.isPurged(one.log) || (isServiceLoss(one) && one.expiresAtMs <= nowMs))
        await this.#remove(one);
    for (const one of this.#oldestFirst(({ expiresAtMs }) => expiresAtMs <= nowMs))
      await this.#evict(one, 'they have expired');
  }

  #oldestFirst(selects: (one: StoredSegment) => boolean): readonly StoredSegment[] {
    return [...this.#segments.values()]
      .filter((one) => !isServiceLoss(one) && selects(one))
      .toSorted((one, other) => one.log.lastMs - other.log.lastMs);
  }

  /** The deletion comes first, because it makes room for its record. */
  async #evict(one: StoredSegment, loss: string): Promise<void> {
    await this.#remove(one);
    if (this.isPurged(one.log) || (one.rows === 0 && one.log.loss === '')) return;
    const name = lossName(one.log);
    const stored = this.#segments.get(name)?.log;
    const known = stored && !this.isPurged(stored) ? stored : one.log;
    const log = { ...joinLogs(known, one.log), taskId: '', loss };
    const expiresAtMs = Math.floor(this.#parts.clock.wallMs()) + lossKeptMs;
    await errorOf(this.#write(name, newLogSegment({ log, expiresAtMs }), new Uint8Array(0)));
  }

  async #write(name: string, segment: LogSegment, compressed: Uint8Array): Promise<void> {
    const { disk } = this.#parts;
    const bytes = segmentFile(segment, compressed);
    // A loss is reported until the daemon stops, even if the disk has no room for its record.
    if (segment.log?.loss) this.#index(name, segment, bytes.length);
    await disk.makeDirectory(this.#directory);
    if (this.#segments.size <= 1) await disk.syncDirectory(this.#parts.directory);
    // A clean-up rewrites a service's record for each segment, and must not wait for a sync each time.
    const isDurable = segment.log?.taskId !== '';
    await replaceFile(disk, { path: `${this.#directory}/${name}`, isDurable }, (file) =>
      file.write(0, bytes),
    );
    this.#index(name, segment, bytes.length);
  }

  #index(name: string, segment: LogSegment, length: number): void {
    const bytes = blockBytes * Math.ceil(length / blockBytes);
    this.#segments.set(name, { ...segment, log: segment.log ?? newKeptLog(), name, bytes });
    this.#byTask = undefined;
  }

  async #remove({ name }: StoredSegment): Promise<void> {
    await this.#parts.disk.remove(`${this.#directory}/${name}`);
    this.#segments.delete(name);
    this.#byTask = undefined;
  }
}

/** A service keeps its bound and its record when it is created again. */
function lossName(log: KeptLog | undefined): string {
  return `${log?.serviceName}.gone`;
}

function isServiceLoss({ log }: StoredSegment): boolean {
  return log.taskId === '';
}
