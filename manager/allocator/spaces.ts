import { PortProtocol } from '../../proto/gen/specs.ts';

/**
 * The allocator's claim spaces. A claim space is a namespace of keys that each have at most one
 * owner.
 */

const addressPrefix = 'address/';
const portPrefix = 'port/';

/**
 * Claim space of subnets in CIDR notation. Networks own them, and the cluster owns the tunnel pool.
 */
export const subnetSpace = 'subnet';

/** Claim space of tunnel addresses (dotted decimal), owned by nodes. */
export const tunnelSpace = 'tunnel';

/** Claim space of VXLAN network identifiers (decimal). */
export const vniSpace = 'vni';

/**
 * Claim space of one network's addresses (dotted decimal), owned by tasks and, for virtual IPs, by
 * services.
 */
export function addressSpace(networkId: string): string {
  return `${addressPrefix}${networkId}`;
}

/** Claim space of one protocol's ingress ports (decimal), owned by services. */
export function portSpace(protocol: PortProtocol): string {
  return `${portPrefix}${protocolName(protocol)}`;
}

/** Returns a published port's claim space and key as one string, such as `port/tcp/80`. */
export function portName(protocol: PortProtocol, number: number): string {
  return `${portSpace(protocol)}/${number}`;
}

/**
 * True for the address and port claim spaces, in which the allocator manages a service's claims.
 */
export function isAllocatorSpace(space: string): boolean {
  return space.startsWith(addressPrefix) || space.startsWith(portPrefix);
}

/** Returns the protocol's name: `tcp`, `udp` or `sctp`. */
export function protocolName(protocol: PortProtocol): string {
  if (protocol === PortProtocol.udp) return 'udp';
  return protocol === PortProtocol.sctp ? 'sctp' : 'tcp';
}
