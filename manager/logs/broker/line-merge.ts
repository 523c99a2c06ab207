import type { LogMessage } from '../../../proto/ports/cluster-api.ts';
import type { NodeId, TaskId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import { LogSource, type LogLine } from '../../../proto/gen/logs.ts';
import { bytesOf } from './line-queue.ts';
import { logNodeMs } from './limits.ts';
import type { TaskRead } from './task-read.ts';

/** How long a live line waits for older lines of other tasks. */
export const liveDelayMs = 100;

interface Batch {
  readonly lines: readonly LogLine[];
  readonly bytes: number;
  readonly arrivedMs: number;
}

/** The lines of one task that the client has not received yet. */
class Source {
  readonly read: TaskRead;
  readonly batches: Batch[] = [];
  /** The index of the next line in the first batch. */
  offset = 0;
  bytes = 0;
  isOpen = true;
  /** The time of the last line that was received. */
  latest = '';
  /** The time of the history's last line. Undefined if the history ends with the log. */
  historyEnd: string | undefined;
  /** When a batch last arrived or was used up. */
  activeMs: number;

  constructor(read: TaskRead, nowMs: number) {
    this.read = read;
    this.activeMs = nowMs;
  }

  get head(): LogLine | undefined {
    return this.batches[0]?.lines[this.offset];
  }

  get time(): string {
    return this.head?.timestamp ?? '';
  }

  get isFull(): boolean {
    return this.bytes >= limits.logBatchBytes;
  }

  get isLive(): boolean {
    return this.historyEnd !== undefined && this.latest >= this.historyEnd;
  }
}

/**
 * A k-way merge of task logs by time. It buffers less than two batches of each task; the publishers
 * wait while their buffer is full.
 *
 * A line is released when no task can still send an older one. The merge waits at most `logNodeMs`
 * for a task's history, and not at all on a disconnected node. It waits `liveDelayMs` for live lines.
 */
export class LineMerge {
  readonly #sources = new Map<TaskId, Source>();
  readonly #isConnected: (nodeId: NodeId) => boolean;
  #bytes = 0;

  constructor(isConnected: (nodeId: NodeId) => boolean) {
    this.#isConnected = isConnected;
  }

  /** The size of all buffered lines. */
  get bytes(): number {
    return this.#bytes;
  }

  isFull(taskId: TaskId): boolean {
    return this.#sources.get(taskId)?.isFull === true;
  }

  open(read: TaskRead, nowMs: number): void {
    this.#sources.set(read.taskId, new Source(read, nowMs));
  }

  /** Treats the task's lines after `timestamp` as live. An empty time means that it has no history. */
  endHistory(taskId: TaskId, timestamp: string): void {
    const source = this.#sources.get(taskId);
    if (source !== undefined) source.historyEnd = timestamp;
  }

  push(taskId: TaskId, lines: readonly LogLine[], nowMs: number): void {
    const source = this.#sources.get(taskId);
    const last = lines.at(-1);
    if (source === undefined || last === undefined) return;
    const bytes = bytesOf(lines);
    source.batches.push({ lines, bytes, arrivedMs: nowMs });
    source.latest = last.timestamp;
    source.activeMs = nowMs;
    source.bytes += bytes;
    this.#bytes += bytes;
  }

  close(taskId: TaskId): void {
    const source = this.#sources.get(taskId);
    if (source?.bytes === 0) this.#sources.delete(taskId);
    else if (source !== undefined) source.isOpen = false;
  }

  /**
   * Returns how long `take` must wait unless more lines arrive; `Infinity` while there is no line.
   * @param awaitsEnds also waits for each log to end or to fill its buffer
   */
  waitMs(nowMs: number, awaitsEnds: boolean): number {
    if (this.#bytes === 0) return Infinity;
    let historyMs = 0;
    let oldestMs = nowMs;
    let hasIdle = false;
    let hasFull = false;
    for (const source of this.#sources.values()) {
      const [first] = source.batches;
      oldestMs = Math.min(oldestMs, first?.arrivedMs ?? nowMs);
      hasFull ||= source.isFull;
      const isAwaited = awaitsEnds ? source.isOpen && !source.isFull : first === undefined;
      if (!isAwaited || !this.#isConnected(source.read.nodeId)) continue;
      const restMs = source.activeMs + logNodeMs - nowMs;
      // A task that was silent for too long does not delay the others again.
      if (restMs <= 0) source.historyEnd = '';
      if (source.isLive) hasIdle = true;
      else historyMs = Math.max(historyMs, restMs);
    }
    return Math.max(historyMs, hasIdle && !hasFull ? oldestMs + liveDelayMs - nowMs : 0);
  }

  /** Removes lines in the order of their times, until one task's batch is used up. */
  take(nowMs: number): readonly LogMessage[] {
    const ready = [...this.#sources.values()]
      .filter(({ bytes }) => bytes > 0)
      .sort((left, right) => Number(left.time > right.time) - Number(left.time < right.time));
    const messages: LogMessage[] = [];
    for (let [source] = ready; source?.head !== undefined; [source] = ready) {
      messages.push(messageOf(source.read, source.head));
      source.offset += 1;
      if (source.offset === source.batches[0]?.lines.length) {
        this.#dropBatch(source, nowMs);
        break;
      }
      sink(ready, source);
    }
    return messages;
  }

  #dropBatch(source: Source, nowMs: number): void {
    const bytes = source.batches.shift()?.bytes ?? 0;
    source.offset = 0;
    source.bytes -= bytes;
    source.activeMs = nowMs;
    this.#bytes -= bytes;
    if (!source.isOpen) this.close(source.read.taskId);
  }
}

/** Moves the first source to its sorted place. It wins ties, so the pieces of a long line stay together. */
function sink(sorted: Source[], first: Source): void {
  const { time } = first;
  let index = 0;
  for (let next = sorted[1]; next !== undefined && next.time < time; next = sorted[index + 1])
    sorted[index++] = next;
  sorted[index] = first;
}

function messageOf(
  { serviceId, taskId, nodeId, removed }: TaskRead,
  { source, timestamp, details, text }: LogLine,
): LogMessage {
  const stream = source === LogSource.stderr ? 'stderr' : 'stdout';
  const line = { source: stream, timestamp, details, text } as const;
  return { kind: 'line', serviceId, taskId, nodeId, removed, ...line };
}
