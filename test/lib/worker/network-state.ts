// Builds network updates for tests of service names. Addresses are on loopback, so that a test can send from a container's address.
import {
  newEndpointSet,
  newNetworkMember,
  newNetworkUpdate,
  newNodeNetwork,
  newPeer,
  newServiceNetwork,
  newTopology,
  type EndpointSet,
  type NetworkMember,
  type NetworkUpdate,
  type Topology,
} from '../../../proto/gen/dispatcher.ts';
import { newTaskAddress } from '../../../proto/gen/objects.ts';

/** The id of the node under test. */
export const localNode = 'here';

/**
 * The test networks. Network `n` has the subnet 127.n.0.0/16, so an address identifies its network.
 */
const networks = [
  { id: '49', name: 'ingress', ingress: true },
  { id: '50', name: 'App_Front' },
  { id: '51', name: 'back' },
  { id: '52', name: 'vault', internal: true },
].map((network) => newNodeNetwork({ ...network, subnet: `127.${network.id}.0.0/16` }));

function networkOf(address: string): string {
  return address.split('.')[1] ?? '';
}

function topologyOf(tunnelAddress = '127.0.0.1'): Topology {
  return newTopology({ networks, peers: [newPeer({ nodeId: localNode, tunnelAddress })] });
}

/** Builds a task's network membership. By default the task is serving and runs on a remote node. */
export function memberOf(
  name: string,
  addresses: readonly string[],
  more: Partial<NetworkMember> = {},
): NetworkMember {
  return newNetworkMember({
    id: name,
    name,
    nodeId: 'there',
    serving: true,
    addresses: addresses.map((address) =>
      newTaskAddress({ networkId: networkOf(address), address: `${address}/16` }),
    ),
    ...more,
  });
}

/**
 * Builds the endpoint set of a service that is attached to every network of its tasks and virtual
 * IPs.
 */
export function serviceOf(
  name: string,
  members: readonly NetworkMember[],
  {
    vips = [],
    aliases = [],
  }: { readonly vips?: readonly string[]; readonly aliases?: readonly string[] } = {},
): EndpointSet {
  const ids = [
    ...vips.map((vip) => networkOf(vip)),
    ...members.flatMap(({ addresses }) => addresses.map(({ networkId }) => networkId)),
  ];
  return newEndpointSet({
    serviceId: name,
    serviceName: name,
    members,
    networks: [...new Set(ids)].map((networkId) =>
      newServiceNetwork({
        networkId,
        vip: vips.find((vip) => networkOf(vip) === networkId) ?? '',
        names: networkId === '49' ? [] : [name, ...aliases],
      }),
    ),
  });
}

/** Builds the endpoint set of a service with one task, on the node under test. */
export function localServiceOf(
  name: string,
  addresses: readonly string[],
  more: Partial<NetworkMember> = {},
): EndpointSet {
  return serviceOf(name, [memberOf(`${name}.1.x`, addresses, { nodeId: localNode, ...more })]);
}

export function completeUpdate(put: readonly EndpointSet[], tunnelAddress?: string): NetworkUpdate {
  return newNetworkUpdate({ complete: true, topology: topologyOf(tunnelAddress), put });
}
