import type { Op, Read } from '../../../proto/gen/changeset.ts';
import {
  JobRunState,
  newJobRun,
  type JobRun,
  type ServiceJob,
} from '../../../proto/gen/objects.ts';
import { isActiveRun } from '../../store/job.ts';
import { homeOf, putOp, readOf } from '../../store/ops.ts';
import type { ServiceRow } from '../../store/rows.ts';

/** Newest runs of a job that are kept with their tasks, and so with their logs. */
const jobRunsKept = 5;

/** Returns the job with a new active run. */
export function withNewRun(
  job: ServiceJob,
  cause: Pick<JobRun, 'trigger'> & Partial<Pick<JobRun, 'scheduledAtMs'>>,
): ServiceJob {
  const iteration = (job.runs.at(-1)?.iteration ?? -1) + 1;
  return withoutOldRuns({ ...job, runs: [...job.runs, newJobRun({ iteration, ...cause })] });
}

/** Returns the job with its active runs marked as replaced. The job decider stops their tasks. */
export function withRunsReplaced(job: ServiceJob): ServiceJob {
  const runs = job.runs.map((run) =>
    isActiveRun(run) ? { ...run, state: JobRunState.runReplaced } : run,
  );
  return { ...job, runs };
}

/** Keeps the newest runs, and older ones while they are active. The job decider removes the tasks of the others. */
export function withoutOldRuns(job: ServiceJob): ServiceJob {
  const firstKept = job.runs.length - jobRunsKept;
  return { ...job, runs: job.runs.filter((run, index) => index >= firstKept || isActiveRun(run)) };
}

/** Operation that overwrites a service's job state. */
export function putJob({ id }: ServiceRow, job: ServiceJob): Op {
  return putOp({ ...homeOf.serviceJob, key: id }, { kind: 'serviceJob', value: job });
}

/** Precondition that the service's job state is unchanged. Empty for a service that is not a job. */
export function readJob({ id, job, desiredVersion }: ServiceRow): readonly Read[] {
  return job === undefined ? [] : [readOf({ ...homeOf.serviceJob, key: id }, desiredVersion)];
}
