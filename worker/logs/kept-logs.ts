import type { ContainerLogLine } from '../../common/ports/engine-api.ts';
import { freeBytes } from '../../common/pure/text/bytes.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { parseRfc3339, formatRfc3339 } from '../../common/pure/time/rfc3339.ts';
import { Semaphore } from '../../common/run/semaphore.ts';
import { encodeKeptLog, newKeptLogList } from '../../proto/gen/logs.ts';
import type { KeptLog, KeptLogList, ListKeptLogsRequest, LogRead } from '../../proto/gen/logs.ts';
import { passesFilter } from '../../proto/streams/log-filter.ts';
import type { StoredSegment } from './log-archive.ts';
import { keptLogOf, type LogCopierParts } from './log-copier.ts';
import { joinLogs, offsetOf, rowsOf, segmentBytes } from './segment.ts';

/** A read holds this much while it waits for its client, and decompresses the segment again for more. */
const heldBytes = 4 * limits.logBatchBytes;
const lineAllowanceBytes = 64;

/** A place in a segment's text, in bytes or else in rows. */
type Position = Readonly<{ offset?: number; rows?: number }>;
type Scan = Readonly<{ lines: readonly ContainerLogLine[]; next?: Position }>;
type KeptLogsParts = Pick<LogCopierParts, 'archive' | 'compression' | 'assignments' | 'clock'>;

/** Lists and reads this node's kept logs for the managers. */
export class KeptLogs {
  readonly #parts: KeptLogsParts;
  /** Bounds the memory and the threads of all searches together. */
  readonly #turns: Semaphore;

  constructor(parts: KeptLogsParts) {
    this.#parts = parts;
    this.#turns = new Semaphore({ clock: parts.clock, width: 2, permitMs: limits.engineLogMs });
  }

  async listKeptLogs({ stack, serviceIds, after }: ListKeptLogsRequest): Promise<KeptLogList> {
    const { archive, assignments, clock } = this.#parts;
    // The managers forget a task before its node has kept its log.
    const coming = [...assignments().values()]
      .filter(({ keepsLogs }) => keepsLogs?.keepMs)
      .map(keptLogOf)
      .map((log) => ({ ...log, firstMs: log.createdAtMs, lastMs: Math.ceil(clock.wallMs()) }))
      .map((log) => ({ name: '', log }));
    const logs = new Map<string, KeptLog>();
    for (const { name, log } of [...coming, ...(await archive.segments())]) {
      if ((stack === '' || log.stack !== stack) && !serviceIds.includes(log.serviceId)) continue;
      const key = log.loss === '' ? log.taskId : name;
      if (key > after) logs.set(key, joinLogs(logs.get(key) ?? log, log));
    }
    const page: KeptLog[] = [];
    let bytes = 0;
    for (const [key, log] of [...logs].toSorted(([one], [other]) => (one < other ? -1 : 1))) {
      page.push(log);
      bytes += encodeKeptLog(log).length;
      if (bytes > limits.nodeCallBytes / 2) return newKeptLogList({ logs: page, last: key });
    }
    return newKeptLogList({ logs: page });
  }

  /**
   * Yields the lines of the task's removed containers as the engine would, with the read's filter applied.
   * @param containerId the task's present container, whose log the engine has
   * @throws ShoalError `corrupt` after the last line, if a part could not be read
   */
  async *lines(
    read: LogRead,
    containerId: string | undefined,
    signal: AbortSignal,
  ): AsyncGenerator<readonly ContainerLogLine[], void> {
    const segments = (await this.#parts.archive.segments(read.taskId))
      .filter(({ name }) => !name.startsWith(`${containerId}.`))
      .toSorted((one, other) => one.keptAtMs - other.keptAtMs || (one.name < other.name ? -1 : 1));
    const rows = segments.reduce((sum, one) => sum + one.rows, 0);
    let skipped = read.tail < 0 || read.after !== '' ? 0 : rows - read.tail;
    const fromMs = Math.max(1000 * Number(read.since), parseRfc3339(read.after) ?? 0);
    const untilMs = parseRfc3339(read.until) ?? Infinity;
    let failure: ShoalError | undefined;
    for (const segment of segments) {
      let from: Position | undefined = { rows: skipped };
      skipped -= segment.rows;
      if (skipped >= 0 || segment.rows === 0) continue;
      if (segment.log.lastMs + 1 < fromMs || segment.log.firstMs > untilMs) continue;
      try {
        while (from !== undefined) {
          const { lines, next }: Scan = await this.#scan(segment, from, read, signal);
          from = next;
          if (lines.length > 0) yield lines;
        }
      } catch (error) {
        if (signal.aborted || !isShoalError(error)) throw error;
        failure = error;
      }
    }
    if (failure)
      throw new ShoalError('corrupt', `a part of its kept log is missing: ${failure.message}`);
  }

  async #scan(
    segment: StoredSegment,
    from: Position,
    read: LogRead,
    signal: AbortSignal,
  ): Promise<Scan> {
    const { archive, compression } = this.#parts;
    using held = new DisposableStack();
    held.adopt(await this.#turns.take(signal), (turn) => turn.end());
    const text = await compression.decompress(await archive.read(segment), segment.textBytes);
    // A smaller text may share its buffer.
    if (text.length >= segmentBytes) held.defer(() => freeBytes(new Uint8Array(text.buffer)));
    if (text.length !== segment.textBytes) throw new ShoalError('corrupt', 'a file is cut short');
    const since = timeOf(read.since);
    const lines = new Array<ContainerLogLine>();
    const offset = from.offset ?? offsetOf(text, from.rows ?? 0);
    let bytes = 0;
    for (const { start, line } of rowsOf(text, offset, read.text)) {
      if (bytes >= heldBytes) return { lines, next: { offset: start } };
      const isNew = line.timestamp >= since && line.timestamp > read.after;
      if (!isNew || !read[line.source] || !passesFilter(read, line)) continue;
      lines.push(line);
      bytes += line.text.length + line.details.length + lineAllowanceBytes;
    }
    return { lines };
  }
}

/** Converts `seconds.nanoseconds` to the form of a line's time. */
function timeOf(unixTime: string): string {
  const [seconds = '', fraction = ''] = unixTime.split('.');
  return formatRfc3339(1000 * Number(seconds)).replace('Z', `.${fraction.padEnd(9, '0')}Z`);
}
