import { latencyText } from '../../../../common/pure/routes/latency-text.ts';
import type {
  RouteCertificate,
  RouteConfig,
  RouteDetails,
  RouteSummary,
} from '../../../../proto/http/routes.ts';
import { renderList } from '../../../render/format.ts';
import { compareNatural, printable } from '../../../render/text.ts';

/** The table of `route ls`. */
export function renderRouteList(
  routes: readonly RouteSummary[],
  format: string | undefined,
): string {
  const fields = ['Service', 'Hosts', 'Path', 'Port', 'TLS', 'Tasks', 'Problems'];
  const rows = routes
    .toSorted((left, right) => compareNatural(left.Service, right.Service))
    .map((route) => [
      route.Service,
      route.Hosts.join(','),
      route.Path,
      String(route.Port),
      route.TLS,
      String(route.Tasks),
      route.Problems.join('; '),
    ]);
  return renderList(fields, rows, format);
}

/** The text of `route inspect --pretty`. */
export function renderRoute(route: RouteDetails): string {
  const traffic = route.Traffic;
  const errors = `${traffic.ClientErrors} 4xx, ${traffic.ServerErrors} 5xx`;
  const routes = [route, ...(route.MoreRoutes ?? [])];
  const problems = new Set(routes.flatMap(({ Problems }) => Problems));
  return renderFacts([
    ['Service', route.Service],
    ...routes.flatMap(routeFacts),
    [route.MoreRoutes ? 'All requests' : 'Requests', `${traffic.Requests} (${errors})`],
    ['Latency', latencyText(traffic)],
    ...[...problems].map((problem) => ['Problem', problem] as const),
  ]);
}

function routeFacts(route: RouteSummary): (readonly [name: string, value: string])[] {
  return [
    ['Route', route.Name ?? ''],
    ...route.URLs.map((url) => ['URL', url] as const),
    ['Strip path', route.StripPath ? 'yes' : 'no'],
    ['Task port', `${route.Port} (${route.Protocol})`],
    ['Sticky', route.Sticky],
    ['Timeout', route.TimeoutSeconds ? `${route.TimeoutSeconds} s` : ''],
    ['TLS', route.TLS],
    ...route.Certificates.map((one) => ['Certificate', certificateText(one)] as const),
    ...(route.Guards ?? []).map((guard) => ['Guard', guard] as const),
    ['Healthy tasks', String(route.Tasks)],
  ];
}

function certificateText({
  Host,
  State,
  ExpiresAt,
  FailedAt,
  NextAttemptAt,
}: RouteCertificate): string {
  const part = (words: string, time = ''): string[] => (time === '' ? [] : [`${words} ${time}`]);
  return [
    `${Host}: ${State}`,
    ...part('expires', ExpiresAt),
    ...part('last failure', FailedAt),
    ...part(FailedAt ? 'next attempt' : 'renewal', NextAttemptAt),
  ].join(', ');
}

/** The text of `route config`. */
export function renderRouteSettings(settings: RouteConfig): string {
  return renderFacts([
    ['HTTP port', String(settings.HTTPPort)],
    ['HTTPS port', String(settings.HTTPSPort)],
    ['Trusted proxies', settings.TrustedProxies.join(', ') || 'none'],
    ['PROXY protocol', settings.ProxyProtocolFrom.join(', ')],
    [
      'Per client',
      settings.ClientConnections
        ? `${settings.ClientConnections} connections${settings.ClientConnectionsAuto ? ', when the proxy is nearly full' : ''}`
        : '',
    ],
    ['Access log', settings.AccessLog ? 'on' : 'off'],
    ['ACME directory', settings.ACMEDirectoryInUse || 'none'],
    ['ACME contact', settings.ACMEContact || 'none'],
    ['ACME trusted CA', settings.ACMETrustedCA === '' ? 'public roots' : 'custom'],
  ]);
}

/** Aligns the values in one column, and leaves out the empty ones. */
function renderFacts(facts: readonly (readonly [name: string, value: string])[]): string {
  const width = Math.max(...facts.map(([name]) => name.length)) + 2;
  return facts
    .filter(([, value]) => value !== '')
    .map(([name, value]) => `${`${name}:`.padEnd(width)}${printable(value)}\n`)
    .join('');
}
