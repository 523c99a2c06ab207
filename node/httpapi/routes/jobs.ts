import { ShoalError } from '../../../common/pure/errors.ts';
import { authorizeRun } from '../access/operator-services.ts';
import type { Route } from '../call.ts';
import type { ListReplies } from '../list-reply.ts';
import type { ApiParts } from '../parts.ts';
import { booleanParameter } from '../query.ts';
import { jsonReply } from '../reply.ts';
import { writeJob } from '../shapes/job.ts';
import { apiRequestMs } from '../limits.ts';

const jobsOnly = new Map([['mode', ['replicated-job', 'global-job']]]);

/** `/shoal/jobs`: the runs of jobs, which the Docker API does not show. */
export function jobRoutes({ control }: ApiParts, lists: ListReplies): readonly Route[] {
  const deadlineMs = apiRequestMs;
  return [
    {
      method: 'GET',
      path: '/shoal/jobs',
      role: 'read-only',
      deadlineMs,
      handle: async ({ context, request }) => {
        const jobs = await control.cluster().listServices(context, jobsOnly, false);
        return lists.reply(jobs, (job) => JSON.stringify(writeJob(job)), request.signal);
      },
    },
    {
      method: 'GET',
      path: '/shoal/jobs/:id',
      role: 'read-only',
      deadlineMs,
      handle: async ({ context, params }) => {
        const service = await control.cluster().getService(context, params['id'] ?? '');
        if (service.job === undefined)
          throw new ShoalError('invalidArgument', `service ${service.spec.name} is not a job`);
        return jsonReply(200, writeJob(service));
      },
    },
    {
      method: 'POST',
      path: '/shoal/jobs/:id/run',
      role: 'operator',
      deadlineMs,
      handle: async (call) => {
        const { context, params, request } = call;
        const replace = booleanParameter(request.query, 'replace');
        const api = control.cluster();
        const ref = await authorizeRun(api, call, params['id'] ?? '');
        const started = await api.runJob(context, ref, { replace });
        return jsonReply(201, { ID: started.id, Iteration: started.iteration });
      },
    },
  ];
}
