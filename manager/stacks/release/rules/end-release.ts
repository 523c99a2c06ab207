import { ReleaseState, type Release } from '../../../../proto/gen/objects.ts';
import { isScheduled } from '../../../specs/services/cron-labels.ts';
import { isJobSpec } from '../../../store/job.ts';
import type { StoreView } from '../../../store/view.ts';
import { partsOf } from '../../rules/stack.ts';

type FinalState = Exclude<
  ReleaseState,
  typeof ReleaseState.releaseRunning | typeof ReleaseState.releaseRollingBack
>;

/** Returns the release in its final state. No other function ends a release. */
export function endRelease(
  view: StoreView,
  release: Release,
  state: FinalState,
  nowMs: number,
): Release {
  const ended = { ...release, state, endedAtMs: nowMs };
  const staysInPlace =
    state === ReleaseState.releaseSucceeded ||
    (state === ReleaseState.releaseFailed && !release.failure?.isRemoval);
  if (staysInPlace || !release.checkpoint) return ended;
  // The checkpoint records how far a release got before its rollback or removal, because its parts are not kept.
  const undone = release.upgrades.flatMap((one) => (one.swappedAtMs === 0 ? one.serviceId : []));
  const written = partsOf(view, release)
    .filter(({ spec }) => !undone.includes(spec.serviceId))
    .flatMap(({ step, spec }) => (step && spec.service) ?? []);
  const ranNoJob = !written.some((spec) => isJobSpec(spec) && !isScheduled(spec));
  const checkpoint = { ...release.checkpoint, ranNoJob, changedNothing: written.length === 0 };
  return { ...ended, checkpoint };
}
