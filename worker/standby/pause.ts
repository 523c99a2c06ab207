import type { Clock } from '../../common/ports/clock.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import type { Wakeup } from '../../common/run/wakeup.ts';

const elapsed = new Error('the pause is over');

/** Waits for `wakeup`, but at most `durationMs`. @throws the reason of `signal` if it aborts */
export async function pause(
  clock: Clock,
  wakeup: Wakeup,
  durationMs: number,
  signal: AbortSignal,
): Promise<void> {
  await withDeadline({ clock, durationMs, signal, error: () => elapsed }, (inner) =>
    wakeup.wait(inner),
  );
  signal.throwIfAborted();
}
