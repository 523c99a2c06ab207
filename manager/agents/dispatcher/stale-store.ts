import type { Clock } from '../../../common/ports/clock.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { errorOf } from '../../../common/run/failures.ts';
import { pollDelayMs } from '../../../common/run/poll-delay.ts';
import type { ProposerPort } from '../../proposer/port.ts';

const pollMs = 3000;
const catchUpMs = 2000;

interface StaleStoreParts {
  readonly proposer: Pick<ProposerPort, 'barrier'>;
  readonly clock: Clock;
  /** True while this manager follows another, and a disk of its node does not answer. */
  readonly isInDoubt: () => boolean;
  readonly changed: (isStale: boolean) => void;
}

/**
 * Finds that a follower's store stands still behind a hung disk, while the cluster goes on. Its agents would get no more assignments,
 * although it answers their heartbeats.
 */
export async function watchStaleStore(parts: StaleStoreParts, signal: AbortSignal): Promise<void> {
  const { clock, isInDoubt, changed } = parts;
  for (let wasStale = false; ;) {
    await clock.sleep(pollDelayMs(clock, pollMs), signal);
    // The hung disk may be the engine's alone.
    const isStale = isInDoubt() && !(await catchesUp(parts, signal));
    if (isStale !== wasStale) changed(isStale);
    wasStale = isStale;
  }
}

async function catchesUp(
  { proposer, clock }: StaleStoreParts,
  signal: AbortSignal,
): Promise<boolean> {
  const barrier = withDeadline({ clock, durationMs: catchUpMs, signal }, (inner) =>
    proposer.barrier(inner),
  );
  return (await errorOf(barrier, signal)) === undefined;
}
