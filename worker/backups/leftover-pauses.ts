import type { Clock } from '../../common/ports/clock.ts';
import { pollDelayMs } from '../../common/run/poll-delay.ts';
import { deadlines } from '../deadlines.ts';
import type { BackupContainers } from './port.ts';

const pollMs = { waiting: 100, watching: 3000 };

interface Parts {
  readonly containers: BackupContainers;
  readonly clock: Clock;
}

/** Waits a while for the engine to resume these containers, or all. Returns one that is still frozen. */
export async function awaitResumed(
  { containers, clock }: Parts,
  signal: AbortSignal,
  ids?: readonly string[],
): Promise<string | undefined> {
  for (let leftMs: number = deadlines.resumeMs; ; leftMs -= pollMs.waiting) {
    const left = (await containers.resumeLeftovers()).filter(({ id }) => ids?.includes(id) ?? true);
    if (left.length === 0 || leftMs <= 0) return left.find(({ isFrozen }) => isFrozen)?.id;
    await clock.sleep(pollMs.waiting, signal);
  }
}

/** Keeps resuming leftovers, and reports those that two polls in a row find frozen. */
export async function watchFrozen(
  { containers, clock, changed }: Parts & { readonly changed: () => void },
  report: { ids: readonly string[] },
  signal: AbortSignal,
): Promise<void> {
  for (let before = new Set<string>(); ;) {
    await clock.sleep(pollDelayMs(clock, pollMs.watching), signal);
    const ids = (await containers.resumeLeftovers()).flatMap((one) => (one.isFrozen ? one.id : []));
    const reported = report.ids.join();
    report.ids = [...before.intersection(new Set(ids))];
    if (report.ids.join() !== reported) changed();
    before = new Set(ids);
  }
}
