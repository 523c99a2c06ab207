import { listed } from '../../../common/pure/text/phrases.ts';
import { RouteTls, type HttpRoute, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { canonicalHeader, usualIdentityHeaders } from '../../../common/pure/routes/header-names.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { formerRoute } from './routes.ts';
import {
  accessGuards,
  addressText,
  differingGuards,
  guardOf,
  pageHosts,
  routeLookup,
} from './access-guards.ts';

type Protection = readonly [words: string, has: (route: HttpRoute) => boolean];

const protections: readonly Protection[] = [
  ...accessGuards.map((guard): Protection => [
    `the ${guard.name}`,
    (route) => !!guardOf(route, guard),
  ]),
  ['the rate limit', ({ guards }) => Boolean(guards?.rateRequests)],
  ['the connection limit', ({ guards }) => Boolean(guards?.connections)],
  ['the limit on request bodies', ({ guards }) => Boolean(guards?.maxBodyBytes)],
  ['HTTPS', ({ tls }) => tls !== RouteTls.off],
];

type Routes = readonly HttpRoute[];
export type Succession = readonly [before: HttpRoute, after: HttpRoute];

/** Pairs each route of a service with the one that it continues. */
export function continuedRoutes(before: Routes, after: Routes): Succession[] {
  return after.flatMap((route) => {
    const former = formerRoute(route, before, after);
    return former && route.hosts.length > 0 ? [[former, route] as const] : [];
  });
}

/** Pairs the routes that serve each address before and after. A rename or a removed path hands requests to another route. */
export function successionsByAddress(before: Routes, after: Routes): Succession[] {
  const formerAt = routeLookup(before);
  const nextAt = routeLookup(after);
  return [...before, ...after].flatMap(({ hosts, path }) =>
    hosts.flatMap((host) => {
      const was = formerAt(host, path);
      const is = nextAt(host, path);
      return was && is && !is.guards?.redirectFrom.includes(host) ? [[was, is] as const] : [];
    }),
  );
}

/** Says what no longer protects the requests that `after` takes over from `before`; undefined if nothing is lost. */
export function lostGuardsText(before: HttpRoute, after: HttpRoute): string | undefined {
  const lost = protections.filter(([, has]) => has(before) && !has(after)).map(([words]) => words);
  const headers = lostIdentityHeaders(before, after);
  if (headers.length > 0) lost.push(`the protection against a forged ${headers.join(' or ')}`);
  if (lost.length === 0) return undefined;
  return `removes ${listed(lost)} from ${addressOf(before, after)}`;
}

/** True if `after` lacks a password, a login or an allow list of `before`. */
export function opens([before, after]: Succession): boolean {
  return accessGuards.some((guard) => guardOf(before, guard) && !guardOf(after, guard));
}

/** The identity headers that a visitor can newly send to the task. The loss of the login itself says enough. */
function lostIdentityHeaders(before: HttpRoute, { guards, rules }: HttpRoute): readonly string[] {
  if (before.guards?.forwardAuth && !guards?.forwardAuth) return [];
  const names = rules
    ? [...rules.identityHeaders, ...rules.requestHeaders.map(({ name }) => name)]
    : [];
  const removed = [
    ...names.map(canonicalHeader),
    ...(rules?.identityHeaders[0] || guards?.forwardAuth ? usualIdentityHeaders : []),
  ];
  const isRemoved = (name: string): boolean =>
    removed.some((one) => (one.endsWith('*') ? name.startsWith(one.slice(0, -1)) : name === one));
  return before.rules?.identityHeaders.filter((name) => !isRemoved(canonicalHeader(name))) ?? [];
}

export function successions(from?: ServiceSpec, to?: ServiceSpec): Succession[] {
  const before = routesOf(from);
  const after = routesOf(to);
  return [...continuedRoutes(before, after), ...successionsByAddress(before, after)];
}

/** Names the guards that `kept` has in addition to those of `restored`, as in "the password of a.example". */
export function keptGuardNames(restored: ServiceSpec, kept: ServiceSpec): string[] {
  const names = successionsByAddress(routesOf(restored), routesOf(kept)).flatMap(([was, is]) => {
    const guards = differingGuards(is, was).map(({ name }) => name);
    return guards.length === 0 ? [] : `the ${listed(guards)} of ${addressOf(was, is)}`;
  });
  return [...new Set(names)];
}

function addressOf(before: HttpRoute, after: HttpRoute): string {
  const host = after.hosts.find((one) => before.hosts.includes(one)) ?? pageHosts(after)[0];
  return addressText(host, after.path.length > before.path.length ? after.path : before.path);
}
