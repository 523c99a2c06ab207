import { isShoalError } from '../../../common/pure/errors.ts';
import type { Repository } from '../port.ts';
import { piecesName } from './archive.ts';
import type { LogFiles } from './port.ts';
import type { Run, StoredSpan } from './spans.ts';
import { brokenLog, type LogPath } from './stored-log.ts';
import { CommitScanner, segmentName, startOf, type Commit } from './wal-pages.ts';

/** Each start of restic takes about a second, which these many downloads share. */
const downloadsMax = 3;
/** The daemon's other work waits while so many bytes are scanned. */
const scanBytes = 2 ** 20;

export interface Commits {
  /** The last commit before `later`, which is the first after the moment. */
  readonly last: Commit | undefined;
  readonly later: Commit | undefined;
}

/** Builds the segments of a path's log in a directory, as PostgreSQL's recovery reads them. */
export class Segments {
  readonly #files: LogFiles;
  readonly #repository: Repository;
  readonly #directory: string;
  readonly #fetched = new Set<number>();
  #path: LogPath;

  constructor(files: LogFiles, repository: Repository, path: LogPath, directory: string) {
    this.#files = files;
    this.#repository = repository;
    this.#path = path;
    this.#directory = directory;
  }

  /** The position up to which the segments have the log. */
  get end(): number {
    return this.#path.spans.at(-1)?.to ?? 0;
  }

  /** Downloads the spans from this index on. @throws ShoalError with the way to the last good commit */
  async fetch(first: number, signal: AbortSignal): Promise<void> {
    const waiting = this.#path.spans.entries().drop(first);
    const damaged: number[] = [];
    const work = async (): Promise<void> => {
      for (let next = waiting.next(); !next.done && damaged.length === 0; next = waiting.next()) {
        const [index, span] = next.value;
        // The next span repeats its first page, and decides which history that belongs to.
        const end = this.#path.spans[index + 1]?.from ?? span.to;
        if (this.#fetched.has(index) || (await this.#fetchOne(span, end, signal)))
          this.#fetched.add(index);
        else damaged.push(index);
      }
    };
    const workers = Array.from({ length: downloadsMax }, work);
    await Promise.allSettled(workers);
    await Promise.all(workers);
    if (damaged.length > 0) await this.#endBeforeDamage(Math.min(...damaged), signal);
  }

  /** Reads backwards, span by span, until it finds a commit up to that time. */
  async commitsAround(atMs: number, signal: AbortSignal): Promise<Commits> {
    let found: Commits = { last: undefined, later: undefined };
    for (const [index, span] of [...this.#path.spans.entries()].toReversed()) {
      await this.fetch(index, signal);
      const { last, later = found.later } = await this.#scan(span, atMs, signal);
      found = { last, later };
      if (found.last !== undefined) break;
    }
    return found;
  }

  /** Reads the span, and the rest of its last record. */
  async #scan(first: StoredSpan, atMs: number, signal: AbortSignal): Promise<Commits> {
    const { end } = this;
    const scanner = new CommitScanner();
    let last: Commit | undefined;
    for (let from = first.from; from < end; from = startOf(from, scanBytes) + scanBytes) {
      if (from >= first.to && !scanner.isWithinRecord) break;
      signal.throwIfAborted();
      const length = Math.min(end, startOf(from, scanBytes) + scanBytes) - from;
      const file = `${this.#directory}/${segmentName(first, from)}`;
      const bytes = await this.#files.read(file, from % first.segmentBytes, length);
      for (const commit of scanner.scan(bytes, from)) {
        if (commit.timeMs > atMs) return { last, later: commit };
        last = commit;
      }
    }
    return { last, later: undefined };
  }

  /** Ends the path with an earlier snapshot of the damaged span. @throws ShoalError unless that reaches the path's moment */
  async #endBeforeDamage(index: number, signal: AbortSignal): Promise<void> {
    const { base, spans, atMs } = this.#path;
    const usable = spans[index]?.earlier?.filter(({ to }) => to >= (base.base?.position ?? 0));
    const intact = await this.#fetchLastIntact(usable ?? [], signal);
    if (intact === undefined) throw brokenLog(this.#path, index, 'damaged');
    this.#path = { ...this.#path, spans: [...spans.slice(0, index), intact] };
    const reaches = index === spans.length - 1 && atMs > 0 && intact.untilMs >= atMs;
    if (!reaches) throw brokenLog(this.#path, index + 1, 'damaged');
    this.#fetched.add(index);
  }

  /** Bisects, because a snapshot needs the pieces of those before it. */
  async #fetchLastIntact(all: Run, signal: AbortSignal): Promise<StoredSpan | undefined> {
    const middle = Math.floor(all.length / 2);
    const span = all[middle];
    if (span === undefined) return undefined;
    return (await this.#fetchOne(span, span.to, signal))
      ? ((await this.#fetchLastIntact(all.slice(middle + 1), signal)) ?? span)
      : await this.#fetchLastIntact(all.slice(0, middle), signal);
  }

  /** Returns false if the snapshot is damaged. */
  async #fetchOne(span: StoredSpan, end: number, signal: AbortSignal): Promise<boolean> {
    const target = `${this.#directory}/span-${span.snapshotId}`;
    await using _ = { [Symbol.asyncDispose]: () => this.#files.remove(target) };
    try {
      await this.#repository.restore(span.snapshotId, target, signal);
    } catch (error) {
      if (isShoalError(error, 'corrupt') || isShoalError(error, 'notFound')) return false;
      throw error;
    }
    return await this.#join(span, `${target}/${piecesName}`, end);
  }

  /** Returns false unless the pieces reach `end` without a hole. */
  async #join(span: StoredSpan, pieces: string, end: number): Promise<boolean> {
    const { segmentBytes: size } = span;
    let reached = span.from;
    for (const piece of await this.#files.list(pieces)) {
      const from = parseInt(piece.name, 16);
      if (from >= end) break;
      if (!(from <= reached)) return false;
      const length = Math.min(piece.size, end - from);
      const source = `${pieces}/${piece.name}`;
      const segment = `${this.#directory}/${segmentName(span, from)}`;
      if (length === size) await this.#files.move(source, segment);
      else {
        const bytes = await this.#files.read(source, 0, length);
        await this.#files.write(segment, bytes, { offset: from % size, size });
      }
      reached = from + length;
    }
    return reached >= end;
  }
}
