import { formatRfc3339 } from '../../../common/pure/rfc3339.ts';
import { JsonFields } from '../../../proto/http/json-fields.ts';
import { readJsonBody } from '../body.ts';
import type { Route, RouteHandler } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { emptyReply, jsonReply } from '../reply.ts';
import { apiRequestMs } from '../limits.ts';

/** `/shoal/registries`: the cluster's registry logins. No route returns a password. */
export function registryRoutes({ control }: ApiParts): readonly Route[] {
  const route = (method: Route['method'], path: string, handle: RouteHandler): Route => ({
    method,
    path,
    role: 'admin',
    handle,
    deadlineMs: apiRequestMs,
  });
  return [
    route('GET', '/shoal/registries', async ({ context }) => {
      const logins = await control.cluster().logins.list(context);
      return jsonReply(
        200,
        logins.map(({ registry, username, updatedAtMs }) => ({
          Registry: registry,
          Username: username,
          UpdatedAt: formatRfc3339(updatedAtMs),
        })),
      );
    }),
    route('POST', '/shoal/registries', async (call) => {
      const fields = new JsonFields(await readJsonBody(call));
      const registry = await control.cluster().logins.put(call.context, {
        registry: fields.text('Registry'),
        username: fields.text('Username'),
        password: fields.text('Password'),
      });
      return jsonReply(200, { Registry: registry });
    }),
    route('DELETE', '/shoal/registries/**:name', async ({ params, context }) => {
      await control.cluster().logins.remove(context, params['name'] ?? '');
      return emptyReply(204);
    }),
  ];
}
