import type { RouteApi } from '../../../common/ports/route-api.ts';
import { JsonFields } from '../../../proto/http/json-fields.ts';
import { readJsonBody } from '../body.ts';
import type { Call, Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { jsonReply } from '../reply.ts';
import { readRouteSettings, writeRouteSettings } from '../shapes/route-settings.ts';
import { apiRequestMs } from '../limits.ts';

/** The API of `shoal route`: the HTTP routes of services, and the cluster's settings for them. */
export function httpRouteRoutes({ control }: ApiParts): readonly Route[] {
  const route = (
    method: 'GET' | 'POST',
    path: string,
    ask: (routes: RouteApi, call: Call) => Promise<object>,
  ): Route => ({
    method,
    path,
    role: method === 'GET' ? 'read-only' : 'admin',
    deadlineMs: apiRequestMs,
    handle: async (call) => jsonReply(200, await ask(control.cluster().routes, call)),
  });
  return [
    route('GET', '/shoal/routes', (routes, { context }) => routes.list(context)),
    route('GET', '/shoal/routes/:id', (routes, { context, params }) =>
      routes.inspect(context, params['id'] ?? ''),
    ),
    route('GET', '/shoal/route-ca', async (routes, { context }) => ({
      Root: await routes.internalRoot(context),
    })),
    route('GET', '/shoal/route-settings', async (routes, { context }) =>
      writeRouteSettings(await routes.settings(context)),
    ),
    route('POST', '/shoal/route-settings', async (routes, call) => {
      const changed = readRouteSettings(new JsonFields(await readJsonBody(call)));
      return writeRouteSettings(await routes.updateSettings(call.context, changed));
    }),
  ];
}
