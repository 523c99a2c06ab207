import { hash } from 'node:crypto';

import type { Clock } from '../../../common/ports/clock.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import type { BackupPorts, Repository } from '../port.ts';
import { openOrCreate } from '../snapshots.ts';
import type { PostgresServer, ServerFacts } from './server.ts';
import { isBaseOf, neededBases, runsOf, spansIn, tagsOf, type Span } from './spans.ts';
import { hex, lastPageIn, pageBytes, startOf } from './wal-pages.ts';

/** A span's pieces stay on the node's disk until it is full or this old. */
const spanLimit = { bytes: 2 ** 27, ageMs: 3_600_000 };
/** A piece is in memory while it is read. */
const pieceBytesMax = 2 ** 24;
/** The directory in a span's snapshot. A piece's name is its position. */
export const piecesName = 'log';

export interface ArchiveParts extends Pick<BackupPorts, 'scratch' | 'logFiles'> {
  readonly clock: Clock;
}

export type LogSource = Pick<PostgresServer, 'read'>;

interface OpenSpan {
  readonly id: string;
  readonly previous: string;
  readonly from: number;
  readonly openedMs: number;
  readonly spool: Awaited<ReturnType<BackupPorts['scratch']>>;
  snapshotId: string;
}

/** Appends one server's log to its repository. After any failure of the storage, the caller opens it again. */
export class LogArchive implements AsyncDisposable {
  readonly #parts: ArchiveParts;
  readonly #repository: Repository;
  /** The end of what is stored, unless the next round must begin a chain. */
  #end: Span | undefined;
  #open: OpenSpan | undefined;

  private constructor(parts: ArchiveParts, repository: Repository, end: Span | undefined) {
    this.#parts = parts;
    this.#repository = repository;
    this.#end = end;
  }

  /** The repository says where to continue. */
  static async open(
    parts: ArchiveParts,
    repository: Repository,
    signal: AbortSignal,
  ): Promise<LogArchive> {
    const runs = runsOf(spansIn(await openOrCreate(repository, signal)));
    return new LogArchive(parts, repository, runs.at(-1)?.at(-1));
  }

  get end(): Span | undefined {
    return this.#end;
  }

