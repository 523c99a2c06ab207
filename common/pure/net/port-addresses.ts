import { formatIpv4, parseIpv4 } from './ipv4.ts';
import { parseIpv6 } from './ipv6.ts';

/** In place of an address: the port is open on every address, on purpose. */
export const everyAddress = '0.0.0.0';
/** In place of an address: the port is open on loopback, and to containers on every address of the nodes. */
export const clusterOnly = 'cluster';
export const loopbackAddress = '127.0.0.1';

/** One entry of `shoal.ports.address`. */
export interface PortAddress {
  /** An IP address, without brackets, or `clusterOnly`. */
  readonly address: string;
  /** 0 for a port whose number the cluster or the engine chooses. */
  readonly published: number;
  readonly target: number;
  readonly protocol: string;
}

const entryPattern =
  /^(?:\[([\da-f:.]+)\]|([\d.]+|cluster)):(\d{0,5}):(\d{1,5})(?:\/(tcp|udp|sctp))?$/;

/** Parses `ADDRESS:[PUBLISHED]:TARGET[/PROTOCOL]`. Returns undefined for anything else, and for a multicast address. */
export function parsePortAddress(entry: string): PortAddress | undefined {
  const [, ipv6, ipv4 = '', published, target, protocol = 'tcp'] =
    entryPattern.exec(entry.toLowerCase()) ?? [];
  const address = ipv6 === undefined ? unicastIpv4(ipv4) : unicastIpv6(ipv6);
  if (address === undefined) return undefined;
  return { address, published: Number(published), target: Number(target), protocol };
}

/** Formats an address for use before `:PORT`. */
export function bracketed(address: string): string {
  return address.includes(':') ? `[${address}]` : address;
}

function unicastIpv4(text: string): string | undefined {
  if (text === everyAddress || text === clusterOnly) return text;
  const address = parseIpv4(text) ?? 0;
  return address >= 0x100_0000 && address < 0xe000_0000 ? formatIpv4(address) : undefined;
}

/** Refuses mapped IPv4 addresses, which may hide the wildcard, and link-local ones, which need a zone. */
function unicastIpv6(text: string): string | undefined {
  const groups = parseIpv6(text) ?? [];
  if (groups.join(':') === '0:0:0:0:0:0:0:1') return '::1';
  if (text === '::') return everyAddress;
  const [first = 0] = groups;
  return first > 0 && first < 0xfe80 ? text : undefined;
}
