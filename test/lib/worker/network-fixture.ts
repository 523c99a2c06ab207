import {
  newEndpoint,
  newEndpointSet,
  newNetworkMember,
  newNodeNetwork,
  newPeer,
  newServiceNetwork,
  newTopology,
  type EndpointSet,
  type NetworkMember,
  type NodeNetwork,
  type Topology,
} from '../../../proto/gen/dispatcher.ts';
import { newTaskAddress } from '../../../proto/gen/objects.ts';
import { newPortConfig, PortProtocol, PublishMode } from '../../../proto/gen/specs.ts';

/** Builds an overlay network with the subnet `10.<second>.0.0/24`. */
export function overlay(
  name: string,
  second: number,
  more: Partial<NodeNetwork> = {},
): NodeNetwork {
  const subnet = `10.${second}.0.0/24`;
  const gateway = `10.${second}.0.1`;
  return newNodeNetwork({ id: name.padEnd(25, '0'), name, subnet, gateway, ...more });
}

/** The IP address in a /24 network whose last octet is `host`. */
function addressIn({ gateway }: NodeNetwork, host: number): string {
  return gateway.replace(/1$/, String(host));
}

/**
 * Builds a topology of nodes `node1` to `node<count>`, with host addresses 10.99.0.N and tunnel
 * addresses 10.200.0.N.
 */
export function topologyOf(networks: readonly NodeNetwork[], count = 2): Topology {
  const peers = Array.from({ length: count }, (_, index) =>
    newPeer({
      nodeId: `node${index + 1}`,
      dataPathAddress: `10.99.0.${index + 1}`,
      tunnelAddress: `10.200.0.${index + 1}`,
    }),
  );
  return newTopology({ networks, peers, dataPathPort: 4790, tunnelSubnet: '10.200.0.0/16' });
}

/** Builds a serving task `t<host>` on `node<node>`. Its address on each network ends in `host`. */
export function memberOf(
  node: number,
  host: number,
  networks: readonly NodeNetwork[],
): NetworkMember {
  const addresses = networks.map((network) =>
    newTaskAddress({ networkId: network.id, address: `${addressIn(network, host)}/24` }),
  );
  return newNetworkMember({ id: `t${host}`, nodeId: `node${node}`, addresses, serving: true });
}

/** Builds a service's endpoint set. Its virtual IP on each network ends in `vip`. */
export function serviceOf(
  vip: number,
  networks: readonly NodeNetwork[],
  members: readonly NetworkMember[],
): EndpointSet {
  return newEndpointSet({
    serviceId: `service${vip}`,
    serviceName: `service${vip}`,
    networks: networks.map((network) =>
      newServiceNetwork({ networkId: network.id, vip: addressIn(network, vip) }),
    ),
    members,
  });
}

/**
 * Copies a service's endpoint set, and publishes TCP and UDP port `published` to port `target` of
 * its serving tasks. Each task's first address must be on the ingress network.
 */
export function publishing(set: EndpointSet, published: number, target: number): EndpointSet {
  const ports = [PortProtocol.tcp, PortProtocol.udp].map((protocol) =>
    newPortConfig({
      protocol,
      publishMode: PublishMode.ingress,
      publishedPort: published,
      targetPort: target,
    }),
  );
  const endpoints = set.members
    .filter(({ serving }) => serving)
    .map(({ id, nodeId, addresses }) =>
      newEndpoint({ taskId: id, nodeId, address: addresses[0]?.address.split('/')[0] ?? '' }),
    );
  return { ...set, ports: [...set.ports, ...ports], endpoints };
}
