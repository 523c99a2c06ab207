import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { jsonReply } from '../reply.ts';
import { filtersParameter } from '../query.ts';
import { apiRequestMs } from '../limits.ts';

const usageFilters: ReadonlySet<string> = new Set(['service', 'node']);

/** `/shoal/usage`: the figures of `shoal top` and of the dashboard's charts. */
export function usageRoutes({ control }: ApiParts): readonly Route[] {
  return [
    {
      method: 'GET',
      path: '/shoal/usage',
      role: 'read-only',
      deadlineMs: apiRequestMs,
      handle: async ({ context, request }) => {
        const filters = filtersParameter(request.query, usageFilters);
        const scope = { services: filters.get('service') ?? [], nodes: filters.get('node') ?? [] };
        return jsonReply(200, await control.cluster().usage.measure(context, scope));
      },
    },
  ];
}
