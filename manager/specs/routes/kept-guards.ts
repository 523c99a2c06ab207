// Gives one version of a service the access guards of another, so that a guard can come before its code and outlast it.
import {
  GuardLabel,
  LoginLabel,
  RouteLabel,
  RuleLabel,
} from '../../../common/pure/labels/labels.ts';
import {
  isRouteLabel,
  labelsByRoute,
  routeLabel,
} from '../../../common/pure/routes/route-names.ts';
import { wildcardOf } from '../../../common/pure/routes/wildcard.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import {
  newRouteGuards,
  newRouteRules,
  RouteTls,
  UnnamedTls,
  type HttpRoute,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { compareText } from '../../store/order.ts';
import {
  differingGuards,
  guardOf,
  pageHosts,
  routeLookup,
  type AccessGuard,
} from './access-guards.ts';
import { withIdentityHeaders } from './forward-auth.ts';
import { continuedRoutes } from './lost-guards.ts';

/** A route with its labels in their plain form. */
export interface LabelledRoute {
  readonly route: HttpRoute;
  readonly labels: ReadonlyMap<string, string>;
}

interface Options {
  /** Whether a guard of `source` replaces one of its kind that the route has. By default it does. */
  readonly replaces?: (guard: AccessGuard, source: HttpRoute) => boolean;
  /** The routes of the other services. If they are given, a guarded address that no route names gets a route of its own. */
  readonly beside?: readonly HttpRoute[] | undefined;
}

/** An address, with the guards that its route lacks and its route among the sources has. */
interface Need {
  readonly host: string;
  readonly path: string;
  readonly source: LabelledRoute;
  readonly guards: readonly AccessGuard[];
}

export function labelledRoutes(spec: ServiceSpec): readonly LabelledRoute[] {
  const labels = labelsByRoute(spec.labels);
  return routesOf(spec).map((route) => ({ route, labels: labels.get(route.name) ?? new Map() }));
}

/** Replaces or adds the routes with the names of `changed`, and removes those in `dropped`, with their labels. */
export function withRoutes(
  spec: ServiceSpec,
  changed: readonly LabelledRoute[],
  dropped: readonly HttpRoute[] = [],
): ServiceSpec {
  if (changed.length + dropped.length === 0) return spec;
  const labels = new Map([...spec.labels].filter(([label]) => !isRouteLabel(label)));
  const byName = new Map(labelsByRoute(spec.labels));
  for (const one of changed) byName.set(one.route.name, one.labels);
  for (const { name } of dropped) byName.delete(name);
  for (const [name, own] of byName)
    for (const [label, value] of own) labels.set(routeLabel(label, name), value);
  const all = [...routesOf(spec), ...changed.map(({ route }) => route)].filter(
    (route) => !dropped.includes(route),
  );
  const routes = [...new Map(all.map((one) => [one.name, one])).values()];
  const [route, ...moreRoutes] = withIdentityHeaders(
    routes.toSorted((left, right) => compareText(left.name, right.name)),
  );
  return { ...spec, labels, route, moreRoutes };
}

/**
 * Gives each address of `spec` the guards that it has in `sources`, and removes none. Returns `spec` itself if it has them all.
 * A route whose hosts need different guards is split.
 */
export function withGuardsOf(
  spec: ServiceSpec,
  sources: readonly ServiceSpec[],
  { replaces = () => true, beside }: Options = {},
): ServiceSpec {
  const theirs = new Map(sources.flatMap(labelledRoutes).map((one) => [one.route, one]));
  const sourceAt = routeLookup([...theirs.keys()]);
  const serverAt = routeLookup([...routesOf(spec), ...(beside ?? [])]);
  const successors = new Map(
    continuedRoutes(
      routesOf(spec),
      routesOf(sources.find(({ name }) => name === spec.name)),
    ).filter(([was, is]) => was.path === is.path),
  );
  const names = new Set(labelsByRoute(spec.labels).keys());
  const changed = labelledRoutes(spec).flatMap((own) => {
    const { route } = own;
    const needAt = ({ host, path }: Pick<Need, 'host' | 'path'>): Need => {
      const source = theirs.get(sourceAt(host, path) ?? successors.get(route) ?? route) ?? own;
      const guards = differingGuards(source.route, route).filter(
        (guard) => !guardOf(route, guard) || replaces(guard, source.route),
      );
      return { host, path, source, guards };
    };
    const unnamed = (beside ? [...theirs.keys()] : [])
      .flatMap(addressesOf)
      .filter(({ host, path }) => serverAt(host, path) === route)
      .filter(({ host, path }) => path !== route.path || !route.hosts.includes(host))
      .map(needAt)
      .filter(({ guards }) => guards.length > 0);
    // The default route stops serving a host once another route names it.
    const roots = unnamed
      .filter(({ host, path }) => path !== '/' && !isNamed(route, host))
      .filter(({ host }) => !unnamed.some((one) => one.host === host && one.path === '/'))
      .map(({ host }) => host);
    const bare = [...new Set(roots)].map((host) => needAt({ host, path: '/' }));
    const needs = [...addressesOf(route).map(needAt), ...unnamed, ...bare];
    return needs.some(({ guards }) => guards.length > 0) ? meet(own, needs, names) : [];
  });
  return withRoutes(spec, changed);
}

