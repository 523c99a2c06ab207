// Keeps passwords and session cookies off plain HTTP on a route whose labels do not name `tls`.
import { defaultHost } from '../../../common/pure/routes/default-host.ts';
import { RouteLabel } from '../../../common/pure/labels/labels.ts';
import { routeLabel } from '../../../common/pure/routes/route-names.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { wildcardOf } from '../../../common/pure/routes/wildcard.ts';
import {
  RouteTls,
  UnnamedTls,
  type HttpRoute,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import type { StoreView } from '../../store/view.ts';

/** Marks a route of `spec` that has a password or a login, unless the route names `tls` or is marked already. */
export function withUnnamedTls(
  route: HttpRoute,
  { labels }: ServiceSpec,
  unnamedTls: UnnamedTls,
): HttpRoute {
  const { guards, name } = route;
  if (!guards || guards.unnamedTls || labels.has(routeLabel(RouteLabel.tls, name))) return route;
  const asks = guards.authSecret !== '' || guards.forwardAuth !== undefined;
  return asks ? { ...route, guards: { ...guards, unnamedTls } } : route;
}

/** Names a host whose password needs TLS, if no route of the cluster has TLS for that host. */
export function clearPasswordFault(view: StoreView, spec: ServiceSpec): string | undefined {
  for (const { name, hosts, guards } of routesOf(spec)) {
    if (guards?.unnamedTls !== UnnamedTls.tlsRequired) continue;
    const covered = tlsHosts(view, spec);
    const host = hosts
      .filter((one) => !guards.redirectFrom.includes(one))
      .find((one) => !covered.has(one) && !covered.has(wildcardOf(one)));
    if (host === undefined) continue;
    return `the password of ${host === defaultHost ? 'the default route' : host} would travel over plain HTTP: set "tls: auto" in its route (the label ${routeLabel(RouteLabel.tls, name)}), or "tls: off" if a proxy in front ends TLS or the network is private`;
  }
  return undefined;
}

function tlsHosts(view: StoreView, spec: ServiceSpec): ReadonlySet<string> {
  const others = view.servicesWithRoutes().map(({ current }) => current.spec);
  const routes = [spec, ...others.filter(({ name }) => name !== spec.name)].flatMap(routesOf);
  return new Set(routes.flatMap(({ tls, hosts }) => (tls === RouteTls.off ? [] : hosts)));
}
