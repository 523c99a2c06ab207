import type { MoveApi } from '../../../proto/ports/move-api.ts';
import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import type { Query } from '../query.ts';
import { shoalRoute } from '../shoal-route.ts';

/** The routes of `shoal rebalance`, `shoal node drain --wait` and `shoal cluster rm`. */
export function moveRoutes({ control }: ApiParts): readonly Route[] {
  const api = (): MoveApi => control.cluster().moves;
  return [
    shoalRoute('GET /shoal/nodes/:id/drain', ({ context, params }) =>
      api().drainProgress(context, params.id),
    ),
    shoalRoute('GET /shoal/nodes/:id/removal', ({ context, params }) =>
      control.cluster().removals.plan(context, params.id),
    ),
    shoalRoute(
      'POST /shoal/nodes/:id/copy-images',
      ({ context, params }) => control.cluster().removals.copyImages(context, params.id),
      { deadlineMs: undefined },
    ),
    shoalRoute('GET /shoal/rebalance', ({ context }) => api().rebalanceProgress(context)),
    shoalRoute('GET /shoal/rebalance/plan', ({ context, query }) =>
      api().planRebalance(context, servicesOf(query)),
    ),
    shoalRoute('POST /shoal/rebalance', ({ context, query }) =>
      api().rebalance(context, servicesOf(query)),
    ),
  ];
}

/** Reads `?services=web,api`. Only a missing parameter means all services. */
function servicesOf(query: Query<'services'>): readonly string[] {
  return query.get('services')?.split(',') ?? [];
}
