import {
  defaultDataPathPort,
  encryptedTunnelDevice,
  localBridgePrefix,
  routedBridgePrefix,
  taskBridgePrefixes,
} from '../../../common/pure/net/data-plane.ts';
import {
  firstAddress,
  formatCidr,
  parseCidr,
  parseIpv4,
  subnetContains,
  subnetsOverlap,
  type Ipv4Cidr,
} from '../../../common/pure/net/ipv4.ts';
import { isEncrypted } from '../../../common/pure/net/network-kinds.ts';
import { equalBytes } from '../../../common/pure/text/bytes.ts';
import { encodeTopology } from '../../../proto/gen/dispatcher.ts';
import type { NodeNetwork, Peer, Topology } from '../../../proto/gen/dispatcher.ts';
import { MeshStage } from '../../../proto/gen/objects.ts';
import type { RouteSettings } from '../../../proto/gen/specs.ts';
import type { Link } from './ip-listing.ts';

/** Bytes that VXLAN adds to a packet. */
export const vxlanOverheadBytes = 50;

/** The underlay MTU that is assumed when no interface has the data path address, as behind NAT. */
const ethernetMtuBytes = 1500;

/**
 * The node's network configuration apart from services. Every string in it is validated and safe to
 * use in a command.
 */
export interface NodePlan {
  readonly nodeId: string;
  /** This node's VXLAN tunnel; undefined while the topology does not list this node. */
  readonly tunnel: Tunnel | undefined;
  /** The other nodes, by id. Empty without a tunnel. */
  readonly peers: ReadonlyMap<string, Peer>;
  /** The networks that have a routed bridge on this node, by id. */
  readonly networks: ReadonlyMap<string, LocalNetwork>;
  /** The ingress network, by id, if its bridge here is not a routed one. The proxy reaches remote tasks on it, and no other traffic does. */
  readonly unrouted: ReadonlyMap<string, LocalNetwork>;
  /** The host's IPv4 addresses, and the floating ones, which it may get at any time. */
  readonly addresses: ReadonlySet<string>;
  readonly floating: readonly string[];
  /** The subnets of the bridges on which tasks run, including the engine's default bridge. */
  readonly bridgeSubnets: readonly string[];
  readonly routes: RouteSettings | undefined;
  /** True while the VXLAN device inside WireGuard is up. Without it, encrypted networks have no routes to other nodes. */
  readonly canEncrypt: boolean;
  readonly meshStage: MeshStage;
  readonly meshRound: number;
  /** The id of the peer of each port on which DRBD replicates. */
  readonly standbyLinks: ReadonlyMap<number, string>;
}

export interface Tunnel {
  readonly address: string;
  readonly dataPathAddress: string;
  /** False when no interface has the data path address: the kernel then chooses the source address. */
  readonly isBound: boolean;
  readonly port: number;
  readonly mtuBytes: number;
}

export interface LocalNetwork {
  readonly bridge: string;
  readonly subnet: Ipv4Cidr;
  readonly gateway: string;
  readonly isIngress: boolean;
  readonly isInternal: boolean;
  readonly isEncrypted: boolean;
}

export interface NodePlanInput {
  readonly nodeId: string;
  readonly topology: Topology | undefined;
  /** The networks of this node's bridges on the engine. They may have left the topology. */
  readonly bridged: readonly NodeNetwork[];
  readonly links: readonly Link[];
  readonly standbyLinks?: NodePlan['standbyLinks'];
}

/**
 * Computes the node's network plan from the topology. Networks and peers with a malformed id or
 * address are skipped.
 */
export function planKernelState(input: NodePlanInput): NodePlan {
  const { nodeId, topology, bridged, links, standbyLinks = new Map<number, string>() } = input;
  const names = new Set(links.map(({ name }) => name));
  const networks = new Map<string, LocalNetwork>();
  for (const network of [...(topology?.networks ?? []), ...bridged]) {
    const local = names.has(routedBridgeName(network.id)) ? localNetwork(network) : undefined;
    if (local === undefined) continue;
    if (!networks.values().some(({ subnet }) => subnetsOverlap(subnet, local.subnet)))
      networks.set(network.id, local);
  }
  const tunnel = planTunnel(nodeId, topology, links);
  const peers = planPeers(tunnel, topology);
  const unrouted = new Map<string, LocalNetwork>();
  for (const network of tunnel === undefined ? [] : (topology?.networks ?? [])) {
    const bridge = localBridgeName(network.id);
    const local = network.ingress && names.has(bridge) ? localNetwork(network) : undefined;
    if (local !== undefined) unrouted.set(network.id, { ...local, bridge });
  }
  const floating = topology?.floating.map(({ address }) => address) ?? [];
  const addresses = new Set([...links.flatMap((link) => link.addresses), ...floating]);
  const bridgeSubnets = links
    .filter(({ name }) => taskBridgePrefixes.some((prefix) => name.startsWith(prefix)))
    .flatMap(({ subnets }) => subnets);
  const own = { addresses, floating, bridgeSubnets, routes: topology?.routes };
  const canEncrypt = links.some(({ name, isUp }) => name === encryptedTunnelDevice && isUp);
  const { meshStage = MeshStage.meshClear, meshRound = 0 } = topology ?? {};
  const encryption = { canEncrypt, meshStage, meshRound, standbyLinks };
  return { nodeId: plainId(nodeId), tunnel, peers, networks, unrouted, ...own, ...encryption };
}

export function planPeers(tunnel: Tunnel | undefined, topology?: Topology): NodePlan['peers'] {
  const others = (tunnel === undefined ? [] : (topology?.peers ?? [])).filter(
    (peer) => isValidPeer(peer) && peer.tunnelAddress !== tunnel?.address,
  );
  return new Map(others.map((peer) => [peer.nodeId, peer]));
}

