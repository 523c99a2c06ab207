import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { shoalRoute } from '../shoal-route.ts';

/** `/shoal/addresses`: the cluster's floating addresses. */
export function addressRoutes({ control }: ApiParts): readonly Route[] {
  return [
    shoalRoute('GET /shoal/addresses', ({ context }) => control.cluster().addresses.list(context)),
    shoalRoute('POST /shoal/addresses', async ({ context, body }) => {
      const fields = await body();
      await control
        .cluster()
        .addresses.add(context, fields.text('Address'), fields.flag('Provider'));
    }),
    shoalRoute('DELETE /shoal/addresses/:name', ({ params, context }) =>
      control.cluster().addresses.remove(context, params.name),
    ),
  ];
}
