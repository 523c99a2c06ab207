import { ShoalError } from '../../../common/pure/errors.ts';
import type { Route, RouteHandler } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { timeParameter } from '../query.ts';
import { jsonReply } from '../reply.ts';
import { apiRequestMs } from '../limits.ts';

/** `/shoal/services/:id/explain` and `/shoal/timeline`. */
export function explainRoutes({ control }: ApiParts): readonly Route[] {
  const route = (path: string, handle: RouteHandler): Route => ({
    method: 'GET',
    path,
    role: 'read-only',
    handle,
    deadlineMs: apiRequestMs,
  });
  return [
    route('/shoal/services/:id/explain', async ({ params, context }) =>
      jsonReply(200, await control.cluster().explainService(context, params['id'] ?? '')),
    ),
    route('/shoal/timeline', async ({ request: { query }, context }) => {
      const selection = {
        service: query.get('service') ?? '',
        sinceMs: timeParameter(query, 'since'),
        limit: limitParameter(query),
      };
      return jsonReply(200, await control.cluster().timeline(context, selection));
    }),
  ];
}

function limitParameter(query: URLSearchParams): number | undefined {
  const text = query.get('limit') ?? '';
  if (text === '') return undefined;
  if (/^\d{1,9}$/.test(text)) return Number(text);
  const shown = JSON.stringify(text.slice(0, 64));
  throw new ShoalError('invalidArgument', `limit: ${shown} is not a number of entries`);
}
