/**
 * Runs at top priority on one CPU and logs when it still was not scheduled. At those times the
 * whole (virtual) machine was paused, so the time is not charged to the daemons' threads.
 */
import { appendFileSync } from 'node:fs';
import { performance } from 'node:perf_hooks';

/**
 * A period in which a CPU ran nothing, in microseconds of the monotonic clock. Logged as a line of
 * JSON.
 */
export interface Standstill {
  readonly fromUs: number;
  readonly toUs: number;
}

const tickMs = 2;
const notedMs = 4;

const [, , path] = process.argv;
if (path !== undefined && process.argv[1] === import.meta.filename) {
  // Exit when standard input closes, because the parent may be killed.
  process.stdin.resume().on('end', () => process.exit());
  let dueMs = performance.now() + tickMs;
  setInterval(() => {
    const nowMs = performance.now();
    const lateMs = nowMs - dueMs;
    dueMs = nowMs + tickMs;
    if (lateMs < notedMs) return;
    const toUs = Number(process.hrtime.bigint() / 1000n);
    const standstill: Standstill = { fromUs: toUs - lateMs * 1000, toUs };
    appendFileSync(path, `${JSON.stringify(standstill)}\n`);
  }, tickMs);
}
