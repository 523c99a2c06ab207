import { parseCidr, subnetsOverlap, type Ipv4Cidr } from './ipv4.ts';

/** A route, an address or a resolver of a host. */
export interface HostNetworkLike {
  /** CIDR; an address or a resolver is a /32. */
  readonly subnet: string;
}

/** A route this wide, such as 10.0.0.0/8 into a VPN, would rule out a whole address pool, so it is no obstacle. */
const ignoredPrefixMax = 8;

/** The addresses that no overlay subnet may cover; undefined for a very wide route, or for text that is no IPv4 CIDR. */
export function protectedRange(hostNetwork: HostNetworkLike): Ipv4Cidr | undefined {
  const range = parseCidr(hostNetwork.subnet);
  return range !== undefined && range.prefix > ignoredPrefixMax ? range : undefined;
}

/** The first host network from which a bridge with `subnet` (CIDR) would take addresses; undefined when the subnet is safe. */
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
