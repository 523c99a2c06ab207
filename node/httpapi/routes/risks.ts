import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { shoalRoute } from '../shoal-route.ts';

/** `/shoal/risks`. Ids travel in the body, because they may contain a host path. */
export function riskRoutes({ control }: ApiParts): readonly Route[] {
  return [
    shoalRoute('GET /shoal/risks', ({ context }) => control.cluster().risks.list(context)),
    shoalRoute('POST /shoal/risks/accept', async ({ context, body }) => ({
      IDs: await control.cluster().risks.accept(context, (await body()).texts('IDs')),
    })),
    shoalRoute('POST /shoal/risks/unaccept', async ({ context, body }) => ({
      IDs: await control.cluster().risks.unaccept(context, (await body()).texts('IDs')),
    })),
  ];
}
