// The layout of the node's nftables table. Its rules are the same on every node: all that varies is an element of a set or map, so a change
// adds and deletes elements only.
import { crc32 } from 'node:zlib';

import {
  dnsPort,
  peerPort,
  peerReportAddress,
  routedBridgePrefix,
  taskBridgePrefixes,
  tunnelDevice,
  tunnelTestPort,
  wireGuardPrefix,
} from '../../../common/pure/net/data-plane.ts';
import type { NftCollection } from './entries.ts';
import { counterChains } from './nft-counters.ts';
import { encryptionChains } from './nft-encryption.ts';
import { probeChains } from './nft-probes.ts';
import { replyFlag, replyMask } from './reply-path.ts';
import { standbyOutputChain, standbyOutputRules } from './standby-path.ts';

export const nftTable = 'ip shoal';

/** The VXLAN network identifier of all traffic between nodes. */
export const vni = 4242;

/**
 * The packet mark bit that Shoal's nftables table sets so that its iptables rule in DOCKER-USER
 * accepts the packet.
 */
export const acceptMark = '0x1000';

/** The chosen backend's index is kept in the conntrack mark, from this value on. */
const backendMarkOffset = 0x10000;

/** The conntrack mark of a connection whose backend is lost. */
export const resetMark = 0x5348_0000;

export const protocolNumbers = { tcp: '6', udp: '17' } as const;

/** An upgrade keeps the sets and maps that exist, so one whose declaration changes needs a new name. */
export const nftCollections: Readonly<Record<NftCollection, string>> = {
  nets: 'type ipv4_addr; flags interval;',
  internal: 'type ipv4_addr; flags interval;',
  // The addresses of the local tasks that may connect only within their networks.
  isolated: 'type ipv4_addr;',
  encrypted: 'type ipv4_addr; flags interval;',
  same: 'type ipv4_addr . ipv4_addr; flags interval;',
  nodes: 'type ipv4_addr;',
  tunnels: 'type ipv4_addr;',
  vxlan_port: 'type inet_service;',
  // The VXLAN port, while only WireGuard may carry it.
  sealed_port: 'type inet_service;',
  // The tunnel address of each DRBD port's peer.
  standbys: 'type ipv4_addr . inet_service;',
  mss_limit: 'type inet_proto : verdict;',
  self: 'type ipv4_addr . ipv4_addr;',
  dns: 'type ipv4_addr : ipv4_addr;',
  vips: 'type ipv4_addr : verdict;',
  backends: 'type ipv4_addr . mark : ipv4_addr;',
  ingress: 'type ipv4_addr; flags interval;',
  ports: 'type inet_proto . inet_service : verdict;',
  closed_ports: 'type inet_proto . inet_service;',
  // The kernel counts the matches of each element. An element of `ports` could not keep the count,
  // because it is replaced when the number of backends changes.
  counted_ports: 'type inet_proto . inet_service; counter;',
  // The keys of `ports` that only containers may use.
  container_ports: 'type inet_proto . inet_service;',
  port_backends: 'type inet_proto . inet_service . mark : ipv4_addr . inet_service;',
  peer_zones: 'typeof ether saddr : ct zone;',
  peer_marks: 'type ether_addr : mark;',
  own_tunnel: 'type ipv4_addr . ipv4_addr;',
  masqueraded: 'type ipv4_addr;',
  // The addresses and ports at which other nodes serve HTTP routes.
  route_hosts: 'type ipv4_addr;',
  route_ports: 'type inet_service;',
  // The HTTP and HTTPS ports, while a route's `allow` trusts this node.
  guarded_ports: 'type inet_service;',
};

export interface NftChain {
  readonly name: string;
  /** The netfilter hook declaration. Only base chains have one. */
  readonly hook?: string;
  readonly rules: readonly string[];
}

const bridge = `"${routedBridgePrefix}*"`;
const taskBridges = taskBridgePrefixes.map((prefix) => `"${prefix}*"`);
const tunnel = `"${tunnelDevice}*"`;
const tcpOrUdp = 'meta l4proto { tcp, udp }';
const port = 'meta l4proto . th dport';
const notLoopback = 'ip daddr != 127.0.0.0/8 ip saddr != 127.0.0.0/8';
const toOwnAddress = 'ip daddr != @nets fib daddr type local';
const toIngress = `iifname ${tunnel} ip daddr @ingress`;
const isSteered = `ct direction reply ct mark & ${replyFlag} != 0 ct status & dnat == 0`;
const foreignVxlan = `udp dport @vxlan_port @th,96,24 ${vni} ip saddr != @nodes`;
const wireGuard = `"${wireGuardPrefix}*"`;
const sealedVxlan = `udp dport @sealed_port @th,96,24 ${vni}`;
const tunnelTest = `udp dport ${tunnelTestPort} udp sport ${tunnelTestPort} ip daddr @tunnels`;
/** A packet to a VIP that was not translated follows the VIP's route, which has no gateway. */
const noBackend = `oifname ${tunnel} ct state new ct status & dnat == 0 rt ip nexthop != @tunnels`;
const lostBackend = `ct mark ${resetMark} ct direction original meta l4proto tcp`;
const fromIsolated = `ip saddr @isolated iifname != ${tunnel} ct direction original`;

