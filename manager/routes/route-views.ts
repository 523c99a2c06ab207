import { asId } from '../../common/pure/ids.ts';
import { LoginLabel, GuardLabel } from '../../common/pure/labels/labels.ts';
import { Table } from '../../proto/gen/objects.ts';
import type { NodeRouteReport } from '../../proto/gen/routes.ts';
import { RouteTls, type HttpRoute, type RouteSettings } from '../../proto/gen/specs.ts';
import type { RouteCertificate, RouteSummary, RouteTraffic } from '../../proto/http/routes.ts';
import { endpointSetOf } from '../agents/dispatcher/endpoint-set.ts';
import { certificateProblems } from '../https/status.ts';
import { loginOutage } from '../reports/problems/routes.ts';
import { engineDoubt } from '../reports/timeline/engine-outage.ts';
import { lacksEngine } from '../specs/tasks/serving.ts';
import { guardLabelsOf } from '../specs/routes/guard-labels.ts';
import { tlsLabelValue } from '../specs/routes/route-labels.ts';
import { routeOwner, routeSettingsOf } from '../specs/routes/routes.ts';
import type { ServiceRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { dormantLabelWarning } from '../controlapi/validate/dormant-labels.ts';
import {
  listedPorts,
  routesOf,
  maintenanceOfRoute,
} from '../../common/pure/routes/service-routes.ts';
import { labelsByRoute } from '../../common/pure/routes/route-names.ts';

interface Views {
  /** What the caller may see. */
  readonly view: StoreView;
  /** The whole store, because a login service may belong to a stack that the caller cannot see. */
  readonly whole: StoreView;
}

export function routeSummary(
  { view, whole }: Views,
  row: ServiceRow,
  route: HttpRoute,
  certificates?: ReadonlyMap<string, RouteCertificate>,
): RouteSummary {
  const labels =
    labelsByRoute(row.current.spec.labels).get(route.name) ?? new Map<string, string>();
  const tlsHosts = route.tls === RouteTls.off ? [] : route.hosts;
  const Certificates = tlsHosts.flatMap((host) => certificates?.get(host) ?? []);
  const set = endpointSetOf(view, row.id, view.revision);
  const index = routesOf(set).findIndex(({ name }) => name === route.name);
  const endpoints = set?.endpoints.filter((one) => listedPorts(one)[index]?.port !== 0) ?? [];
  const doubts = endpoints.flatMap(({ taskId }) => {
    const task = view.task(asId<'task'>(taskId));
    return task && lacksEngine(view, task) ? `a task ${engineDoubt(view, task)}` : [];
  });
  const taken = route.hosts.flatMap((host) => {
    const owner = routeOwner(view, host, route.path);
    if (owner === undefined || owner === row.id) return [];
    const name = view.service(asId<'service'>(owner))?.current.spec.name;
    return `${name === undefined ? 'another service' : `service ${name}`} has taken ${host}${route.path}`;
  });
  const login = route.guards?.forwardAuth;
  const outage = login && loginOutage(whole, row, login);
  const closure = maintenanceOfRoute(set?.maintenance, route);
  const holds = row.current.spec.scaling?.min === 0;
  const isIdle = endpoints.length === 0 && !holds && taken.length < route.hosts.length;
  return {
    ServiceID: row.id,
    Service: row.current.spec.name,
    ...(route.name !== '' && { Name: route.name }),
    Hosts: route.hosts,
    Path: route.path,
    StripPath: route.stripPath,
    Port: route.port,
    Protocol: route.h2c ? 'h2c' : 'http',
    Sticky: route.sticky ? 'cookie' : 'none',
    TLS: tlsLabelValue(route),
    ...(route.guards && { Guards: guardTexts(route, labels) }),
    ...(route.timeoutMs > 0 && { TimeoutSeconds: route.timeoutMs / 1000 }),
    Tasks: endpoints.length - doubts.length,
    Certificates,
    Problems: [
      ...taken,
      ...(closure
        ? [
            `its stack is ${closure.isClosedCopy ? 'a copy without --allow visitors' : 'in maintenance'}: visitors get 503`,
          ]
        : []),
      ...new Set(doubts),
      ...(isIdle ? ['no healthy task: requests get 503'] : []),
      ...(outage ? [`${outage}: requests get 503`] : []),
      ...(route.guards ? [] : guardLabelsOf(labels).map(dormantLabelWarning)),
      ...guardProblems(view, route),
      ...certificateProblems(Certificates),
    ],
    URLs: routeUrls(route, routeSettingsOf(view)),
  };
}

function guardTexts({ guards }: HttpRoute, labels: ReadonlyMap<string, string>): string[] {
  return [...guardLabelsOf(labels), ...(guards?.forwardAuth ? [LoginLabel.forwardAuth] : [])].map(
    (name) => `${name.replace('shoal.http.', '')}=${labels.get(name)?.trim()}`,
  );
}

function guardProblems(view: StoreView, { guards }: HttpRoute): string[] {
  // An automatic rollback can restore a route whose secret is gone.
  if (!guards?.authSecretId || view.row(Table.secrets, guards.authSecretId)) return [];
  return [`secret ${guards.authSecret} of ${GuardLabel.auth} was removed: requests get 503`];
}

/** Leaves out the hosts that only redirect. */
function routeUrls({ hosts, path, tls, guards }: HttpRoute, settings: RouteSettings): string[] {
  const [scheme, port, implied] =
    tls === RouteTls.off ? ['http', settings.httpPort, 80] : ['https', settings.httpsPort, 443];
  return hosts
    .filter((host) => guards?.redirectFrom.includes(host) !== true)
    .map((host) => `${scheme}://${host}${port === implied ? '' : `:${port}`}${path}`);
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
