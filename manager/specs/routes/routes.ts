import {
  newMaintenance,
  newRouteSettings,
  RouteTls,
  type HttpRoute,
  type Maintenance,
  type RouteSettings,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import type { Claim } from '../../../proto/gen/changeset.ts';
import { giveBack, take } from '../../store/ops.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { asId } from '../../../common/pure/ids.ts';
import { restrictsAccess, routesOf } from '../../../common/pure/routes/service-routes.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { isClosedCopy } from '../../stacks/rules/stack-copy.ts';

type Routes = readonly HttpRoute[];

/** Claim space of a host with a path prefix, such as `shop.example.com/api`. Services own them. */
const routeSpace = 'route';

/** Returns the cluster's route settings, with the default ports filled in. */
export function routeSettingsOf(view: StoreView): RouteSettings {
  return withDefaultPorts(view.cluster()?.spec.routes ?? newRouteSettings());
}

export function maintenanceOf(view: StoreView, stack: string): Maintenance | undefined {
  return view.row(Table.maintenances, stack)?.spec;
}

/** Why a service's routes do not serve visitors: its stack is in maintenance, or is a closed copy. */
export function closureOf(view: StoreView, spec: ServiceSpec): Maintenance | undefined {
  const stack = spec.labels.get(stackNamespaceLabel) ?? '';
  const isClosed = isClosedCopy(view, stack) && !routesOf(spec).every(restrictsAccess);
  const message = 'This copy of a site is closed until it is deployed with --allow visitors.';
  return (
    maintenanceOf(view, stack) ??
    (isClosed ? newMaintenance({ isClosedCopy: true, message, retryAfterSeconds: 60 }) : undefined)
  );
}

export function withDefaultPorts(settings: RouteSettings): RouteSettings {
  return { ...settings, httpPort: settings.httpPort || 80, httpsPort: settings.httpsPort || 443 };
}

/** Returns the TCP ports that every node opens for these routes. */
export function portsOfRoutes(routes: Routes, { httpPort, httpsPort }: RouteSettings): number[] {
  if (routes.length === 0) return [];
  return routes.every(({ tls }) => tls === RouteTls.off) ? [httpPort] : [httpPort, httpsPort];
}

/** Returns the id of the service that has claimed a host with a path prefix. */
export function routeOwner(view: StoreView, host: string, path: string): string | undefined {
  return view.claimOwner(routeSpace, host + path);
}

/**
 * Returns a service's routes with only the hosts that it has claimed. An automatic rollback can restore a host that another service has taken
 * in the meantime, and a renamed service starts before it gets its hosts. A route without hosts still serves forward auth.
 */
export function servedRoutes(view: StoreView, { id, current }: ServiceRow): Routes {
  return routesOf(current.spec).map((route) => ({
    ...route,
    hosts: route.hosts.filter((host) => routeOwner(view, host, route.path) === id),
  }));
}

export function namedRoute(view: StoreView, id: string, name: string): HttpRoute | undefined {
  return routesOf(view.service(asId<'service'>(id))?.current.spec).find((one) => one.name === name);
}

/** Returns the hosts that both lists name with the same path. */
export function commonHosts(some: Routes, others: Routes): string[] {
  const named = new Set(others.flatMap(({ hosts, path }) => hosts.map((host) => host + path)));
  return some.flatMap(({ hosts, path }) => hosts.filter((host) => named.has(host + path)));
}

/** Returns the route of `before` that `route` of `after` continues. Names count last, because a list's order can change them. */
export function formerRoute(
  route: HttpRoute,
  before: Routes,
  after: Routes,
): HttpRoute | undefined {
  const kept = before.find((old) => commonHosts([old], [route]).length > 0);
  if (kept !== undefined) return kept;
  const gone = before.filter((old) => commonHosts(after, [old]).length === 0);
  return gone.find((one) => one.port === route.port) ?? gone.find((one) => one.name === route.name);
}

/**
 * Returns the claims that give a service the free hosts of `routes`, and release all others.
 *
 * @param removedIds the services that the same change set removes first
 */
export function routeClaims(
  view: StoreView,
  id: string,
  routes: Routes,
  removedIds?: ReadonlySet<string>,
): Claim[] {
  const isFree = (owner?: string): boolean =>
    owner === undefined || removedIds?.has(owner) === true;
  const wanted = routes.flatMap(({ hosts, path }) => hosts.map((host) => host + path));
  return [
    ...wanted
      .filter((key) => isFree(view.claimOwner(routeSpace, key)))
      .map((key) => take(routeSpace, key, id)),
    ...view
      .claimsOf(id)
      .filter(({ space, key }) => space === routeSpace && !wanted.includes(key))
      .map(({ key }) => giveBack(routeSpace, key, id)),
  ];
}

/** The longest timeout that a task's routes set, or 0. Its change replaces no task, so the task's own spec may be out of date. */
export function longestTimeoutMs(view: StoreView, { serviceId, revision }: TaskRow): number {
  const { previous, current } = view.service(serviceId) ?? {};
  const routes = [revision.spec, previous?.spec, current?.spec].flatMap(routesOf);
  return Math.max(0, ...routes.map(({ timeoutMs }) => timeoutMs));
}

/** True if a node that ignored the service's rules could let a visitor in, or pass for someone else. */
export function dependsOnRules(routes: Routes): boolean {
  return routes.some(
    ({ guards, rules }) =>
      guards?.forwardAuth !== undefined || Boolean(rules?.requestHeaders.length),
  );
}
