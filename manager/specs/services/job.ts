import { JobRunState, TaskState, type JobRun } from '../../../proto/gen/objects.ts';
import { isActiveRun, isJobSpec } from '../../store/job.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';

/** The newest run. Undefined for a service that is not a job, and for a cron job that has not run yet. */
export function latestRun({ job }: ServiceRow): JobRun | undefined {
  return job?.runs.at(-1);
}

/**
 * True when the job's newest run has completed all its tasks. An update of a job without a schedule
 * starts a run in the same change set, so the result never refers to an older spec of such a job.
 * The result changes only with the service's `desired` facet.
 */
export function hasJobCompleted(service: ServiceRow): boolean {
  return latestRun(service)?.state === JobRunState.runComplete;
}

/** True for a one-off that only keeps its container and log. */
export function isEndedOneOff(service: ServiceRow): boolean {
  return service.current.spec.oneOff !== undefined && service.job?.runs.some(isActiveRun) !== true;
}

/** The slot number that users and containers see. Swarm mode numbers a replicated job's slots from 0. */
export function shownSlot({ slot, revision }: TaskRow): number {
  return revision.spec.mode?.mode?.kind === 'replicatedJob' ? slot - 1 : slot;
}

/**
 * The desired state that users see. A job's task is stored and sent to its agent as RUNNING, and is
 * shut down once it has ended. Swarm mode shows COMPLETE for it, also after it has completed.
 */
export function shownDesiredState(task: TaskRow): TaskState {
  const { desiredState, reportedState, revision } = task;
  if (!isJobSpec(revision.spec)) return desiredState;
  const hasCompleted = desiredState === TaskState.shutdown && reportedState === TaskState.complete;
  return desiredState === TaskState.running || hasCompleted ? TaskState.complete : desiredState;
}
