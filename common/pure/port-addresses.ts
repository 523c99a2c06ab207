import { formatIpv4, parseIpv4 } from './ipv4.ts';
import { parseIpv6 } from './ipv6.ts';

/** One entry of `shoal.ports.address`. */
export interface PortAddress {
  /** An IP address, without brackets. */
  readonly address: string;
  /** 0 for a port whose number the cluster or the engine chooses. */
  readonly published: number;
  readonly target: number;
  readonly protocol: string;
}

const entryPattern = /^(?:\[([\da-f:.]+)\]|([\d.]+)):(\d{0,5}):(\d{1,5})(?:\/(tcp|udp|sctp))?$/;

/** Parses `ADDRESS:[PUBLISHED]:TARGET[/PROTOCOL]`. Returns undefined for anything else, and for a wildcard or multicast address. */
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
  const address = parseIpv4(text) ?? 0;
  return address >= 0x100_0000 && address < 0xe000_0000 ? formatIpv4(address) : undefined;
}

/** Refuses mapped IPv4 addresses, which may hide the wildcard, and link-local ones, which need a zone. */
function unicastIpv6(text: string): string | undefined {
  const groups = parseIpv6(text) ?? [];
  if (groups.join(':') === '0:0:0:0:0:0:0:1') return '::1';
  const [first = 0] = groups;
  return first > 0 && first < 0xfe80 ? text : undefined;
}
