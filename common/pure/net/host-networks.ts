import { tunnelDevice } from './data-plane.ts';
import { formatIpv4, parseCidr, subnetsOverlap, type Ipv4Cidr } from './ipv4.ts';

/** A route, an address or a resolver of a host. */
export interface HostNetworkLike {
  /** CIDR; an address or a resolver is a /32. */
  readonly subnet: string;
}

/**
 * Routes with a prefix this short, such as 10.0.0.0/8 into a VPN, are ignored when choosing
 * subnets: they would rule out a whole address pool.
 */
const ignoredPrefixMax = 8;

/** The addresses that no overlay subnet may cover; undefined for a very wide route, or for text that is no IPv4 CIDR. */
export function protectedRange(hostNetwork: HostNetworkLike): Ipv4Cidr | undefined {
  const range = parseCidr(hostNetwork.subnet);
  return range !== undefined && range.prefix > ignoredPrefixMax ? range : undefined;
}

/**
 * Returns the first host network that a bridge with `subnet` (CIDR) would shadow; undefined if the
 * subnet is safe.
 */
export function shadowedBy<Network extends HostNetworkLike>(
  subnet: string,
  hostNetworks: readonly Network[],
): Network | undefined {
  const wanted = parseCidr(subnet);
  if (wanted === undefined) return undefined;
  return hostNetworks.find((hostNetwork) => {
    const range = protectedRange(hostNetwork);
    return range !== undefined && subnetsOverlap(range, wanted);
  });
}

export const routeTablePath = '/proc/net/route';

/** Reads the content of `routeTablePath`, without the many routes to tasks on other nodes. */
export function readRouteTable(table: string): { subnet: string; device: string }[] {
  return table.split('\n').flatMap((line) => {
    const [device = '', destination = '', , , , , , mask = ''] = line.split('\t');
    if (device === tunnelDevice || !/^[\dA-F]{16}$/.test(destination + mask)) return [];
    const prefix = Math.clz32(~kernelAddress(mask));
    return { subnet: `${formatIpv4(kernelAddress(destination))}/${prefix}`, device };
  });
}

/** The kernel prints an address as one number in host byte order, which is little-endian on x64 and arm64. */
function kernelAddress(hex: string): number {
  return Number.parseInt(hex.replace(/(..)(..)(..)(..)/, '$4$3$2$1'), 16);
}
