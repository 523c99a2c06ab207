import type { Clock } from '../../../common/ports/clock.ts';
import { withStallLimit } from '../../../common/run/deadline.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { deadlines } from '../../deadlines.ts';

/** A source of store change notifications. */
export interface StoreChanges {
  readonly clock: Clock;
  /** Calls `wake` after each applied change. Returns a function that unsubscribes. */
  readonly watch: (wake: () => void) => () => void;
}

/**
 * Waits up to `deadlines.demotionMs` for a demoted node to leave the Raft group, so that a user can
 * remove or promote it right after demoting it.
 *
 * The node's row must exist until then: it holds the manager's address, and the manager's vote may
 * be needed for its own removal.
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
    await withStallLimit({ clock, durationMs: deadlines.demotionMs, signal }, async (inner) => {
      while (!inner.aborted && isLeaving()) await changed.wait(inner);
    });
  } finally {
    end();
  }
}
