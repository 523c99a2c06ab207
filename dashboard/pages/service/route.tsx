import { RecentTrafficRows } from './recent-traffic.tsx';
import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';

import { latencyText } from '../../../common/pure/routes/latency-text.ts';
import type { RouteTraffic, RouteSummary } from '../../../proto/http/routes.ts';
import { useRoute } from '../../api/use-live.ts';
import { Card } from '../../components/card.tsx';
import { Facts } from '../../components/facts.tsx';
import { count, number } from '../../model/format.ts';
import { guardText } from '../../model/http-routes.ts';

/** Requests cause no events, so the card asks again at this interval. */
const pollMs = 5000;
const problemsShown = 4;

/** The service's HTTP routes, with their requests, errors and latency summed over the nodes. */
export function RouteCard({ serviceId: id }: { readonly serviceId: string }): VNode {
  const { data: route, error } = useRoute('GET /shoal/routes/:id', { id }, id, pollMs);
  const traffic = route?.Traffic;
  const rate = useRate(traffic);
  const routes = route ? [route, ...(route.MoreRoutes ?? [])] : [];
  const problems = [...new Set(routes.flatMap(({ Problems }) => Problems))];
  return (
    <Card title={routes.length > 1 ? 'HTTP routes' : 'HTTP route'}>
      {[...(error === undefined ? [] : [error]), ...firstProblems(problems)].map((problem) => (
        <p key={problem} class="notice warn">
          {problem}
        </p>
      ))}
      {route && traffic && (
        <Facts
          rows={{
            ...Object.fromEntries(routes.flatMap(routeRows)),
            Requests: `${number(traffic.Requests)} on ${count(traffic.Nodes, 'node')}`,
            Rate: rate === undefined ? '' : `${number(rate)} per second`,
            'Client errors': share(traffic.ClientErrors, traffic),
            'Server errors': share(traffic.ServerErrors, traffic),
            Latency: latencyText(traffic),
          }}
        />
      )}
      {route?.Recent && <RecentTrafficRows recent={route.Recent} />}
    </Card>
  );
}

function routeRows(route: RouteSummary): [string, string | undefined][] {
  return Object.entries({
    Address: route.URLs.join(', '),
    'Sent to': `port ${route.Port}${route.StripPath ? `, without ${route.Path}` : ''}`,
    TLS: route.TLS,
    Guards: route.Guards?.map(guardText).join('\n'),
    Timeout: route.TimeoutSeconds ? `${route.TimeoutSeconds} s` : undefined,
  }).map(([title, text]) => [route.Name ? `${title} (${route.Name})` : title, text]);
}

function firstProblems(problems: readonly string[]): readonly string[] {
  const hidden = problems.length - problemsShown;
  if (hidden <= 1) return problems;
  return [
    ...problems.slice(0, problemsShown),
    `${count(hidden, 'more problem')}: see shoal route inspect`,
  ];
}

function share(errors: number, { Requests }: RouteTraffic): string {
  return errors === 0 ? '0' : `${number(errors)} (${number((errors / Requests) * 100)}%)`;
}

/** Returns the requests per second between the last two counts; undefined while they do not come from the same proxies. */
function useRate(traffic: RouteTraffic | undefined): number | undefined {
  const [last, setLast] = useState<{ traffic: RouteTraffic; atMs: number; rate?: number }>();
  useEffect(() => {
    if (traffic === undefined) return;
    const atMs = performance.now();
    setLast((old) => {
      if (old?.traffic.Nodes !== traffic.Nodes || traffic.Requests < old.traffic.Requests)
        return { traffic, atMs };
      const rate = ((traffic.Requests - old.traffic.Requests) * 1000) / (atMs - old.atMs);
      return { traffic, atMs, rate };
    });
  }, [traffic]);
  return last?.rate;
}
