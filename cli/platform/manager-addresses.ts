// The addresses at which a client may reach the managers of its context.
import { parseIpv4 } from '../../common/pure/net/ipv4.ts';
import type { ManagerInfo } from '../../proto/http/managers.ts';
import { type Endpoint, hostsOf } from './contexts.ts';
import type { KnownManagers } from './known-managers.ts';

export interface AddressSources {
  readonly endpoint: Endpoint;
  readonly known: KnownManagers;
  /** The ssh destinations that `cluster up` has recorded on this machine, by node id. */
  readonly recorded: ReadonlyMap<string, string>;
}

/** Splits an address around its host: `ssh://me@`, `web` and `:22/socket`. */
export function splitAddress(address: string): readonly [string, string, string] {
  const [, before = '', host = '', after = ''] =
    /^(\w+:\/\/(?:[^/]*@)?)(\[.*?\]|[^/]*:[^/]*:[^/]*|[^:/]*)(.*)$/s.exec(address) ?? [];
  return [before, host, after];
}

/** The addresses of one manager, the most likely first. */
export function addressesOf(sources: AddressSources, manager: ManagerInfo): readonly string[] {
  const { endpoint, known } = sources;
  const reached = Object.hasOwn(known.reached, manager.ID) ? [known.reached[manager.ID] ?? ''] : [];
  const isGiven = reached.some((host) => hostsOf(endpoint).includes(host));
  if (isGiven || endpoint.context === undefined) return reached;
  const [before, own, after] = splitAddress(known.model || endpoint.host);
  const derived = [...manager.PublicAddrs, manager.Addr, manager.Hostname]
    // These come from the cluster, and must not name a user, a path or an option.
    .filter((host) => /^(?:[a-z\d][\w.-]*|\[[\da-f:.]+\])$/i.test(host))
    // A cluster on the loopback is only there, and no other cluster is.
    .filter((host) => isLocal(host) === (isLocal(own) && isLocal(manager.Addr)))
    .map((host) => before + host + after);
  return [...new Set([...reached, ...recordedAddress(sources, manager.ID), ...derived])];
}

function isLocal(host: string): boolean {
  return /^(?:localhost\b|0\.|127\.|\[::1?\])/i.test(host);
}

function recordedAddress({ endpoint, recorded }: AddressSources, id: string): readonly string[] {
  const destination = recorded.get(id);
  if (destination === undefined) return [];
  const [before, , after] = splitAddress(endpoint.host);
  const [, host, port] = splitAddress(`ssh://${destination}`);
  // A name may be an alias that only ssh knows.
  if (!before.startsWith('ssh:'))
    return parseIpv4(host) === undefined ? [] : [before + host + after];
  const isSameLogin = [...recorded.values()].some((one) => `ssh://${one}` === endpoint.host);
  return [isSameLogin ? `ssh://${destination}` : before + host + port + after.replace(/^:\d+/, '')];
}

/** The addresses in the groups in which they are tried: `first`, the best one of each manager, and the rest. */
export function addressWaves(
  sources: AddressSources,
  first: string,
): readonly (readonly string[])[] {
  const each = sources.known.managers.map((manager) => addressesOf(sources, manager));
  const best = new Set([
    first,
    ...hostsOf(sources.endpoint),
    ...each.flatMap(([one]) => one ?? []),
  ]);
  const rest = new Set(each.flat().filter((host) => !best.has(host)));
  return [[first], [...best].slice(1), [...rest]].filter((wave) => wave.length > 0);
}

/** The names of which the certificate at a learnt address must have one. Undefined for an address that the user gave. */
export function certificateNames(
  sources: AddressSources,
  address: string,
): readonly string[] | undefined {
  const { endpoint, known } = sources;
  if (hostsOf(endpoint).includes(address)) return undefined;
  const given = hostsOf(endpoint).map((one) => splitAddress(one)[1]);
  const manager = known.managers.find((one) => addressesOf(sources, one).includes(address));
  // A public CA also certifies the next owner of an address, who must not get the token.
  const learnt = endpoint.ca === '' ? [] : [splitAddress(address)[1], manager?.Addr ?? ''];
  return [...given, ...learnt].map((name) => name.replaceAll(/[[\]]/g, ''));
}
