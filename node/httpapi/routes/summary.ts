import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { summarize } from '../shapes/cluster-summary.ts';
import { shoalRoute } from '../shoal-route.ts';

/** The cluster's problems, and what the dashboard's lists show at a small fraction of the size of `/tasks`. */
export function summaryRoutes({ control }: ApiParts): readonly Route[] {
  return [
    shoalRoute('GET /shoal/problems', ({ context }) => control.cluster().problems.list(context)),
    shoalRoute('GET /shoal/conditions', ({ query, context }) =>
      control.cluster().problems.conditions(context, query.get('service') || undefined),
    ),
    shoalRoute('GET /shoal/summary', async ({ context }) => {
      const api = control.cluster();
      const [nodes, services, tasks, conditions] = await Promise.all([
        api.listNodes(context, new Map()),
        api.listServices(context, new Map(), true),
        api.listTasks(context, new Map()),
        api.problems.conditions(context),
      ]);
      const { warnings } = control.facts();
      const summary = summarize({
        warnings,
        nodes: [...nodes],
        services: [...services],
        tasks,
        conditions,
      });
      if (context.scope === undefined) return summary;
      // A node's warnings may name any stack's networks and volumes.
      return {
        ...summary,
        Warnings: [],
        Nodes: summary.Nodes.map((node) => ({ ...node, Warnings: [] })),
      };
    }),
  ];
}