const fromPeer = `iifname ${tunnel} ip saddr @tunnels`;

/** Probes and reports of other nodes. The kernel answers a probe itself, before any host firewall sees it. */
const peerInputRules = [
  `${fromPeer} ip daddr @tunnels tcp dport ${peerPort} reject with tcp reset`,
  `${fromPeer} ip daddr ${peerReportAddress} udp dport ${peerPort} accept`,
  `ip daddr ${peerReportAddress} udp dport ${peerPort} drop`,
  `${tunnelTest} ${fromPeer} accept`,
  `${tunnelTest} drop`,
  // A probe that this host rejects, by a reset or by ICMP, must not pass for answered.
  `iifname "lo" ip daddr @tunnels tcp sport ${peerPort} drop`,
  `iifname "lo" ip daddr @tunnels icmp type destination-unreachable @th,240,16 ${peerPort} drop`,
];

const natChains: readonly NftChain[] = [
  {
    // Everything that translates a destination for both containers and the host belongs here.
    name: 'services',
    rules: [
      'ip daddr vmap @vips',
      // Do not translate non-SYN packets: a connection to the proxy that began before conntrack
      // tracked it must stay with the proxy.
      'tcp flags & syn == 0 return',
      // A NAT chain sees only the first packet of a connection, so `counted_ports` counts connections.
      `${notLoopback} ${toOwnAddress} ${port} @counted_ports ${port} vmap @ports`,
    ],
  },
  {
    name: 'nat_prerouting',
    hook: 'type nat hook prerouting priority -105;',
    rules: [
      `iifname ${bridge} ${tcpOrUdp} th dport 53 dnat to ip daddr map @dns : ${dnsPort}`,
      'jump services',
      // Another node would take the container for an outside client, so its own node picks the backend.
      ...taskBridges.flatMap((device) =>
        [toOwnAddress, 'ip daddr @route_hosts'].map(
          (node) => `iifname ${device} ${port} @container_ports ${node} ${port} vmap @ports`,
        ),
      ),
      // Another node's proxy would take a masqueraded container for this node. The local proxy sees the container's own address.
      ...taskBridges.map(
        (device) =>
          `iifname ${device} tcp dport @guarded_ports tcp dport @route_ports ip daddr @route_hosts fib daddr type != local redirect`,
      ),
    ],
  },
  {
    name: 'nat_output',
    hook: 'type nat hook output priority -105;',
    rules: [
      'jump services',
      // For containers on the host network.
      `${notLoopback} ${port} @container_ports ${toOwnAddress} ${port} vmap @ports`,
    ],
  },
  {
    name: 'nat_postrouting',
    hook: 'type nat hook postrouting priority 95;',
    rules: [
      // Masquerade a task that reaches itself through its VIP (hairpin).
      'ip saddr . ip daddr @self masquerade',
      // Masquerade traffic to a task whose default route is not on ingress, so that its replies
      // return the same way.
      'ip daddr @masqueraded masquerade',
      // Masquerade when a node reaches its own task through another node; otherwise the reply would
      // bypass this node.
      `oifname ${tunnel} ct status dnat ip saddr . rt ip nexthop @own_tunnel masquerade`,
      // Masquerade local source addresses that other nodes may also have, such as that of docker0.
      `oifname ${tunnel} ct status dnat ip saddr != @nodes fib saddr type local masquerade`,
      // Masquerade a task that connects to a published port.
      'ip saddr @nets ct status dnat ct original ip daddr != @nets masquerade',
      `ip saddr @nets ip daddr != @nets oifname != ${bridge} oifname != ${tunnel} masquerade`,
    ],
  },
];

/** Sets the destination port of a client's packet that a picker has translated. */
function setPort(value: string): string[] {
  const isPicked = `ct mark & 0xffff0000 == ${backendMarkOffset} ct direction original ip daddr @ingress`;
  // `th` leaves the checksum alone. A UDP checksum of 0 means that there is none, and must stay 0.
  const headers = ['meta l4proto tcp tcp', 'udp checksum != 0 udp', 'udp checksum 0 th'];
  return headers.map((header) => `${isPicked} ${header} dport set ${value}`);
}

