import { formatCidr } from '../../../common/pure/ipv4.ts';
import type { EndpointSet, NetworkMember } from '../../../proto/gen/dispatcher.ts';
import type { Collection, Entry } from './entries.ts';
import { backendKey, pickerChain } from './nft-table.ts';
import { addressWithin, plainId, tunnelMac, type NodePlan } from './node-plan.ts';

/** The entries for the node's networks and peers. */
export function nodeEntries({ tunnel, peers, networks }: NodePlan): Entry[] {
  const entries: Entry[] = [];
  for (const network of networks.values()) {
    const subnet = formatCidr(network.subnet);
    entries.push(entry('nets', subnet));
    if (network.isInternal) entries.push(entry('internal', subnet));
    // Tasks of unrelated services share the ingress network, so they must not reach each other on it.
    if (!network.isIngress) entries.push(entry('same', `${subnet} . ${subnet}`));
    if (tunnel !== undefined) entries.push(entry('dns', network.gateway, tunnel.address));
  }
  if (tunnel === undefined) return entries;
  entries.push(
    entry('vxlan_port', String(tunnel.port)),
    entry('nodes', tunnel.dataPathAddress),
    entry('tunnels', tunnel.address),
  );
  for (const { tunnelAddress, dataPathAddress } of peers.values()) {
    const mac = tunnelMac(tunnelAddress);
    entries.push(
      entry('nodes', dataPathAddress),
      entry('tunnels', tunnelAddress),
      entry('neighbour', tunnelAddress, mac),
      entry('fdb', mac, dataPathAddress),
      entry('route', tunnelAddress),
    );
  }
  return entries;
}

/** The routes and VIPs of one service, on the networks that have a bridge on this node. */
export function serviceEntries(set: EndpointSet, plan: NodePlan): Entry[] {
  if (plan.tunnel === undefined) return [];
  const reachable = set.members.flatMap((member) => reachableAddresses(member, plan));
  const entries = reachable.flatMap(({ address, via, isIngress }) => {
    if (via !== undefined) return [entry('route', address, via)];
    return isIngress ? [] : [entry('self', `${address} . ${address}`)];
  });
  for (const { networkId, vip: text } of set.networks) {
    const network = plan.networks.get(networkId);
    const vip = network?.isIngress === false ? addressWithin(network, text) : undefined;
    if (vip === undefined) continue;
    const backends = reachable.filter((one) => one.networkId === networkId && one.isServing);
    entries.push(...vipEntries(vip, backends));
  }
  return entries;
}

/** The addresses at which VIPs lead, or have led, to a task. None once its service is removed. */
export function vipBackendAddresses(
  sets: Iterable<EndpointSet>,
  taskId: string,
  plan: NodePlan,
): string[] {
  for (const { members, networks } of sets) {
    const member = members.find(({ id }) => id === taskId);
    if (member === undefined) continue;
    const withVip = new Set(networks.filter(({ vip }) => vip !== '').map((one) => one.networkId));
    return reachableAddresses(member, plan)
      .filter(({ networkId, isIngress }) => !isIngress && withVip.has(networkId))
      .map(({ address }) => address);
  }
  return [];
}

interface MemberAddress {
  readonly networkId: string;
  readonly address: string;
  /** The tunnel address of the member's node; undefined for a local member. */
  readonly via: string | undefined;
  readonly isIngress: boolean;
  readonly isServing: boolean;
}

function reachableAddresses(member: NetworkMember, plan: NodePlan): MemberAddress[] {
  const peer = plan.peers.get(member.nodeId);
  if (peer === undefined && plainId(member.nodeId) !== plan.nodeId) return [];
  return member.addresses.flatMap(({ networkId, address: cidr }) => {
    const network = plan.networks.get(networkId);
    const address = network === undefined ? undefined : addressWithin(network, cidr);
    if (network === undefined || address === undefined) return [];
    const { isIngress } = network;
    if (isIngress && peer?.localIngressOnly === true) return [];
    return [{ networkId, address, via: peer?.tunnelAddress, isIngress, isServing: member.serving }];
  });
}

/** The route makes the bridge answer ARP for the VIP. Without backends the VIP has only that route, and the table rejects its packets. */
function vipEntries(vip: string, backends: readonly MemberAddress[]): Entry[] {
  const route = entry('route', vip);
  if (backends.length === 0) return [route];
  return [
    route,
    entry('picker', String(backends.length)),
    entry('vips', vip, `goto ${pickerChain(backends.length)}`),
    ...backends
      .map(({ address }) => address)
      .toSorted()
      .map((address, index) => entry('backends', backendKey(vip, index), address)),
  ];
}

function entry(collection: Collection, key: string, value = ''): Entry {
  return { collection, key, value };
}
