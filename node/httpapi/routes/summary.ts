import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { jsonReply } from '../reply.ts';
import { summarize } from '../shapes/cluster-summary.ts';
import { apiRequestMs } from '../limits.ts';

/** `/shoal/summary`: what the dashboard's lists show, at a small fraction of the size of `/tasks`. */
export function summaryRoutes({ control }: ApiParts): readonly Route[] {
  return [
    {
      method: 'GET',
      path: '/shoal/summary',
      role: 'read-only',
      deadlineMs: apiRequestMs,
      handle: async ({ context }) => {
        const api = control.cluster();
        const [nodes, services, tasks] = await Promise.all([
          api.listNodes(context, new Map()),
          api.listServices(context, new Map(), true),
          api.listTasks(context, new Map()),
        ]);
        const { warnings } = control.facts();
        return jsonReply(
          200,
          summarize({ warnings, nodes: [...nodes], services: [...services], tasks }),
        );
      },
    },
  ];
}
