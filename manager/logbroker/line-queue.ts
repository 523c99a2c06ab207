import type { Clock } from '../../common/ports/clock.ts';
import { limits } from '../../common/pure/limits.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { LogVerdict } from '../../proto/gen/logs.ts';
import type { LogLine } from '../../proto/gen/logs.ts';
import type { TaskRead } from './task-read.ts';

/** Log bytes queued for one slow client; one more batch may exceed it. */
export const maxLogQueueBytes = 262_144;

/** A batch of lines from one task's log. */
export interface LineBatch {
  readonly read: TaskRead;
  readonly lines: readonly LogLine[];
}

/** Estimated memory overhead of a queued log line beyond its text. */
const lineAllowanceBytes = 64;

/**
 * Bounded queue of log lines for one reader. A publisher that finds it full waits without sending
 * lines and then retries, so the queue never exceeds its limit by more than one batch.
 */
export class LineQueue<Batch extends LineBatch = LineBatch> {
  readonly #batches: Batch[] = [];
  readonly #released = new Wakeup();
  #bytes = 0;

  get isFull(): boolean {
    return this.#bytes >= maxLogQueueBytes;
  }

  push(batch: Batch): void {
    this.#batches.push(batch);
    this.#bytes += bytesOf(batch);
  }

  /** Dequeues the next batch. Wakes the waiting publishers once the queue is half empty. */
  take(): Batch | undefined {
    const batch = this.#batches.shift();
    if (batch !== undefined) this.#bytes -= bytesOf(batch);
    if (this.#bytes <= maxLogQueueBytes / 2) this.release();
    return batch;
  }

  /**
   * Resolves when the queue has space, `signal` aborts or `release` is called. Check `isFull`
   * afterwards.
   */
  async room(signal: AbortSignal): Promise<void> {
    if (!this.isFull || signal.aborted) return;
    await this.#released.next(signal).catch(() => undefined);
  }

  /**
   * Waits up to `limits.logRoomMs` for space in the queue, and returns the verdict for the
   * publisher.
   * @throws the reason of `signal` if it was already aborted.
   */
  async awaitRoom(clock: Clock, signal: AbortSignal): Promise<LogVerdict> {
    const deadline = { clock, durationMs: limits.logRoomMs, signal };
    await withDeadline(deadline, (inner) => this.room(inner));
    return this.isFull ? LogVerdict.later : LogVerdict.accepted;
  }

  /** Wakes all publishers that wait for space in the queue. */
  release(): void {
    this.#released.notify();
  }
}

function bytesOf({ lines }: LineBatch): number {
  return lines.reduce(
    (sum, { text, details }) => sum + text.length + details.length + lineAllowanceBytes,
    0,
  );
}