/** The spec that the rollback of a single service restores: it keeps the guards of the `present` one. */
export function withOwnGuards(earlier: ServiceSpec, present: ServiceSpec): ServiceSpec {
  return withGuardsOf(earlier, [present], { beside: [] });
}

function isNamed({ hosts }: HttpRoute, host: string): boolean {
  return hosts.includes(host) || hosts.includes(wildcardOf(host));
}

/** True for a route that `withGuardsOf` has added. */
export function isKeptRoute({ name }: HttpRoute): boolean {
  return /^guarded-\d+$/.test(name);
}

function addressesOf(route: HttpRoute): readonly Pick<Need, 'host' | 'path'>[] {
  return pageHosts(route).map((host) => ({ host, path: route.path }));
}

/** Returns one route for each group of equal needs. The first is `own`. @param names the routes' names; the new ones are added */
function meet(own: LabelledRoute, needs: readonly Need[], names: Set<string>): LabelledRoute[] {
  const groups = Map.groupBy(needs, ({ path, source: { route }, guards }) =>
    guards.length === 0 ? '' : `${path} ${route.hosts[0]}${route.path}`,
  );
  return [...groups.values()].flatMap((group, index) => {
    const [need] = group;
    const hosts = group.map(({ host }) => host);
    if (need === undefined) return [];
    if (index === 0)
      return guarded(withHosts(own, [...hosts, ...(own.route.guards?.redirectFrom ?? [])]), need);
    let number = 1;
    while (names.has(`guarded-${number}`)) number += 1;
    names.add(`guarded-${number}`);
    return guarded(copyAt(own, `guarded-${number}`, need.path, hosts), need);
  });
}

function withHosts({ route, labels }: LabelledRoute, hosts: readonly string[]): LabelledRoute {
  if (hosts.join() === route.hosts.join()) return { route, labels };
  const next = { ...route, hosts };
  return { route: next, labels: new Map(labels).set(RouteLabel.host, pageHosts(next).join()) };
}

/** A second route to the same port. It has no redirects, and one with a longer path strips none of it. */
function copyAt(
  { route, labels: given }: LabelledRoute,
  name: string,
  path: string,
  hosts: readonly string[],
): LabelledRoute {
  const stripPath = route.stripPath && path === route.path;
  const labels = new Map(given)
    .set(RouteLabel.path, path)
    .set(RouteLabel.stripPath, String(stripPath));
  labels.delete(GuardLabel.redirectFrom);
  labels.delete(RuleLabel.redirects);
  const guards = route.guards && { ...route.guards, redirectFrom: [], redirectTo: '' };
  const rules = route.rules && { ...route.rules, redirects: [] };
  return withHosts({ route: { ...route, name, path, stripPath, guards, rules }, labels }, hosts);
}

function guarded(own: LabelledRoute, need: Need): LabelledRoute {
  const { source, guards: taken } = need;
  if (taken.length === 0) return own;
  const labels = new Map(own.labels);
  let guards = own.route.guards ?? newRouteGuards();
  for (const guard of taken) {
    labels.set(guard.label, source.labels.get(guard.label) ?? '');
    guards = { ...guards, ...guardOf(source.route, guard) };
  }
  // Each version of the code gets the identity headers that it believes.
  const headers = new Set(
    [own, source].flatMap(({ route }) => route.guards?.forwardAuth?.headers ?? []),
  );
  if (guards.forwardAuth && headers.size > 0 && taken.some(({ name }) => name === 'login')) {
    guards = { ...guards, forwardAuth: { ...guards.forwardAuth, headers: [...headers] } };
    labels.set(LoginLabel.headers, [...headers].join());
  }
  const rules = own.route.rules ?? (guards.forwardAuth && newRouteRules());
  return withTls({ route: { ...own.route, guards, rules }, labels }, need);
}

/** A password or a login comes with the TLS that the source has for that host, so that neither travels in clear. */
function withTls(own: LabelledRoute, { host, source, guards: taken }: Need): LabelledRoute {
  const { tls, tlsSecret, tlsSecretId, hosts } = source.route;
  const unnamedTls = source.route.guards?.unnamedTls ?? UnnamedTls.tlsNamed;
  const asks = taken.some(({ name }) => name !== 'allow list');
  if (own.route.tls !== RouteTls.off || !asks || !hosts.includes(host)) return own;
  const labels = new Map(own.labels);
  const label = source.labels.get(RouteLabel.tls);
  if (label !== undefined) labels.set(RouteLabel.tls, label);
  else if (unnamedTls === UnnamedTls.tlsRequired) labels.delete(RouteLabel.tls);
  const guards = own.route.guards && { ...own.route.guards, unnamedTls };
  return { route: { ...own.route, guards, tls, tlsSecret, tlsSecretId }, labels };
}
