import { PortProtocol } from '../../proto/gen/specs.ts';

/** Names of the claim spaces that the allocator hands out keys of. */

const addressPrefix = 'address/';
const portPrefix = 'port/';

/** Subnets as CIDR; owned by networks, and by the cluster for the pool of tunnel addresses. */
export const subnetSpace = 'subnet';

/** Tunnel addresses, dotted; owned by nodes. */
export const tunnelSpace = 'tunnel';

/** Numbers of virtual networks, decimal. */
export const vniSpace = 'vni';

/** Addresses of one network, dotted; owned by tasks, and by services for their virtual addresses. */
export function addressSpace(networkId: string): string {
  return `${addressPrefix}${networkId}`;
}

/** Published ports of one protocol on all nodes, decimal; owned by services. */
export function portSpace(protocol: PortProtocol): string {
  return `${portPrefix}${protocolName(protocol)}`;
}

/** Names a published port as the claim of it would. */
export function portName(protocol: PortProtocol, number: number): string {
  return `${portSpace(protocol)}/${number}`;
}

/** True for a space of addresses or ports: what the allocator takes for a service and gives back with it. */
export function isAllocatorSpace(space: string): boolean {
  return space.startsWith(addressPrefix) || space.startsWith(portPrefix);
}

/** A protocol as people write it. */
export function protocolName(protocol: PortProtocol): string {
  if (protocol === PortProtocol.udp) return 'udp';
  return protocol === PortProtocol.sctp ? 'sctp' : 'tcp';
}
