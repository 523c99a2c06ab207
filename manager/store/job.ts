import { JobRunState, type JobRun, type ServiceJob } from '../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';

/** True for the modes `replicated-job` and `global-job`. */
export function isJobSpec({ mode }: ServiceSpec): boolean {
  const kind = mode?.mode?.kind;
  return kind === 'replicatedJob' || kind === 'globalJob';
}

export function isActiveRun({ state }: JobRun): boolean {
  return state === JobRunState.runActive;
}

/** Fills in the times that the API leaves 0, because it does not know when its change is applied. */
export function withRunTimes(job: ServiceJob, clusterMs: number): ServiceJob {
  const runs = job.runs.map((run) => ({
    ...run,
    startedAtMs: run.startedAtMs || clusterMs,
    endedAtMs: isActiveRun(run) ? 0 : run.endedAtMs || clusterMs,
  }));
  return { ...job, runs };
}
