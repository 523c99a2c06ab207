import { authorizeRun } from '../../../manager/access/roles/operator-services.ts';
import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { shoalRoute } from '../shoal-route.ts';

/** The route of `shoal service promote`. */
export function rolloutRoutes({ control }: ApiParts): readonly Route[] {
  return [
    shoalRoute('POST /shoal/services/:id/promote', async (call) => {
      const api = control.cluster();
      const ref = await authorizeRun(api, call, call.params.id);
      return { ID: await api.promoteService(call.context, ref) };
    }),
  ];
}
