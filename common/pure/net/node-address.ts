import { formatIpv4, parseIpv4 } from './ipv4.ts';
import { parseIpv6 } from './ipv6.ts';

/** The default port of a manager's cluster RPC listener. Raft listens on the next port. */
export const defaultManagerPort = 2377;

/** The default of `--listen-addr`. */
export const defaultListenAddress: string = `0.0.0.0:${String(defaultManagerPort)}`;

/**
 * The prefix of an IPv4-mapped IPv6 address (RFC 4291, section 2.5.5.2), which is how a dual-stack
 * socket reports IPv4 peers.
 */
const mappedGroups: readonly number[] = [0, 0, 0, 0, 0, 0xffff];

/**
 * Normalizes a node's IP address; an IPv4-mapped address becomes plain IPv4. Returns undefined if
 * no node can have the address.
 */
export function nodeAddress(text: string): string | undefined {
  const groups = parseIpv6(text);
  const ipv4 = groups === undefined ? parseIpv4(text) : mappedIpv4(groups);
  if (ipv4 !== undefined && isHostIpv4(ipv4)) return formatIpv4(ipv4);
  return groups !== undefined && ipv4 === undefined && isHostIpv6(groups) ? text : undefined;
}

/**
 * True for `address:port` with a valid node IP address, in brackets if IPv6. Host names are not
 * accepted.
 */
export function isNodePlace(text: string): boolean {
  return addressOfPlace(text) !== undefined;
}

/**
 * Returns the normalized IP address of `address:port`, or undefined if it is not a valid node
 * address.
 */
export function addressOfPlace(place: string): string | undefined {
  const match = /^(?:\[([0-9A-Fa-f:.]+)\]|([0-9.]+)):([1-9]\d{0,4})$/.exec(place);
  const host = match?.[1] ?? match?.[2] ?? '';
  return Number(match?.[3]) < 65_536 ? nodeAddress(host) : undefined;
}

function mappedIpv4(groups: readonly number[]): number | undefined {
  if (mappedGroups.some((group, at) => groups[at] !== group)) return undefined;
  const [high = 0, low = 0] = groups.slice(mappedGroups.length);
  return high * 65_536 + low;
}

/** True unless the IPv4 address is in 0.0.0.0/8, multicast or broadcast. */
function isHostIpv4(address: number): boolean {
  const first = address >>> 24;
  return first > 0 && first < 224;
}

/** True unless the IPv6 address is unspecified or multicast. */
function isHostIpv6(groups: readonly number[]): boolean {
  const [first = 0] = groups;
  return first < 0xff00 && groups.some((group) => group !== 0);
}

/** The port of the remote API that `cluster up --api` turns on. */
export const defaultApiPort = 2376;
