// What a stack holds for a data rollback, also after its removal.
import {
  PartAction,
  ReleaseState,
  type Release,
  type StackReleases,
} from '../../../../proto/gen/objects.ts';
import type { PartRow, StackRow } from '../../../store/tables/stacks.ts';
import type { StoreView } from '../../../store/view.ts';
import {
  allReleases,
  heldReleases,
  isGoodVersion,
  isMember,
  keptCheckpoints,
  lastGood,
  lastNumberOf,
  lastRollbacks,
  partsOf,
} from '../../rules/stack.ts';
import { endRelease } from '../../release/rules/end-release.ts';
import { faultWith } from '../../release/rules/progress.ts';
import { volumesOfStack } from '../../data/rules/stack-volumes.ts';
import { checkpointKeptMs, hasData } from './retention.ts';

/** The members of a release. A service that it has left alone has its part of an earlier release, if one is stored. */
export function partsThatRan(view: StoreView, stack: StackRow, release: Release): PartRow[] {
  const earlier = allReleases(stack.releases)
    .filter((one) => one.number < release.number && one.state === ReleaseState.releaseSucceeded)
    .flatMap((one) => partsOf(view, one).filter(isMember));
  const own = partsOf(view, release);
  // After a removal, the release of a one-off's dependencies does not name the rest of the application.
  const whole =
    release.isForOneOff &&
    allReleases(stack.releases).findLast(
      (one) => one.number < release.number && isGoodVersion(one) && !one.isForOneOff,
    );
  const rest = (whole && whole.isRemoved ? partsThatRan(view, stack, whole) : []).filter(
    ({ spec }) => own.every((one) => one.spec.name !== spec.name),
  );
  return [...own, ...rest].flatMap((part) => {
    if (part.spec.action !== PartAction.partOrphan) return isMember(part) ? part : [];
    return earlier.findLast(({ spec }) => spec.service?.name === part.spec.service?.name) ?? [];
  });
}

/** True for the release of a one-off's dependencies, unless a stored version of the application precedes it. */
export function lacksApplication(
  view: StoreView,
  stack: StackRow | undefined,
  release: Release,
): boolean {
  const isApplication = (one: Release): boolean =>
    one.number < (release.rollbackTo || release.number) &&
    isGoodVersion(one) &&
    !one.isForOneOff &&
    partsOf(view, one).length > 0;
  return release.isForOneOff && !allReleases(stack?.releases).some(isApplication);
}

export function heldParts(view: StoreView, stack: StackRow): readonly PartRow[] {
  if (!hasData(view, stack)) return [];
  return heldReleases(stack.releases).flatMap((one) => partsThatRan(view, stack, one));
}

/** Ends the release in progress without a rollback, because its stack is being removed. */
export function endedByRemoval(view: StoreView, release: Release, nowMs: number): Release {
  const cause = ['"compose down" or "stack rm" interrupted it', release.failure?.cause];
  const failure = { ...faultWith('', cause.filter(Boolean).join('; ')), isRemoval: true };
  const failed = { ...release, failure, failedAtMs: release.failedAtMs || nowMs };
  return endRelease(view, failed, ReleaseState.releaseFailed, nowMs);
}

/** Empties the history, which ends the release in progress. The checkpoints stay, and so does what a data rollback needs. */
export function withoutHistory(
  view: StoreView,
  stack: StackRow,
  nowMs: number,
): Partial<StackReleases> {
  const history = stack.releases.history.map((one) =>
    one.endedAtMs === 0 ? endedByRemoval(view, one, nowMs) : one,
  );
  const releases = { ...stack.releases, history };
  if (history.length === 0) return {};
  const held = new Set(heldParts(view, stack).map(({ spec }) => spec.releaseId));
  const timed = held.size > 0 ? [lastGood(releases), ...lastRollbacks(releases)] : [];
  const checkpoints = keptCheckpoints(releases);
  const revert = checkpoints[0] && releases.history.findLast(({ isWithdrawn }) => isWithdrawn);
  // A data rollback asks about a failure that has followed its checkpoint.
  // The client of an interrupted release still reads its verdict.
  const latest = (held.size > 0 || history.at(-1)?.failure?.isRemoval) && history.at(-1);
  const removed = releases.history
    .filter((one) => held.has(one.id) || [...timed, ...checkpoints, revert, latest].includes(one))
    .map((one) => ({
      ...one,

      ...(one.checkpoint && held.size === 0 && { checkpoint: { ...one.checkpoint, release: 0 } }),
      ...(one.checkpoint?.sourceStack && { checkpoint: undefined }),
      isRemoved: true,
      heldUntilMs: timed.includes(one) ? nowMs + checkpointKeptMs : 0,
    }));
  // A printed command names a release, so its number must not be used again for the same data.
  const goesOn = volumesOfStack(view, stack.id).length > 0;
  return { history: [], removed, lastNumber: goesOn ? lastNumberOf(releases) : 0 };
}