const forwardChains: readonly NftChain[] = [
  { name: 'allow', rules: [`meta mark set meta mark | ${acceptMark} accept`] },
  { name: 'refuse', rules: ['meta l4proto tcp reject with tcp reset', 'reject'] },
  {
    // Filters forwarded overlay traffic. A packet that matches no rule is outbound traffic and is
    // left to the engine's rules.
    name: 'overlay',
    rules: [
      'ct state established,related goto allow',
      // An invalid packet is not translated, so its receiver would reset the connection.
      'ct state invalid drop',
      `${noBackend} goto refuse`,
      `iifname ${bridge} ip saddr . ip daddr @same goto allow`,
      `iifname ${tunnel} oifname ${bridge} ip saddr . ip daddr @same goto allow`,
      'ip saddr @internal drop',
      'ct status dnat ct original ip daddr != @nets goto allow',
      `iifname ${tunnel} oifname ${bridge} ip saddr @tunnels goto allow`,
      // Accept ingress traffic from the tunnel: a peer sends it only after translating a published
      // port.
      `${toIngress} oifname ${bridge} goto allow`,
      'ip daddr @nets drop',
      `iifname ${tunnel} drop`,
      `oifname ${tunnel} drop`,
    ],
  },
  {
    name: 'filter_forward',
    hook: 'type filter hook forward priority -5;',
    rules: [
      // Drop VXLAN packets that a container sends to a node. After masquerading they would look
      // like this node's own.
      `${foreignVxlan} ip daddr @nodes drop`,
      // The same goes for VRRP, by which a container could make the nodes give up a floating address.
      ...taskBridges.map(
        (device) => `iifname ${device} meta l4proto 112 ip daddr @route_hosts drop`,
      ),
      `iifname ${wireGuard} drop`,
      `${lostBackend} goto refuse`,
      `${fromIsolated} ip saddr . ip daddr != @same goto refuse`,
      // As in swarm mode, `--dport` in DOCKER-USER must match the published port. The packet carries it until `task_port`.
      ...setPort('ct original proto-dst'),
      ...[bridge, tunnel].flatMap((device) => [
        `iifname ${device} goto overlay`,
        `oifname ${device} goto overlay`,
      ]),
    ],
  },
  {
    name: 'task_port',
    hook: 'type filter hook forward priority 1;',
    rules: setPort('ct reply proto-src'),
  },
];

const replyChains: readonly NftChain[] = [
  {
    // A client may use one source port towards two nodes that pick the same task. With a zone for each peer these are two connections, and the
    // kernel gives the second another source port.
    name: 'reply_zone',
    hook: 'type filter hook prerouting priority -300;',
    rules: [`${toIngress} ct original zone set ether saddr map @peer_zones`],
  },
  {
    // This chain runs directly after connection tracking, so that it overwrites no mark set by
    // other software.
    name: 'reply_mark',
    hook: 'type filter hook prerouting priority -199;',
    rules: [
      `${toIngress} ct state new ct mark set ether saddr map @peer_marks`,
      `iifname ${bridge} ${isSteered} meta mark set ct mark & ${replyMask}`,
    ],
  },
  {
    // This node's ICMP errors, such as "fragmentation needed", take the same way. They quote the packet, which only the entry node can translate back.
    name: 'reply_errors',
    hook: 'type route hook output priority -150;',
    rules: [
      `meta l4proto icmp ${isSteered} ct original ip daddr @ingress meta mark set ct mark & ${replyMask}`,
    ],
  },
];

