import type { Clock } from '../../common/ports/clock.ts';
import type { Wakeup } from '../../common/run/wakeup.ts';

interface TickParts {
  readonly clock: Clock;
  readonly tickMs: number;
  /** Ends a sleep of several ticks, which then do not count. */
  readonly interrupt: Wakeup;
  readonly signal: AbortSignal;
}

/**
 * Calls `tick` with the number of ticks slept. It returns how many to sleep next, or 0 to end.
 * @param late called with the number of ticks that this thread missed while stalled.
 * @throws the signal's reason once `signal` aborts.
 */
export async function runTicks(
  { clock, tickMs, interrupt, signal }: TickParts,
  tick: (ticks: number) => number,
  late: (ticks: number) => void,
): Promise<void> {
  let lastMs = clock.nowMs();
  for (let ticks = 1; ticks > 0;) {
    if (ticks > 1 && (await interrupt.waitUpTo({ clock, durationMs: ticks * tickMs, signal })))
      [ticks, lastMs] = [1, clock.nowMs()];
    if (ticks === 1) await clock.sleep(tickMs, signal);
    const nowMs = clock.nowMs();
    const lateTicks = Math.floor((nowMs - lastMs) / tickMs) - ticks;
    if (lateTicks > 0) late(lateTicks);
    lastMs = nowMs;
    ticks = tick(ticks);
    // Making up more than one tick could start an election while the leader's messages wait unread.
    if (lateTicks > 0 && ticks === 1) ticks = tick(1);
  }
}
