import type { Clock } from '../ports/clock.ts';

/** A timer may fire this much early, which must not cause a second poll. */
const earlyMs = 5;

/**
 * The time until the clock's next multiple of `periodMs`. Polls that wait for it run together,
 * because waking an idle process costs more than most polls do.
 */
export function pollDelayMs(clock: Clock, periodMs: number): number {
  return periodMs + earlyMs - ((clock.nowMs() + earlyMs) % periodMs);
}
