import { JobTrigger, newServiceJob, type ServiceJob } from '../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import { withNewRun, withRunsReplaced } from '../orchestrator/job/runs.ts';
import { isJobSpec } from '../store/job.ts';
import type { ServiceRow } from '../store/rows.ts';

/**
 * The job state that is stored with a new spec, or undefined for a service that is not a job. As in
 * swarm mode, every update runs the job again.
 *
 * @param before the service that is updated, if any
 */
export function jobAfterDeploy(spec: ServiceSpec, before?: ServiceRow): ServiceJob | undefined {
  if (!isJobSpec(spec)) return undefined;
  const job = before?.job ?? newServiceJob();
  return withNewRun(withRunsReplaced(job), { trigger: JobTrigger.byDeploy });
}
