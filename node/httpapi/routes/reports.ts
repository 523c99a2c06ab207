import { parseDuration } from '../../../common/pure/time/duration.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { type HistoryRange, historyRanges } from '../../../common/pure/time/history-ranges.ts';
import type { Route } from '../call.ts';
import type { ApiParts } from '../parts.ts';
import { filtersParameter, flagParameter, type Query, timeParameter } from '../query.ts';
import { shoalRoute } from '../shoal-route.ts';
import { deadlines } from '../../deadlines.ts';

const usageFilters: ReadonlySet<string> = new Set(['service', 'node']);

/** The routes that only report on the cluster. */
export function reportRoutes({ control, doctor }: ApiParts): readonly Route[] {
  // The doctor limits each of its steps. With slow nodes, their sum exceeds the default deadline.
  const slow = { deadlineMs: deadlines.longRequestMs };
  return [
    ...(doctor
      ? [shoalRoute('GET /shoal/doctor', ({ context }) => doctor.run(context), slow)]
      : []),
    shoalRoute('GET /shoal/services/:id/explain', ({ params, context }) =>
      control.cluster().explainService(context, params.id),
    ),
    shoalRoute('GET /shoal/timeline', ({ query, context }) => {
      const selection = {
        service: query.get('service') ?? '',
        sinceMs: timeParameter(query, 'since'),
        limit: limitParameter(query),
        omitsRoutine: flagParameter(query, 'no-routine'),
      };
      return control.cluster().timeline(context, selection);
    }),
    shoalRoute('GET /shoal/usage', ({ query, context }) => {
      const filters = filtersParameter(query, usageFilters);
      const scope = { services: filters.get('service') ?? [], nodes: filters.get('node') ?? [] };
      return control.cluster().usage.measure(context, scope);
    }),
    shoalRoute('GET /shoal/usage/disks', ({ query, context }) => {
      const age = parseDuration(query.get('max-age') || '5m');
      if (age === undefined) throw new ShoalError('invalidArgument', 'max-age is not a duration');
      const nodes = query.get('nodes')?.split(',').filter(Boolean) ?? [];
      return control.cluster().usage.disks(context, nodes, age / 1e6);
    }),
    shoalRoute('GET /shoal/usage/hosts', ({ context }) => control.cluster().history.hosts(context)),
    shoalRoute('GET /shoal/services/:id/history', ({ params, query, context }) =>
      control.cluster().history.ofService(context, params.id, rangeParameter(query)),
    ),
    shoalRoute('GET /shoal/nodes/:id/history', ({ params, query, context }) =>
      control.cluster().history.ofNode(context, params.id, rangeParameter(query)),
    ),
  ];
}

function limitParameter(query: Query<'limit'>): number | undefined {
  const text = query.get('limit') ?? '';
  if (text === '') return undefined;
  if (/^\d{1,9}$/.test(text)) return Number(text);
  const shown = JSON.stringify(text.slice(0, 64));
  throw new ShoalError('invalidArgument', `limit: ${shown} is not a number of entries`);
}

function rangeParameter(query: Query<'range'>): HistoryRange {
  const text = query.get('range') || '15m';
  const ranges = Object.keys(historyRanges) as HistoryRange[];
  const range = ranges.find((one) => parseDuration(one) === parseDuration(text));
  if (range !== undefined) return range;
  const shown = JSON.stringify(text.slice(0, 64));
  const known = ranges.join(', ');
  throw new ShoalError('invalidArgument', `range: ${shown} is not one of ${known}`);
}
