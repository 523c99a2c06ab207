import type { Clock } from '../../common/ports/clock.ts';
import { limits } from '../../common/pure/limits.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { Wakeup } from '../../common/run/wakeup.ts';

/** Tells when the store has changed. */
export interface StoreChanges {
  readonly clock: Clock;
  /** Calls `wake` after each change that was applied. The result ends it. */
  readonly watch: (wake: () => void) => () => void;
}

/**
 * Waits while a node is `isLeaving` the group of managers, for `limits.demotionMs` at most: whoever demotes a node and removes or promotes it at once need not ask twice.
 *
 * Its row has to stay until then: it says where the manager is, whose vote its own removal from the group may need.
 */
export async function awaitDemotion(
  { clock, watch }: StoreChanges,
  isLeaving: () => boolean,
  signal: AbortSignal,
): Promise<void> {
  if (!isLeaving()) return;
  const changed = new Wakeup();
  const end = watch(() => {
    changed.notify();
  });
  try {
    await withDeadline({ clock, durationMs: limits.demotionMs, signal }, async (inner) => {
      while (!inner.aborted && isLeaving()) await changed.wait(inner);
    });
  } finally {
    end();
  }
}