const hostChains: readonly NftChain[] = [
  {
    // Isolation and DNS go by the source address, so a new flow must come from the bridge that has its source.
    name: 'filter_prerouting',
    hook: 'type filter hook prerouting priority -150;',
    rules: [
      // Engines before 28 would translate a neighbour's packet for a port that is published on loopback.
      'iifname != "lo" ip daddr 127.0.0.0/8 drop',
      `iifname ${bridge} ct state invalid,new fib saddr . iif oif missing drop`,
      `${fromPeer} ip daddr @tunnels udp dport ${peerPort} ip daddr set ${peerReportAddress}`,
    ],
  },
  {
    name: 'filter_input',
    hook: 'type filter hook input priority -5;',
    rules: [
      `iifname ${wireGuard} udp dport @vxlan_port accept`,
      `${sealedVxlan} drop`,
      `${foreignVxlan} drop`,
      ...peerInputRules,
      `iifname ${bridge} ip daddr @tunnels ${tcpOrUdp} th dport ${dnsPort} ct status dnat accept`,
      `ip daddr @tunnels ${tcpOrUdp} th dport ${dnsPort} drop`,
      `iifname ${bridge} ip saddr @internal ct state new drop`,
      `${fromIsolated} goto refuse`,
      // firewalld trusts the tunnel, which must not become a way around it to the host's own ports.
      `iifname ${tunnel} meta l4proto != icmp ct state new drop`,
      `ct state new ${notLoopback} ${port} @closed_ports fib daddr type local goto refuse`,
    ],
  },
  standbyOutputChain,
  {
    name: 'filter_output',
    hook: 'type filter hook output priority -5;',
    rules: [
      `${noBackend} goto refuse`,
      `${lostBackend} goto refuse`,
      `${sealedVxlan} oifname != ${wireGuard} drop`,
      // An echo that has missed its routing rule must not pass for a proof of WireGuard.
      `${tunnelTest} oifname "${tunnelDevice}" drop`,
      ...standbyOutputRules,
    ],
  },
  {
    name: 'filter_postrouting',
    hook: 'type filter hook postrouting priority -150;',
    rules: [
      // Clear Shoal's mark bits, because the outer VXLAN packet inherits the mark.
      `oifname ${tunnel} meta mark set meta mark & 0xffffefff`,
      `oifname ${tunnel} ${isSteered} meta mark set meta mark & ${~replyMask >>> 0}`,
      `oifname ${tunnel} tcp flags & syn == syn tcp option maxseg size set rt mtu`,
      `oifname ${tunnel} tcp flags & syn == syn meta l4proto vmap @mss_limit`,
    ],
  },
];

/** All chains of the table, each listed after the chains that it jumps to. */
export const nftChains: readonly NftChain[] = [
  ...natChains,
  ...forwardChains,
  ...replyChains,
  ...hostChains,
  ...encryptionChains(vni),
  ...probeChains(vni),
  ...counterChains,
];

export const pickerPrefix = 'pick_';
const mssPrefix = 'mss_';

/** The keys of one `picker` chain of each kind. */
export const samplePickers: readonly string[] = [
  '1',
  'hash_2',
  'port_1',
  'port_hash_2',
  mssKey(1350),
];

/** The comment of every rule. It changes with the layout, so the rules of another release are recognised and replaced. */
export const layoutStamp: string = crc32(
  JSON.stringify([nftCollections, nftChains, samplePickers.map(picker)]),
).toString(16);

/** Prefix of an empty chain whose name says which node owns the table. */
export const ownerPrefix = 'node_';

/** How a backend is chosen. All VIPs or ports that choose alike share one chain. */
export interface Choice {
  readonly backends: number;
  readonly isPort: boolean;
  readonly hasAffinity: boolean;
}

/** The key of a `picker` entry. */
export function pickerKey({ backends, isPort, hasAffinity }: Choice): string {
  return `${isPort ? 'port_' : ''}${hasAffinity ? 'hash_' : ''}${backends}`;
}

/** The key of the `picker` entry that lowers the MSS of a TCP connection to `bytes`. */
export function mssKey(bytes: number): string {
  return `${mssPrefix}${bytes}`;
}

export function pickerChain(key: string): string {
  return `${pickerPrefix}${key}`;
}

/**
 * Builds the chain that picks a backend. It uses `numgen random`, because `numgen inc` could starve
 * a backend when a bridged packet is evaluated twice. For affinity, the fixed seed makes all nodes
 * hash alike.
 */
export function picker(key: string): NftChain {
  const number = key.slice(key.lastIndexOf('_') + 1);
  if (key.startsWith(mssPrefix))
    return { name: pickerChain(key), rules: [`tcp option maxseg size set ${number}`] };
  const modulus = `mod ${number}`;
  const index = key.includes('hash_')
    ? `jhash ip saddr ${modulus} seed ${vni}`
    : `numgen random ${modulus}`;
  const choose = `ct mark set ${index} offset ${backendMarkOffset}`;
  const rule = key.startsWith('port_')
    ? `${tcpOrUdp} ${choose} dnat ip addr . port to ${port} . ct mark map @port_backends`
    : `${choose} dnat to ip daddr . ct mark map @backends`;
  return { name: pickerChain(key), rules: [rule] };
}

/** @param frontend a VIP, or the key of a port */
export function backendKey(frontend: string, index: number): string {
  return `${frontend} . ${backendMarkOffset + index}`;
}

/** The key of a published port. Protocols are numbers, because their names need /etc/protocols. */
export function portKey(protocol: 'tcp' | 'udp', published: number): string {
  return `${protocolNumbers[protocol]} . ${published}`;
}

export function isNftCollection(name: string): name is NftCollection {
  return Object.hasOwn(nftCollections, name);
}
