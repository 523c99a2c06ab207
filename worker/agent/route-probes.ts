import type { RpcHandler } from '../../common/ports/rpc.ts';
import type { TaskSockets } from '../../common/ports/task-sockets.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import type { Assignment } from '../../proto/gen/dispatcher.ts';
import { newProbeRouteResponse } from '../../proto/gen/routes.ts';
import { routeProbesHandlers } from '../../proto/rpc/routes.ts';
import { ingressAddress } from './readiness.ts';

/** Serves the leader's probes. They go only to this node's own tasks, and need no engine. */
export function routeProbeCalls(
  sockets: TaskSockets | undefined,
  assignmentOf: (taskId: string) => Assignment | undefined,
): readonly RpcHandler[] {
  return routeProbesHandlers({
    probeRoute: async ({ taskId, probe }, { signal }) => {
      if (probe === undefined) return newProbeRouteResponse();
      const assignment = assignmentOf(taskId);
      const address = assignment && ingressAddress(assignment);
      if (address === undefined || sockets === undefined)
        throw new ShoalError('notFound', 'the node has no such task with a route');
      return newProbeRouteResponse({ status: await sockets.statusOf(address, probe, signal) });
    },
  });
}
