import { invalid, refused, ShoalError } from '../../../common/pure/errors.ts';
import { scheduledJobWarning } from '../../../common/pure/labels/label-warnings.ts';
import { limits } from '../../../common/pure/limits.ts';
import { JobTrigger, newServiceJob, type ServiceJob } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { putJob, readJob, withNewRun, withRunsReplaced } from '../../orchestrator/job/runs.ts';
import { readServiceSpec } from '../../orchestrator/slot/drafts.ts';
import { cronOf, isScheduled } from '../../specs/services/cron-labels.ts';
import { isActiveRun, isJobSpec } from '../../store/job.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { Change } from '../../proposer/submit.ts';

/**
 * The job state that is stored with a new spec, or undefined for a service that is not a job. As in
 * swarm mode, every update runs a job again. A cron job does not run, and its active runs continue.
 *
 * @param before the service that is updated, if any
 */
export function jobAfterDeploy(spec: ServiceSpec, before?: ServiceRow): ServiceJob | undefined {
  if (!isJobSpec(spec)) return undefined;
  const job = before?.job ?? newServiceJob();
  const cron = cronOf(spec);
  if (cron === undefined) {
    const unscheduled = { ...withRunsReplaced(job), nextRunAtMs: 0 };
    return withNewRun(unscheduled, { trigger: JobTrigger.byDeploy });
  }
  const old = before && cronOf(before.current.spec);
  // With the same schedule, a run that is due at this moment must not be lost.
  const isSame = old?.pattern === cron.pattern && old.timeZone === cron.timeZone;
  return isSame ? job : { ...job, nextRunAtMs: 0 };
}

export function newJobWarnings(spec: ServiceSpec): readonly string[] {
  return isScheduled(spec) ? [scheduledJobWarning] : [];
}

/**
 * Starts a run of a job now. It follows a cron job's overlap policy, and `skip` for other jobs,
 * unless `replace` is set. The result is the iteration of the new run.
 *
 * @throws ShoalError `invalidArgument` for a service that is not a job; `conflict` when an active run
 * prevents a new one
 */
export function runJobChange(service: ServiceRow, replace: boolean): Change<number> {
  const { spec } = service.current;
  if (service.job === undefined) throw invalid(`service ${spec.name} is not a job`);
  refuseOneOff(service);
  const overlap = replace ? 'replace' : (cronOf(spec)?.overlap ?? 'skip');
  const before = overlap === 'replace' ? withRunsReplaced(service.job) : service.job;
  const active = before.runs.filter(isActiveRun);
  if (active.length >= (overlap === 'allow' ? limits.jobRunsActive : 1)) {
    throw new ShoalError(
      'conflict',
      `a run of job ${spec.name} is still active: wait for it, or use --replace`,
    );
  }
  const job = withNewRun(before, { trigger: JobTrigger.byUser });
  return {
    reason: 'job run',
    reads: [readServiceSpec(service.id, service), ...readJob(service)],
    claims: [],
    ops: [putJob(service, job)],
    result: job.runs.at(-1)?.iteration ?? 0,
  };
}

/** A second run would have no client, and the mounts that were safe for the first. @throws ShoalError `failedPrecondition` */
export function refuseOneOff({ current: { spec } }: ServiceRow): void {
  if (spec.oneOff === undefined) return;
  const message = `${spec.name} is a one-off, which cannot be changed or repeated: use "shoal compose run"`;
  throw refused(message);
}

/** Stops the active runs of a job or one-off, and keeps its schedule. The result is their number. @throws ShoalError `invalidArgument` */
export function stopJobChange(service: ServiceRow): Change<number> {
  const { job, current } = service;
  if (job === undefined) throw invalid(`service ${current.spec.name} is not a job`);
  const result = job.runs.filter(isActiveRun).length;
  const ops = [putJob(service, withRunsReplaced(job))];
  return {
    reason: result > 0 ? 'job stop' : 'idle job stop',
    reads: readJob(service),
    claims: [],
    ops,
    result,
    needsFreshView: true,
  };
}
