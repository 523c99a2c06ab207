import { asId } from '../../../common/pure/ids.ts';
import type { NodeRouteReport } from '../../../proto/gen/routes.ts';
import { RouteTls, type HttpRoute, type RouteSettings } from '../../../proto/gen/specs.ts';
import type { RouteCertificate, RouteSummary, RouteTraffic } from '../../../proto/http/routes.ts';
import { endpointSetOf } from '../../dispatcher/endpoint-set.ts';
import { certificateProblems } from '../../https/status.ts';
import { tlsLabelValue } from '../../specs/route-labels.ts';
import { routeOwner } from '../../specs/routes.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

export function routeSummary(
  view: StoreView,
  row: ServiceRow,
  route: HttpRoute,
  certificates?: ReadonlyMap<string, RouteCertificate>,
): RouteSummary {
  const tlsHosts = route.tls === RouteTls.off ? [] : route.hosts;
  const Certificates = tlsHosts.flatMap((host) => certificates?.get(host) ?? []);
  const tasks = endpointSetOf(view, row.id, view.revision)?.endpoints.length ?? 0;
  const taken = route.hosts.flatMap((host) => {
    const owner = routeOwner(view, host, route.path);
    if (owner === undefined || owner === row.id) return [];
    const name = view.service(asId<'service'>(owner))?.current.spec.name ?? owner;
    return `service ${name} has taken ${host}${route.path}`;
  });
  const isIdle = tasks === 0 && taken.length < route.hosts.length;
  return {
    ServiceID: row.id,
    Service: row.current.spec.name,
    Hosts: route.hosts,
    Path: route.path,
    StripPath: route.stripPath,
    Port: route.port,
    Protocol: route.h2c ? 'h2c' : 'http',
    Sticky: route.sticky ? 'cookie' : 'none',
    TLS: tlsLabelValue(route),
    Tasks: tasks,
    Certificates,
    Problems: [
      ...taken,
      ...(isIdle ? ['no healthy task: requests get 503'] : []),
      ...certificateProblems(Certificates),
    ],
  };
}

export function routeUrls({ hosts, path, tls }: HttpRoute, settings: RouteSettings): string[] {
  const [scheme, port, implied] =
    tls === RouteTls.off ? ['http', settings.httpPort, 80] : ['https', settings.httpsPort, 443];
  return hosts.map((host) => `${scheme}://${host}${port === implied ? '' : `:${port}`}${path}`);
}

export function sumTraffic(reports: readonly NodeRouteReport[]): RouteTraffic {
  const sum = (read: (report: NodeRouteReport) => number): number =>
    reports.reduce((total, report) => total + read(report), 0);
  const buckets = new Map<number, number>();
  for (const { upperMs, count } of reports.flatMap(({ latencyBuckets }) => latencyBuckets))
    buckets.set(upperMs, (buckets.get(upperMs) ?? 0) + count);
  return {
    Nodes: reports.length,
    Requests: sum(({ requests }) => requests),
    ClientErrors: sum(({ clientErrors }) => clientErrors),
    ServerErrors: sum(({ serverErrors }) => serverErrors),
    Retries: sum(({ retries }) => retries),
    LatencySumMs: sum(({ latencySumMs }) => latencySumMs),
    LatencyBuckets: [...buckets]
      .map(([UpperMs, Count]) => ({ UpperMs, Count }))
      .toSorted((left, right) => left.UpperMs - right.UpperMs),
  };
}
