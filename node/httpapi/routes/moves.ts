import type { MoveApi } from '../../../common/ports/move-api.ts';
import type { Call, Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { jsonReply } from '../reply.ts';
import { apiRequestMs } from '../limits.ts';

/** The routes of `shoal rebalance` and `shoal node drain --wait`. */
export function moveRoutes({ control }: ApiParts): readonly Route[] {
  const route = (
    method: 'GET' | 'POST',
    path: string,
    ask: (moves: MoveApi, call: Call) => Promise<object>,
  ): Route => ({
    method,
    path,
    role: method === 'GET' ? 'read-only' : 'operator',
    deadlineMs: apiRequestMs,
    handle: async (call) => jsonReply(200, await ask(control.cluster().moves, call)),
  });
  return [
    route('GET', '/shoal/nodes/:id/drain', (moves, { context, params }) =>
      moves.drainProgress(context, params['id'] ?? ''),
    ),
    route('GET', '/shoal/rebalance', (moves, { context }) => moves.rebalanceProgress(context)),
    route('GET', '/shoal/rebalance/plan', (moves, call) =>
      moves.planRebalance(call.context, servicesOf(call)),
    ),
    route('POST', '/shoal/rebalance', (moves, call) =>
      moves.rebalance(call.context, servicesOf(call)),
    ),
  ];
}

/** Reads `?services=web,api`. Only a missing parameter means all services. */
function servicesOf({ request }: Call): readonly string[] {
  return request.query.get('services')?.split(',') ?? [];
}
