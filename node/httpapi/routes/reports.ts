import { ShoalError } from '../../../common/pure/errors.ts';
import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { filtersParameter, type Query, timeParameter } from '../query.ts';
import { shoalRoute } from '../shoal-route.ts';

const usageFilters: ReadonlySet<string> = new Set(['service', 'node']);

/** The routes that only report on the cluster. */
export function reportRoutes({ control, doctor }: ApiParts): readonly Route[] {
  return [
    ...(doctor ? [shoalRoute('GET /shoal/doctor', ({ context }) => doctor.run(context))] : []),
    shoalRoute('GET /shoal/services/:id/explain', ({ params, context }) =>
      control.cluster().explainService(context, params.id),
    ),
    shoalRoute('GET /shoal/timeline', ({ query, context }) => {
      const selection = {
        service: query.get('service') ?? '',
        sinceMs: timeParameter(query, 'since'),
        limit: limitParameter(query),
      };
      return control.cluster().timeline(context, selection);
    }),
    shoalRoute('GET /shoal/usage', ({ query, context }) => {
      const filters = filtersParameter(query, usageFilters);
      const scope = { services: filters.get('service') ?? [], nodes: filters.get('node') ?? [] };
      return control.cluster().usage.measure(context, scope);
    }),
  ];
}

function limitParameter(query: Query<'limit'>): number | undefined {
  const text = query.get('limit') ?? '';
  if (text === '') return undefined;
  if (/^\d{1,9}$/.test(text)) return Number(text);
  const shown = JSON.stringify(text.slice(0, 64));
  throw new ShoalError('invalidArgument', `limit: ${shown} is not a number of entries`);
}
