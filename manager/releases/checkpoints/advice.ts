// Tells the user how to undo what a failed release has done to the data.
import type { Release } from '../../../proto/gen/objects.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import type { StoreView } from '../../store/view.ts';
import { allReleases, keptCheckpoints, partsOf } from '../../specs/stack.ts';
import { defaultCheckpoint, endsFailures } from './retention.ts';
import { hasFeature } from '../../store/levels.ts';
import { isJobSpec } from '../../store/job.ts';
import { isScheduled } from '../../specs/cron-labels.ts';

/** Says how a stack returns to the checkpoint that a release has taken. */
export function dataRollbackAdvice(stack: string, { number, checkpoint }: Release): string {
  const first = checkpoint?.release
    ? ''
    : 'deploy the version of that time or only its database, then ';
  return `${first}run "shoal stack rollback ${stack} --data --before ${number}"`;
}

/** Empty unless the release has its checkpoint, and a one-off or its own failure may have changed the data. */
export function failureAdvice({ id, releases }: StackRow, release: Release): string {
  if (release.isCheckpointOnly && keptCheckpoints(releases).some((one) => one === release))
    return `to return to it, ${dataRollbackAdvice(id, release)}`;
  const own = keptCheckpoints(releases).find((one) => one === release && one.failure);
  const first = own && defaultCheckpoint(releases, own);
  if (!first || first.checkpoint.changedNothing) return '';
  const end = allReleases(releases).findLast(
    (one) => one.number < first.number && endsFailures(one) && !one.isForOneOff,
  );
  const earlier = keptCheckpoints(releases)
    .filter(({ number }) => number > (end?.number ?? 0) && number < first.number)
    .find(({ failure, checkpoint }) => failure && !checkpoint.changedNothing);
  const further = earlier ? `; --before ${earlier.number} also undoes that earlier failure` : '';
  const advice = dataRollbackAdvice(id, first) + further;
  if (first !== own)
    return `if the failed releases since ${first.number} have damaged the data, ${advice}; --before ${own.number} undoes only this one`;
  return own.checkpoint.ranNoJob
    ? `if the new version has damaged the data although no job ran, ${advice}`
    : `if the release has damaged the data, ${advice}`;
}

/** Notes in the checkpoint how far a failed release has got, because its parts are not kept. */
export function withEffects(view: StoreView, release: Release): Release['checkpoint'] {
  if (!release.checkpoint || !hasFeature(view, 'heldReleases')) return release.checkpoint;
  const written = partsOf(view, release).flatMap(({ step, spec }) => (step && spec.service) ?? []);
  const ranNoJob = !written.some((spec) => isJobSpec(spec) && !isScheduled(spec));
  return { ...release.checkpoint, ranNoJob, changedNothing: written.length === 0 };
}
