import { parseCidr, subnetsOverlap, type Ipv4Cidr } from './ipv4.ts';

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
