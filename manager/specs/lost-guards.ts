import { RouteTls, type HttpRoute, type ServiceSpec } from '../../proto/gen/specs.ts';
import { defaultHost } from '../../common/pure/default-host.ts';
import { canonicalHeader } from '../../common/pure/header-names.ts';
import { routesOf } from '../../common/pure/service-routes.ts';
import { formerRoute } from './routes.ts';
import { isSameLogin } from './forward-auth.ts';

type Protection = readonly [words: string, has: (route: HttpRoute) => boolean];

/** The guards that decide who may see a route's pages. */
const accessGuards: readonly Protection[] = [
  ['the password', ({ guards }) => Boolean(guards?.authSecret)],
  ['the login', ({ guards }) => guards?.forwardAuth !== undefined],
  ['the allow list', ({ guards }) => Boolean(guards?.allow.length)],
];

const protections: readonly Protection[] = [
  ...accessGuards,
  ['the rate limit', ({ guards }) => Boolean(guards?.rateRequests)],
  ['the connection limit', ({ guards }) => Boolean(guards?.connections)],
  ['the limit on request bodies', ({ guards }) => Boolean(guards?.maxBodyBytes)],
  ['HTTPS', ({ tls }) => tls !== RouteTls.off],
];

type Routes = readonly HttpRoute[];
type Succession = readonly [before: HttpRoute, after: HttpRoute];

/** Pairs each route of a service with the one that it continues. */
export function continuedRoutes(before: Routes, after: Routes): Succession[] {
  return after.flatMap((route) => {
    const former = formerRoute(route, before, after);
    return former && route.hosts.length > 0 ? [[former, route] as const] : [];
  });
}

/** Pairs the routes that serve each address before and after. A rename or a removed path hands requests to another route. */
export function successionsByAddress(before: Routes, after: Routes): Succession[] {
  const tables = [before, after].map((routes) => {
    const served = routes.flatMap((route) => route.hosts.map((host) => ({ host, route })));
    return Map.groupBy(served, ({ host }) => host);
  });
  return [...before, ...after].flatMap(({ hosts, path }) =>
    hosts.flatMap((host) => {
      const [was, is] = tables.map((all) => serverOf(path, all.get(host) ?? all.get(defaultHost)));
      return was && is ? [[was, is] as const] : [];
    }),
  );
}

/** The route with the longest prefix of `path`. */
function serverOf(path: string, all: readonly { route: HttpRoute }[] = []): HttpRoute | undefined {
  return all
    .map(({ route }) => route)
    .filter((route) => route.path === '/' || `${path}/`.startsWith(`${route.path}/`))
    .toSorted((left, right) => left.path.length - right.path.length)
    .at(-1);
}

/** Says what no longer protects the requests that `after` takes over from `before`; undefined if nothing is lost. */
export function lostGuardsText(before: HttpRoute, after: HttpRoute): string | undefined {
  const lost = protections.filter(([, has]) => has(before) && !has(after)).map(([words]) => words);
  const headers = lostIdentityHeaders(before, after);
  if (headers.length > 0) lost.push(`the protection against a forged ${headers.join(' or ')}`);
  if (lost.length === 0) return undefined;
  const list = [lost.slice(0, -1).join(', '), lost.at(-1)].filter(Boolean).join(' and ');
  return `removes ${list} from ${addressOf(before, after)}`;
}

/** The address that loses a password, a login or an allow list, if one does. */
export function openedAddress(before: HttpRoute, after: HttpRoute): string | undefined {
  const isOpened = accessGuards.some(([, has]) => has(before) && !has(after));
  return isOpened ? addressOf(before, after) : undefined;
}

/** The identity headers that a visitor can newly send to the task. The loss of the login itself says enough. */
function lostIdentityHeaders(before: HttpRoute, { guards, rules }: HttpRoute): readonly string[] {
  if (before.guards?.forwardAuth && !guards?.forwardAuth) return [];
  const names = rules
    ? [...rules.identityHeaders, ...rules.requestHeaders.map(({ name }) => name)]
    : [];
  const removed = new Set(names.map(canonicalHeader));
  return before.rules?.identityHeaders.filter((name) => !removed.has(canonicalHeader(name))) ?? [];
}

/** Says which protection an update of a single service removes. */
export function lostGuardWarnings(before: ServiceSpec, after: ServiceSpec): string[] {
  const texts = successions(before, after).flatMap(([was, is]) => lostGuardsText(was, is) ?? []);
  return [...new Set(texts)].map((text) => `this ${text}`);
}

function successions(from?: ServiceSpec, to?: ServiceSpec): Succession[] {
  const [before, after] = [routesOf(from), routesOf(to)];
  return [...continuedRoutes(before, after), ...successionsByAddress(before, after)];
}

/** Says which protection a rollback from `abandoned` to `restored` undoes. Earlier users may include one who was to be locked out. */
export function undoneGuardsText(
  abandoned?: ServiceSpec,
  restored?: ServiceSpec,
): string | undefined {
  const pairs = successions(abandoned, restored);
  const effects = [...new Set(pairs.flatMap(undoneEffects))].filter(Boolean);
  return effects.length === 0 ? undefined : `the rollback ${effects.join(', and ')}`;
}

function undoneEffects([abandoned, restored]: Succession): (string | undefined)[] {
  const { authSecretId: users = '', allow = [] } = abandoned.guards ?? {};
  const { authSecretId: oldUsers = '', allow: oldAllow = [] } = restored.guards ?? {};
  const [login, oldLogin] = [abandoned.guards?.forwardAuth, restored.guards?.forwardAuth];
  const earlier = [
    ...(login && oldLogin && !isSameLogin(login, oldLogin) ? ['login'] : []),
    ...(users !== '' && oldUsers !== '' && users !== oldUsers ? ['users'] : []),
    ...(allow.length > 0 && !new Set(oldAllow).isSubsetOf(new Set(allow)) ? ['allow list'] : []),
  ].join(' and ');
  return [
    lostGuardsText(abandoned, restored),
    earlier && `restores the earlier ${earlier} of ${addressOf(abandoned, restored)}`,
  ];
}

function addressOf(before: HttpRoute, after: HttpRoute): string {
  const host = after.hosts.find((one) => before.hosts.includes(one)) ?? after.hosts[0];
  const path = after.path.length > before.path.length ? after.path : before.path;
  return `${host}${path === '/' ? '' : path}`;
}