  /** Ships the flushed log, as far as one span holds it. Begins a new chain unless the server continues the stored one. */
  async ship(server: LogSource, facts: ServerFacts, signal: AbortSignal): Promise<Span> {
    const flushed = facts.flushed ?? 0;
    // A chain whose first upload has failed has no end, and its pieces must not stay either.
    if (!this.#end || !(await continues(this.#end, server, facts, signal))) await this.endChain();
    const before = this.#end;
    if (before?.to === flushed) return (this.#end = { ...before, untilMs: facts.nowMs });
    const from = startOf(before?.to ?? flushed - 1, pageBytes);
    const open = await this.#spanFrom(from, facts, signal);
    const to = Math.min(flushed, open.from + spanLimit.bytes);
    const tail = await this.#spool(open, { server, facts, from, to }, signal);
    const span = {
      ...facts,
      ...open,
      ...(tail ?? { tail: before?.tail ?? from, tailHash: before?.tailHash ?? '' }),
      chain: before?.chain ?? open.id,
      to,
      untilMs: to === flushed ? facts.nowMs : (before?.untilMs ?? 0),
    };
    const source = {
      directory: `${open.spool.path}/${piecesName}`,
      tag: tagsOf(span).join(),
      parentId: open.snapshotId,
      progress: () => undefined,
    };
    const { id, gaps } = await this.#repository.saveTree(source, signal);
    if (gaps !== '')
      throw new ShoalError('storageFailed', `restic could not read the log: ${gaps}`);
    open.snapshotId = id;
    return (this.#end = span);
  }

  /** Removes the snapshots that a later one repeats, and the spans that no needed base is followed by. A hole ends the chain. */
  async tidy(
    snapshots: readonly BackupSnapshot[],
    windowStartMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const all = (await this.#repository.snapshots(signal)) ?? [];
    const spans = spansIn(all);
    const bases = neededBases(snapshots, windowStartMs).flatMap(({ base }) => base ?? []);
    const kept = spans.filter(({ chain, to, untilMs }) => {
      const own = bases.filter((base) => base.chain === chain);
      // A new chain has no base yet.
      return own.length === 0 ? untilMs > windowStartMs : own.some((base) => base.position <= to);
    });
    const keptIds = new Set(kept.map(({ snapshotId }) => snapshotId));
    const spare = all.filter((one) => !keptIds.has(one.id) && spansIn([one]).length > 0);
    const run = runsOf(kept).find((one) => one.at(-1)?.id === this.#end?.id);
    const newest = snapshots.findLast(({ base }) => base?.chain === this.#end?.chain);
    if (run?.at(-1)?.to !== this.#end?.to || (run && newest && !isBaseOf(run, newest)))
      await this.endChain();
    if (spare.length === 0) return;
    await this.#closeSpan();
    await this.#repository.remove(
      spare.map(({ id }) => id),
      signal,
    );
    await this.#repository.prune(signal);
  }

  async endChain(): Promise<void> {
    this.#end = undefined;
    await this.#closeSpan();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#closeSpan();
  }

  async #spanFrom(from: number, facts: ServerFacts, signal: AbortSignal): Promise<OpenSpan> {
    const openedMs = this.#parts.clock.nowMs();
    const open = this.#open;
    const hasRoom = open && from < open.from + spanLimit.bytes;
    if (hasRoom && openedMs - open.openedMs < spanLimit.ageMs) return open;
    await this.#closeSpan();
    const spool = await this.#parts.scratch(0, signal);
    // The spool's name is random.
    const id = hash('sha256', `${spool.path} ${facts.nowMs}`, 'hex').slice(0, 16);
    const previous = this.#end?.id ?? '';
    return (this.#open = { id, previous, from, openedMs, spool, snapshotId: '' });
  }

  /** Copies a range into pieces. Returns its last page that is not blank. */
  async #spool(
    { spool }: OpenSpan,
    range: { server: LogSource; facts: ServerFacts; from: number; to: number },
    signal: AbortSignal,
  ): Promise<Pick<Span, 'tail' | 'tailHash'> | undefined> {
    const { server, facts } = range;
    const pieceBytes = Math.min(facts.segmentBytes, pieceBytesMax);
    let tail;
    for (let from = range.from; from < range.to; from = startOf(from, pieceBytes) + pieceBytes) {
      const to = Math.min(range.to, startOf(from, pieceBytes) + pieceBytes);
      const bytes = await server.read(facts, from, to, signal);
      const last = bytes.length === to - from ? lastPageIn(bytes, from) : undefined;
      if (last === undefined) {
        await this.endChain();
        throw new ShoalError('conflict', 'the server has removed a part that was not shipped');
      }
      if (last >= 0)
        tail = { tail: from + last, tailHash: hashOf(bytes.subarray(last, last + pageBytes)) };
      await this.#parts.logFiles.write(`${spool.path}/${piecesName}/${hex(from, 16)}`, bytes);
    }
    return tail;
  }

  async #closeSpan(): Promise<void> {
    await this.#open?.spool[Symbol.asyncDispose]();
    this.#open = undefined;
  }
}

/** An older copy of the data continues with the same identifier and timeline, so only the bytes tell the histories apart. */
async function continues(
  end: Span,
  server: LogSource,
  facts: ServerFacts,
  signal: AbortSignal,
): Promise<boolean> {
  const isSame = end.systemId === facts.systemId && end.timeline === facts.timeline;
  if (!isSame || (facts.flushed ?? 0) < end.to) return false;
  if (end.tailHash === '') return true;
  const page = await server.read(facts, end.tail, Math.min(end.to, end.tail + pageBytes), signal);
  return hashOf(page) === end.tailHash;
}

function hashOf(bytes: Uint8Array): string {
  return hash('sha256', bytes, 'hex').slice(0, 32);
}
