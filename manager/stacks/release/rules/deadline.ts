// The cluster time at which a release, or its rollback, stops waiting.
import { ReleaseState, type Release } from '../../../../proto/gen/objects.ts';
import { isInProgress } from '../../../orchestrator/slot/update-state.ts';
import { clusterRestore } from '../../../store/cluster-restore.ts';
import type { StoreView } from '../../../store/view.ts';
import { countsFromMs } from './extensions.ts';
import type { Deadline, PartProgress } from './progress.ts';
import { canaryEndMs } from './release-traffic.ts';
import { conversionEndMs } from './standby-progress.ts';

/** A rollback gets at least this long, however short the release's timeout was. */
const rollbackMsMin = 120_000;

/** The timeout starts again after a canary, the copy to a standby, an extension, and the restore of the cluster from a backup. */
export function deadlineOf(
  view: StoreView,
  release: Release,
  all: readonly PartProgress[],
  nowMs: number,
): Deadline {
  const isForward = release.state === ReleaseState.releaseRunning;
  const timeoutMs = Math.max(release.timeoutMs, isForward ? 0 : rollbackMsMin);
  const commonMs = Math.max(
    clusterRestore(view)?.changedAtMs ?? 0,
    isForward
      ? Math.max(canaryEndMs(all, nowMs), conversionEndMs(view, all, nowMs))
      : release.failedAtMs,
  );
  const atMs = ({ part, service }: Partial<PartProgress> = {}): number => {
    // A service that has finished its update has met its own deadline, also if a task restarts later.
    const isOwn = isForward && (service?.job !== undefined || isInProgress(service?.lifecycle));
    return Math.max(commonMs, countsFromMs(release, isOwn ? part : undefined)) + timeoutMs;
  };
  return { timeoutMs, atMs };
}
