import type { Clock } from '../../common/ports/clock.ts';

/**
 * Maximum ticks made up after the thread stalls. More could start an election while the leader's
 * messages wait unread.
 */
const ticksAtOnce = 2;

/**
 * Calls `tick` every `tickMs` until it returns false.
 * @param late called with the number of ticks that this thread missed while stalled.
 * @throws the signal's reason once `signal` aborts.
 */
export async function runTicks(
  { clock, tickMs, signal }: { clock: Clock; tickMs: number; signal: AbortSignal },
  tick: () => boolean,
  late: (ticks: number) => void,
): Promise<void> {
  let lastMs = clock.nowMs();
  for (;;) {
    await clock.sleep(tickMs, signal);
    const nowMs = clock.nowMs();
    const lateTicks = Math.floor((nowMs - lastMs) / tickMs) - 1;
    if (lateTicks > 0) late(lateTicks);
    const count = Math.min(ticksAtOnce, Math.max(1, Math.floor((nowMs - lastMs) / tickMs)));
    lastMs = nowMs;
    for (let made = 0; made < count; made += 1) {
      if (!tick()) return;
    }
  }
}
