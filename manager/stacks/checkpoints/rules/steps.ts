// The states of a release's checkpoint. The leader's `CheckpointKeeper` does the work between them.
import {
  CheckpointState,
  ReleaseState,
  type Checkpoint,
  type Release,
} from '../../../../proto/gen/objects.ts';
import type { Draft } from '../../../store/decider.ts';
import type { StackRow } from '../../../store/tables/stacks.ts';
import { frozenContainersOf } from '../../../store/node-status.ts';
import type { StoreView } from '../../../store/view.ts';
import { faultWith, type ReleaseEvidence } from '../../release/rules/progress.ts';
import { activeRelease, putRelease, readReleases, stackOf } from '../../rules/stack.ts';

/** Ends the refusal, or the failure, of a release that needs its checkpoint. */
export const withoutCheckpointAdvice =
  'Only a checkpoint can undo a job or a one-way step. To go on without one, pass --no-checkpoint or set x-shoal.checkpoint to off';

/** True if the release changes nothing without this checkpoint. Its copy then has no time limit of its own. */
export function isRequired(checkpoint: Checkpoint | undefined): boolean {
  return checkpoint !== undefined && (checkpoint.isDemanded || checkpoint.isNeeded);
}

export function checkpointDraft(
  stack: StackRow,
  release: Release,
  change: Partial<Checkpoint>,
): Draft {
  const checkpoint = release.checkpoint && { ...release.checkpoint, ...change };
  const ops = [putRelease(stack, { ...release, checkpoint })];
  return { reason: 'release staging', reads: [readReleases(stack)], claims: [], ops };
}

/** The release that waits for its checkpoint now, or whose checkpoint has another `state`. */
export function takingRelease(
  stack: StackRow | undefined,
  state: CheckpointState = CheckpointState.checkpointTaking,
): Release | undefined {
  const release = activeRelease(stack);
  const isTaking = release?.checkpoint?.state === state;
  return isTaking && release.state === ReleaseState.releaseRunning ? release : undefined;
}

/** Names data that a checkpoint lacks. A schedule changes nothing without it. */
export function leftOutText(
  checkpoint: Pick<Checkpoint, 'volumes' | 'omitted'> | undefined,
): string | undefined {
  const omitted = checkpoint?.omitted[0];
  const unsaved = checkpoint?.volumes.find((one) => one.unsaved);
  if (omitted) return `a checkpoint leaves out ${omitted.name} (${omitted.kind})`;
  return unsaved && `the checkpoint of ${unsaved.name} lacks what its database has only in memory`;
}

/** A checkpoint also pauses the services that the release does not judge. */
export function frozenEvidence(
  view: StoreView,
  stack: StackRow,
  deadlineMs: number,
): readonly ReleaseEvidence[] {
  return view
    .nodes()
    .flatMap((node) =>
      frozenContainersOf(node).flatMap((id) =>
        view.tasksOfNode(node.id).filter(({ containerId }) => containerId === id),
      ),
    )
    .filter(({ revision }) => stackOf(revision.spec) === stack.id)
    .map(({ revision }) => faultWith('', `${revision.spec.name} is frozen after a pause`))
    .map((fault) => ({ kind: 'unready', deadlineMs, fault: { ...fault, timedOut: true } }));
}
