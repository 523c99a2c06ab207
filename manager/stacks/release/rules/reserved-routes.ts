// Addresses at which requests get 503 while a release runs. A host that passes from one service to another keeps its certificate
// that way, and a guarded path is not served by the route above it.
import { ReleaseState, Table } from '../../../../proto/gen/objects.ts';
import { RouteTls, type HttpRoute, type ServiceSpec } from '../../../../proto/gen/specs.ts';
import { pageHosts, routeLookup } from '../../../specs/routes/access-guards.ts';
import { commonHosts, routeOwner, servedRoutes } from '../../../specs/routes/routes.ts';
import type { StoreEvent } from '../../../store/events.ts';
import type { StoreView } from '../../../store/view.ts';
import { activeRelease, latestRelease, partsOf } from '../../rules/stack.ts';
import { restrictsAccess, routesOf } from '../../../../common/pure/routes/service-routes.ts';

/** The reserved hosts with their route, by the names of its service and of itself. */
export function reservedRoutes(view: StoreView): ReadonlyMap<string, HttpRoute> {
  const reserved = new Map<string, HttpRoute>();
  const reserve = (key: string, route: HttpRoute): void => {
    const isTaken = (host: string): boolean =>
      routeOwner(view, host, route.path) !== undefined ||
      commonHosts([{ ...route, hosts: [host] }], [...reserved.values()]).length > 0;
    const hosts = route.hosts.filter((host) => !isTaken(host));
    if (hosts.length > 0) reserved.set(key, { ...route, hosts });
  };
  for (const release of view.rows(Table.stacks).flatMap((stack) => latestRelease(stack) ?? [])) {
    // A failed release keeps its parts until its guarded paths are covered.
    const parts = release.state === ReleaseState.releaseSucceeded ? [] : partsOf(view, release);
    const old = parts.flatMap(({ before }) => before ?? []);
    const next = parts.flatMap(({ spec }) => spec.service ?? []);
    for (const spec of release.endedAtMs === 0 ? old : [])
      for (const route of routesOf(spec)) {
        const hosts = commonHosts([route], next.flatMap(routesOf));
        reserve(spec.name + (route.name && `/${route.name}`), {
          ...route,
          hosts,
          guards: undefined,
        });
      }
    for (const [index, route] of coveredGuards(view, [...old, ...next]).entries())
      reserve(`${release.id}/${index}`, route);
  }
  return reserved;
}

/** The guarded routes, with the hosts at which another route would serve their path. They need no certificate of their own. */
function coveredGuards(view: StoreView, specs: readonly ServiceSpec[]): readonly HttpRoute[] {
  const guarded = specs.flatMap(routesOf).filter(restrictsAccess);
  if (guarded.length === 0) return [];
  const routeAt = routeLookup(view.servicesWithRoutes().flatMap((row) => servedRoutes(view, row)));
  return guarded.map((route) => ({
    ...route,
    hosts: pageHosts(route).filter((host) => routeAt(host, route.path)),
    tls: RouteTls.off,
    rules: undefined,
  }));
}

/** True if an event can change which routes are served or reserved. A service's claims change with its spec or its endpoint. */
export function affectsRoutes({ table, before, after }: StoreEvent): boolean {
  if (table === Table.stacks) return activeRelease(before)?.id !== activeRelease(after)?.id;
  if (table === Table.releaseParts)
    return after === undefined && before?.spec.service?.route !== undefined;
  if (table !== Table.services) return false;
  const hasRoute = (before?.current.spec.route ?? after?.current.spec.route) !== undefined;
  return hasRoute && (before?.current !== after?.current || before?.endpoint !== after?.endpoint);
}