/** True if the topologies differ only by new peers of the node, and no mesh has to follow. */
export function onlyAddsPeers(nodeId: string, before?: Topology, after?: Topology): boolean {
  if (before === undefined || after?.meshStage !== MeshStage.meshClear) return false;
  const known = new Set(before.peers.map((peer) => peer.nodeId));
  const peers = after.peers.filter((peer) => known.has(peer.nodeId));
  if (!known.has(nodeId) || peers.length === after.peers.length) return false;
  return equalBytes(encodeTopology({ ...after, peers }), encodeTopology(before));
}

/** True when the node has a bridge of a cluster network. */
export function hasBridges({ networks, unrouted }: NodePlan): boolean {
  return networks.size + unrouted.size > 0;
}

/** True when the node needs its VXLAN device and nftables table: for its bridges and standbys, or so that paths can be tested before the first task. */
export function needsKernelState(plan: NodePlan): boolean {
  if (hasBridges(plan) || hasMesh(plan) || plan.standbyLinks.size > 0) return true;
  return plan.peers.values().some((peer) => peer.provesPaths);
}

/** True when the node keeps a WireGuard tunnel to every peer, whichever networks it has. */
export function hasMesh({ tunnel, meshStage }: NodePlan): boolean {
  return tunnel !== undefined && meshStage !== MeshStage.meshClear;
}

/** True at the stages between clear and encrypted. */
export function isSwitching({ meshStage }: NodePlan): boolean {
  return meshStage === MeshStage.meshTesting || meshStage === MeshStage.meshSending;
}

/** True when the node sends all its traffic through WireGuard. */
export function sendsEncrypted({ meshStage }: Pick<NodePlan, 'meshStage'>): boolean {
  return meshStage >= MeshStage.meshSending;
}

/** The MTU of the node's VXLAN device, and the default for its bridges. */
export function overlayMtu(
  nodeId: string,
  topology: Topology | undefined,
  links: readonly Link[],
): number {
  return planTunnel(nodeId, topology, links)?.mtuBytes ?? ethernetMtuBytes - vxlanOverheadBytes;
}

/** The MTU of the path to other nodes, given the link that has the data path address. The loopback's MTU says nothing about the wire. */
export function wireMtu(underlay: Link | undefined, links: readonly Link[]): number {
  if (underlay !== undefined) return underlay.name === 'lo' ? ethernetMtuBytes : underlay.mtuBytes;
  // Behind NAT no link has the address. The path is no wider than the widest network card.
  const cards = links.filter(({ kind, name, isUp }) => kind === '' && name !== 'lo' && isUp);
  if (cards.length === 0) return ethernetMtuBytes;
  return Math.min(ethernetMtuBytes, Math.max(...cards.map(({ mtuBytes }) => mtuBytes)));
}

/** The device name of a network's routed bridge, cut to the kernel's limit of 15 characters. */
export function routedBridgeName(networkId: string): string {
  return `${routedBridgePrefix}${plainId(networkId)}`.slice(0, 15);
}

/** The device of an ingress bridge that only its own node reaches. */
export function localBridgeName(networkId: string): string {
  return `${localBridgePrefix}${networkId.slice(0, 10)}`;
}

/** An id without the characters that a command could misread. The managers' ids have none. */
export function plainId(id: string): string {
  return id.replaceAll(/[^0-9A-Za-z]/g, '');
}

/** The MAC address of the VXLAN device that has `tunnelAddress`. */
export function tunnelMac(tunnelAddress: string): string {
  const bytes = tunnelAddress.split('.').map((part) => Number(part).toString(16).padStart(2, '0'));
  return ['02', '53', ...bytes].join(':');
}

/** The address of a CIDR, or a plain address, if it is a valid one within the network. */
export function addressWithin(network: LocalNetwork, text: string): string | undefined {
  const [plain = ''] = text.split('/');
  const address = parseIpv4(plain);
  const isValid = address !== undefined && subnetContains(network.subnet, address);
  return isValid && plain !== network.gateway ? plain : undefined;
}

function planTunnel(
  nodeId: string,
  topology: Topology | undefined,
  links: readonly Link[],
): Tunnel | undefined {
  const self = topology?.peers.find((peer) => peer.nodeId === nodeId);
  if (topology === undefined || self === undefined || !isValidPeer(self)) return undefined;
  const { dataPathAddress, tunnelAddress: address } = self;
  const underlay = links.find((link) => link.addresses.includes(dataPathAddress));
  const wireBytes = wireMtu(underlay, links);
  const port = topology.dataPathPort;
  return {
    address,
    dataPathAddress,
    isBound: underlay !== undefined,
    port: port > 0 && port <= 0xffff ? port : defaultDataPathPort,
    mtuBytes: wireBytes - vxlanOverheadBytes,
  };
}

function isValidPeer({ dataPathAddress, tunnelAddress }: Peer): boolean {
  return parseIpv4(dataPathAddress) !== undefined && parseIpv4(tunnelAddress) !== undefined;
}

function localNetwork(network: NodeNetwork): LocalNetwork | undefined {
  const cidr = parseCidr(network.subnet);
  if (cidr === undefined || parseIpv4(network.gateway) === undefined) return undefined;
  if (formatCidr({ ...cidr, address: firstAddress(cidr) }) !== network.subnet) return undefined;
  return {
    bridge: routedBridgeName(network.id),
    subnet: cidr,
    gateway: network.gateway,
    isIngress: network.ingress,
    isInternal: network.internal,
    isEncrypted: isEncrypted(network),
  };
}
