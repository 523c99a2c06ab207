import { ShoalError } from '../../../common/pure/errors.ts';
import { authorizeRun } from '../../../manager/access/roles/operator-services.ts';
import type { Route } from '../call.ts';
import type { ListReplies } from '../list-reply.ts';
import type { ApiParts } from '../parts.ts';
import { booleanParameter } from '../query.ts';
import { writeJob } from '../shapes/job.ts';
import { rawShoalRoute, shoalRoute } from '../shoal-route.ts';

const jobsOnly = new Map([['mode', ['replicated-job', 'global-job']]]);

/** `/shoal/jobs`: the runs of jobs, which the Docker API does not show. */
export function jobRoutes({ control }: ApiParts, lists: ListReplies): readonly Route[] {
  return [
    rawShoalRoute('GET /shoal/jobs', async ({ context, request }) => {
      const jobs = await control.cluster().listServices(context, jobsOnly, false);
      return lists.reply(jobs, (job) => JSON.stringify(writeJob(job)), request.signal);
    }),
    shoalRoute('GET /shoal/jobs/:id', async ({ context, params }) => {
      const service = await control.cluster().getService(context, params.id);
      if (service.job !== undefined) return writeJob(service);
      throw new ShoalError('invalidArgument', `service ${service.spec.name} is not a job`);
    }),
    shoalRoute('POST /shoal/jobs/:id/run', async (call) => {
      const replace = booleanParameter(call.query, 'replace');
      const api = control.cluster();
      const ref = await authorizeRun(api, call, call.params.id);
      const started = await api.runJob(call.context, ref, { replace });
      return { ID: started.id, Iteration: started.iteration };
    }),
    shoalRoute('POST /shoal/jobs/:id/stop', async (call) => {
      const api = control.cluster();
      return {
        Stopped: await api.stopJob(call.context, await authorizeRun(api, call, call.params.id)),
      };
    }),
  ];
}
