import type { Clock } from '../ports/clock.ts';

/** The longest time for which one stall of this process counts, in milliseconds. */
const stepMs = 500;

/**
 * Sleeps for `durationMs`, not counting the time by which this process runs late. A timeout that
 * uses it cannot expire during a stall, while the awaited answer lies unread in a socket.
 * @throws the reason of `signal`
 */
export async function sleepAwake(
  clock: Clock,
  durationMs: number,
  signal: AbortSignal,
): Promise<void> {
  for (let leftMs = durationMs; leftMs > 0; leftMs -= stepMs)
    await clock.sleep(Math.min(leftMs, stepMs), signal);
}
