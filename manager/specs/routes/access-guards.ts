// The guards that decide who may see a route's pages, and the route that serves an address.
import { defaultHost } from '../../../common/pure/routes/default-host.ts';
import {
  GuardLabel,
  labelWord,
  LoginLabel,
  OpenLabel,
} from '../../../common/pure/labels/labels.ts';
import { labelsByRoute } from '../../../common/pure/routes/route-names.ts';
import { limitsAddresses } from '../../../common/pure/routes/service-routes.ts';
import { wildcardOf } from '../../../common/pure/routes/wildcard.ts';
import {
  newRouteGuards,
  type HttpRoute,
  type RouteGuards,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';

export interface AccessGuard {
  readonly name: string;
  readonly label: string;
  /** The fields that the label sets. Undefined if the guard is absent or admits everyone. */
  readonly of: (guards: RouteGuards) => Partial<RouteGuards> | undefined;
}

export const accessGuards: readonly AccessGuard[] = [
  {
    name: 'password',
    label: GuardLabel.auth,
    of: ({ authSecret, authSecretId }) => (authSecret ? { authSecret, authSecretId } : undefined),
  },
  {
    name: 'login',
    label: LoginLabel.forwardAuth,
    of: ({ forwardAuth }) => forwardAuth && { forwardAuth },
  },
  {
    name: 'allow list',
    label: GuardLabel.allow,
    of: ({ allow }) => (limitsAddresses(allow) ? { allow } : undefined),
  },
];

export function guardOf(route: HttpRoute, guard: AccessGuard): Partial<RouteGuards> | undefined {
  return guard.of(route.guards ?? newRouteGuards());
}

/** The guards of `route` that `other` lacks, or has in another form. Further identity headers of `other` make no difference. */
export function differingGuards(route: HttpRoute, other: HttpRoute): readonly AccessGuard[] {
  const passed = other.guards?.forwardAuth?.headers ?? [];
  const textOf = (one: HttpRoute, guard: AccessGuard): string | undefined =>
    JSON.stringify(guardOf(one, guard), (key, value: unknown) =>
      key === 'headers' ? undefined : value,
    );
  return accessGuards.filter((guard) => {
    const own = guardOf(route, guard);
    const lacksHeader = own?.forwardAuth?.headers.some((name) => !passed.includes(name)) === true;
    return own !== undefined && (lacksHeader || textOf(route, guard) !== textOf(other, guard));
  });
}

/** True if the spec says that everyone may use the route. */
export function isOpenOnPurpose({ labels }: ServiceSpec, { name }: HttpRoute): boolean {
  return labelWord(labelsByRoute(labels).get(name) ?? new Map(), OpenLabel.open) === 'true';
}

/** The hosts of a route that reach its tasks. The others only redirect. */
export function pageHosts({ hosts, guards }: HttpRoute): readonly string[] {
  return hosts.filter((host) => !guards?.redirectFrom.includes(host));
}

export type RouteLookup = (host: string, path: string) => HttpRoute | undefined;

/** Returns a function that picks the route of an address as the proxy does. */
export function routeLookup(routes: readonly HttpRoute[]): RouteLookup {
  const served = routes
    .toSorted((left, right) => right.path.length - left.path.length)
    .flatMap((route) => route.hosts.map((host) => ({ host, route })));
  const byHost = Map.groupBy(served, ({ host }) => host);
  return (host, path) => {
    const named = [host, wildcardOf(host)].flatMap((name) => byHost.get(name) ?? []);
    return (named.length > 0 ? named : (byHost.get(defaultHost) ?? []))
      .map(({ route }) => route)
      .find((route) => route.path === '/' || `${path}/`.startsWith(`${route.path}/`));
  };
}

export function addressText(host: string | undefined, path: string): string {
  return `${host}${path === '/' ? '' : path}`;
}
