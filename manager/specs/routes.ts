import {
  newRouteSettings,
  RouteTls,
  type HttpRoute,
  type RouteSettings,
} from '../../proto/gen/specs.ts';
import type { Claim } from '../../proto/gen/changeset.ts';
import { giveBack, take } from '../store/ops.ts';
import type { ServiceRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';

/** Claim space of a host with a path prefix, such as `shop.example.com/api`. Services own them. */
const routeSpace = 'route';

/** Returns the cluster's route settings, with the default ports filled in. */
export function routeSettingsOf(view: StoreView): RouteSettings {
  return withDefaultPorts(view.cluster()?.spec.routes ?? newRouteSettings());
}

export function withDefaultPorts(settings: RouteSettings): RouteSettings {
  return { ...settings, httpPort: settings.httpPort || 80, httpsPort: settings.httpsPort || 443 };
}

/** Returns the TCP ports that every node opens for a route. */
export function portsOfRoute(route: HttpRoute | undefined, settings: RouteSettings): number[] {
  if (route === undefined) return [];
  return route.tls === RouteTls.off ? [settings.httpPort] : [settings.httpPort, settings.httpsPort];
}

/** Returns the id of the service that has claimed a host with a path prefix. */
export function routeOwner(view: StoreView, host: string, path: string): string | undefined {
  return view.claimOwner(routeSpace, host + path);
}

/**
 * Returns a service's route with only the hosts that it has claimed; undefined if there are none. An automatic rollback can restore a
 * host that another service has taken in the meantime, and a renamed service starts before it gets its hosts.
 */
export function servedRoute(view: StoreView, { id, current }: ServiceRow): HttpRoute | undefined {
  const { route } = current.spec;
  if (route === undefined) return undefined;
  const hosts = route.hosts.filter((host) => routeOwner(view, host, route.path) === id);
  return hosts.length === 0 ? undefined : { ...route, hosts };
}

/** Returns the hosts that both routes name with the same path. */
export function commonHosts(one: HttpRoute | undefined, other: HttpRoute | undefined): string[] {
  return one && one.path === other?.path
    ? one.hosts.filter((host) => other.hosts.includes(host))
    : [];
}

/**
 * Returns the claims that give a service the free hosts of `route`, and release those that `route` does not name.
 *
 * @param removedIds the services that the same change set removes first
 */
export function routeClaims(
  view: StoreView,
  id: string,
  route: HttpRoute | undefined,
  removedIds?: ReadonlySet<string>,
): Claim[] {
  const isFree = (owner?: string): boolean =>
    owner === undefined || removedIds?.has(owner) === true;
  const wanted = route?.hosts.map((host) => host + route.path) ?? [];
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
