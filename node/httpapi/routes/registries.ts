import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { shoalRoute } from '../shoal-route.ts';

/** `/shoal/registries`: the cluster's registry logins. No route returns a password. */
export function registryRoutes({ control }: ApiParts): readonly Route[] {
  return [
    shoalRoute('GET /shoal/registries', ({ context }) => control.cluster().logins.list(context)),
    shoalRoute('POST /shoal/registries', async ({ context, body }) => {
      const fields = await body();
      const registry = await control.cluster().logins.put(context, {
        registry: fields.text('Registry'),
        username: fields.text('Username'),
        password: fields.text('Password'),
      });
      return { Registry: registry };
    }),
    shoalRoute('DELETE /shoal/registries/**:name', ({ params, context }) =>
      control.cluster().logins.remove(context, params.name),
    ),
  ];
}
