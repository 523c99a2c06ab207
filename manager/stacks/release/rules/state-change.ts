import { shortList } from '../../../../common/pure/text/phrases.ts';
import { ReleaseState, type Release } from '../../../../proto/gen/objects.ts';
import type { Draft } from '../../../store/decider.ts';
import type { StackRow } from '../../../store/tables/stacks.ts';
import { tallyText } from '../../../traffic/rollout-words.ts';
import { putRelease, readReleases, releaseTitle } from '../../rules/stack.ts';
import { changedNothing } from '../../../../common/pure/stacks/unchanged-cause.ts';

/** Says where a release stands, for the timeline and the list of problems. */
export function releaseSentence(stack: string, release: Release): string {
  const cause = release.failure?.cause;
  const secondCause = release.rollbackFailure?.cause;
  const tally = tallyText(release.tally);
  const but = release.siteFailure && ` (but ${release.siteFailure})`;
  const predicates: Readonly<Record<ReleaseState, string>> = {
    [ReleaseState.releaseRunning]: 'is in progress',
    [ReleaseState.releaseSucceeded]: `succeeded${tally && ` (${tally})`}${but}`,
    [ReleaseState.releaseRollingBack]: `failed and is being rolled back: ${cause}`,
    [ReleaseState.releaseRolledBack]: `was rolled back: ${cause}`,
    [ReleaseState.releaseFailed]: `failed${changedNothing(cause) || release.failure?.isRemoval ? '' : ' and stays in place'}: ${cause}`,
    [ReleaseState.releaseRollbackFailed]: `failed, and so did its rollback: ${secondCause}`,
  };
  return `${releaseTitle(stack, release)} ${predicates[release.state]}`;
}

/** The change set that stores a release's new state. */
export function stateChangeDraft(
  stack: StackRow,
  release: Release,
  pruned: readonly string[] = [],
): Draft {
  const removed = pruned.length === 0 ? '' : ` and removed ${shortList(pruned)}`;
  const reason = releaseSentence(stack.id, release) + removed;
  const hold = release.state === ReleaseState.releaseSucceeded ? undefined : stack.releases.hold;
  const ops = [putRelease(stack, release, { hold })];
  return { reason, reads: [readReleases(stack)], claims: [], ops };
}
