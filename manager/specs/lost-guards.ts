import { RouteTls, type HttpRoute } from '../../proto/gen/specs.ts';

const protections: readonly (readonly [words: string, has: (route: HttpRoute) => boolean])[] = [
  ['the password', ({ guards }) => Boolean(guards?.authSecret)],
  ['the allow list', ({ guards }) => Boolean(guards?.allow.length)],
  ['the rate limit', ({ guards }) => Boolean(guards?.rateRequests)],
  ['the connection limit', ({ guards }) => Boolean(guards?.connections)],
  ['the limit on request bodies', ({ guards }) => Boolean(guards?.maxBodyBytes)],
  ['HTTPS', ({ tls }) => tls !== RouteTls.off],
];

/** Says what no longer protects the requests that `after` takes over from `before`; undefined if nothing is lost. */
export function lostGuardsText(
  before: HttpRoute | undefined,
  after: HttpRoute | undefined,
): string | undefined {
  if (before === undefined || after === undefined) return undefined;
  const lost = protections.filter(([, has]) => has(before) && !has(after)).map(([words]) => words);
  if (lost.length === 0) return undefined;
  const list = [lost.slice(0, -1).join(', '), lost.at(-1)].filter(Boolean).join(' and ');
  return `removes ${list} from ${addressOf(before, after)}`;
}

/** Says which protection a rollback from `abandoned` to `restored` undoes. Earlier users may include one who was to be locked out. */
export function undoneGuardsText(
  abandoned: HttpRoute | undefined,
  restored: HttpRoute | undefined,
): string | undefined {
  if (abandoned === undefined || restored === undefined) return undefined;
  const { authSecretId: users = '', allow = [] } = abandoned.guards ?? {};
  const { authSecretId: oldUsers = '', allow: oldAllow = [] } = restored.guards ?? {};
  const earlier = [
    ...(users !== '' && oldUsers !== '' && users !== oldUsers ? ['users'] : []),
    ...(allow.length > 0 && !new Set(oldAllow).isSubsetOf(new Set(allow)) ? ['allow list'] : []),
  ].join(' and ');
  const effects = [
    lostGuardsText(abandoned, restored),
    earlier && `restores the earlier ${earlier} of ${addressOf(abandoned, restored)}`,
  ].filter(Boolean);
  return effects.length === 0 ? undefined : `the rollback ${effects.join(', and ')}`;
}

function addressOf(before: HttpRoute, after: HttpRoute): string {
  const host = after.hosts.find((one) => before.hosts.includes(one)) ?? after.hosts[0];
  const path = after.path.length > before.path.length ? after.path : before.path;
  return `${host}${path === '/' ? '' : path}`;
}
