import { isWireGuardKey } from '../../../common/pure/net/data-plane.ts';
import { formatCidr, parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import type { EndpointSet, NetworkMember } from '../../../proto/gen/dispatcher.ts';
import { entry, type Entry } from './entries.ts';
import { portEntries, vipEntries } from './frontend-entries.ts';
import { routeHostEntries, routePortEntries } from './guard-entries.ts';
import { forwardingEntries, meshEntries } from './mesh-entries.ts';
import { addressWithin, plainId, sendsEncrypted, tunnelMac, type NodePlan } from './node-plan.ts';
import { replyEntries } from './reply-path.ts';

/** The node-local inputs to the kernel rules for published ports. */
export interface IngressInfo {
  /** The keys of the ports that the proxy has bound. */
  readonly boundPorts: ReadonlySet<string>;
  /** True for a local task whose default route is not on ingress. */
  readonly hasOtherGateway: (taskId: string) => boolean;
}

/** The routes, neighbours and nftables elements for the node's networks and peers. */
export function nodeEntries(plan: NodePlan): Entry[] {
  const { tunnel, peers, networks } = plan;
  const entries = meshEntries(plan);
  for (const network of networks.values()) {
    const subnet = formatCidr(network.subnet);
    entries.push(entry('nets', subnet));
    if (network.isInternal) entries.push(entry('internal', subnet));
    if (network.isEncrypted) entries.push(entry('encrypted', subnet));
    // Tasks of unrelated services share the ingress network, so they must not reach each other on it.
    entries.push(
      network.isIngress ? entry('ingress', subnet) : entry('same', `${subnet} . ${subnet}`),
    );
    if (tunnel !== undefined) entries.push(entry('dns', network.gateway, tunnel.address));
  }
  if (tunnel === undefined) return entries;
  entries.push(
    entry('vxlan_port', String(tunnel.port)),
    entry('nodes', tunnel.dataPathAddress),
    entry('tunnels', tunnel.address),
    ...routeHostEntries(plan),
  );
  for (const [port, nodeId] of plan.standbyLinks) {
    const peer = peers.get(nodeId);
    if (peer !== undefined) entries.push(entry('standbys', `${peer.tunnelAddress} . ${port}`));
  }
  const hasIngress = networks.values().some(({ isIngress }) => isIngress);
  for (const peer of peers.values()) {
    const { tunnelAddress, dataPathAddress, otherAddresses } = peer;
    const mac = tunnelMac(tunnelAddress);
    entries.push(
      entry('nodes', dataPathAddress),
      entry('tunnels', tunnelAddress),
      entry('neighbour', tunnelAddress, mac),
      ...forwardingEntries(plan, peer),
      entry('route', tunnelAddress),
    );
    if (!hasIngress) continue;
    const addresses = [dataPathAddress, ...otherAddresses].filter(
      (one) => parseIpv4(one) !== undefined,
    );
    entries.push(
      ...addresses.map((address) => entry('own_tunnel', `${address} . ${tunnelAddress}`)),
      ...replyEntries(tunnelAddress, mac),
    );
  }
  return entries;
}

/** The routes, VIPs and published ports of one service, on the networks that have a bridge on this node. */
export function serviceEntries(set: EndpointSet, plan: NodePlan, facts: IngressInfo): Entry[] {
  if (plan.tunnel === undefined) return [];
  const reachable = set.members.flatMap((member) => reachableAddresses(member, plan));
  const entries = reachable.flatMap(({ memberId, networkId, address, via, isIngress }) => {
    const isEncrypted = plan.networks.get(networkId)?.isEncrypted === true;
    if (via !== undefined) return [entry(isEncrypted ? 'encrypted_route' : 'route', address, via)];
    const self = entry('self', `${address} . ${address}`);
    return isIngress && facts.hasOtherGateway(memberId)
      ? [self, entry('masqueraded', address)]
      : [self];
  });
  const isolated = set.members.filter(
    (one) => one.isIsolated && plainId(one.nodeId) === plan.nodeId,
  );
  entries.push(...routePortEntries(set, plan), ...isolatedEntries(isolated));
  const vips = set.networks.flatMap(({ networkId, vip: text }) => {
    const network = plan.networks.get(networkId);
    const vip = network?.isIngress === false ? addressWithin(network, text) : undefined;
    if (vip === undefined) return [];
    const backends = reachable.filter((one) => one.networkId === networkId && one.isServing);
    return vipEntries(
      set,
      vip,
      backends.map(({ address }) => address),
    );
  });
  if (!plan.networks.values().some(({ isIngress }) => isIngress)) return [...entries, ...vips];
  const onIngress = new Set(reachable.filter((one) => one.isIngress).map((one) => one.address));
  const backends = set.endpoints.map(({ address }) => address).filter((one) => onIngress.has(one));
  return [...entries, ...vips, ...portEntries(set, backends, facts.boundPorts)];
}

export function isolatedEntries(tasks: readonly Pick<NetworkMember, 'addresses'>[] = []): Entry[] {
  return tasks
    .flatMap(({ addresses }) => addresses.map(({ address }) => address.split('/')[0] ?? ''))
    .flatMap((address) => (parseIpv4(address) === undefined ? [] : entry('isolated', address)));
}

/**
 * The task's addresses that VIPs or published ports route to, or used to. After its service is
 * removed, only the ingress address is returned.
 */
export function backendAddresses(
  sets: Iterable<EndpointSet>,
  taskId: string,
  plan: NodePlan,
): string[] {
  for (const { members, networks } of sets) {
    const member = members.find(({ id }) => id === taskId);
    if (member === undefined) continue;
    const withVip = new Set(networks.filter(({ vip }) => vip !== '').map((one) => one.networkId));
    return reachableAddresses(member, plan)
      .filter(({ networkId, isIngress }) => isIngress || withVip.has(networkId))
      .map(({ address }) => address);
  }
  return [];
}

interface MemberAddress {
  readonly memberId: string;
  readonly networkId: string;
  readonly address: string;
  /** The tunnel address of the member's node; undefined for a local member. */
  readonly via: string | undefined;
  readonly isIngress: boolean;
  readonly isServing: boolean;
}

function reachableAddresses(member: NetworkMember, plan: NodePlan): MemberAddress[] {
  const { id: memberId, serving: isServing } = member;
  const peer = plan.peers.get(member.nodeId);
  if (peer === undefined && plainId(member.nodeId) !== plan.nodeId) return [];
  if (peer !== undefined && sendsEncrypted(plan) && !isWireGuardKey(peer.wireguardKey)) return [];
  return member.addresses.flatMap(({ networkId, address: cidr }) => {
    const network = plan.networks.get(networkId) ?? (peer && plan.unrouted.get(networkId));
    const address = network === undefined ? undefined : addressWithin(network, cidr);
    if (network === undefined || address === undefined) return [];
    const { isIngress } = network;
    if (isIngress && peer?.localIngressOnly === true) return [];
    const needsKey = network.isEncrypted && peer !== undefined;
    if (needsKey && !(plan.canEncrypt && isWireGuardKey(peer.wireguardKey))) return [];
    return [{ memberId, networkId, address, via: peer?.tunnelAddress, isIngress, isServing }];
  });
}
