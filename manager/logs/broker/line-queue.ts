import type { Clock } from '../../../common/ports/clock.ts';
import { limits } from '../../../common/pure/limits.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import type { Wakeup } from '../../../common/run/wakeup.ts';
import { LogVerdict, type LogLine, type PublishLogsRequest } from '../../../proto/gen/logs.ts';

/** Log bytes queued for one slow manager; one more batch may exceed it. */
export const maxLogQueueBytes = 262_144;

/** Estimated memory overhead of a queued log line beyond its text. */
const lineAllowanceBytes = 64;

/** Queue of the batches that a relay has yet to send. Publishers must wait while it is full. */
export class LineQueue {
  readonly #batches: PublishLogsRequest[] = [];
  #bytes = 0;

  get isFull(): boolean {
    return this.#bytes >= maxLogQueueBytes;
  }

  push(batch: PublishLogsRequest): void {
    this.#batches.push(batch);
    this.#bytes += bytesOf(batch.lines);
  }

  take(): PublishLogsRequest | undefined {
    const batch = this.#batches.shift();
    if (batch !== undefined) this.#bytes -= bytesOf(batch.lines);
    return batch;
  }
}

/**
 * Waits up to `limits.logRoomMs` until `isFull` is false, and returns the verdict for the publisher.
 * @param released notified whenever `isFull` may have changed
 * @throws the reason of `signal` if it was already aborted.
 */
export async function awaitRoom(
  clock: Clock,
  released: Wakeup,
  isFull: () => boolean,
  signal: AbortSignal,
): Promise<LogVerdict> {
  await withDeadline({ clock, durationMs: limits.logRoomMs, signal }, async (inner) => {
    while (isFull() && !inner.aborted) await released.next(inner).catch(() => undefined);
  });
  return isFull() ? LogVerdict.later : LogVerdict.accepted;
}

export function bytesOf(lines: readonly LogLine[]): number {
  return lines.reduce(
    (sum, { text, details }) => sum + text.length + details.length + lineAllowanceBytes,
    0,
  );
}
