import { encryptedTunnelDevice } from '../../../common/pure/data-plane.ts';
import { diffEntries, type Entry } from './entries.ts';
import type { Link } from './ip-listing.ts';
import { encryptedVni } from './nft-encryption.ts';
import { tunnelMac, vxlanOverheadBytes } from './node-plan.ts';
import type { WireGuardPlan } from './wireguard-plan.ts';

/** A WireGuard device as `wg` lists it, without its private key. */
export interface WireGuardListing {
  readonly publicKey: string;
  readonly port: number;
  /** Endpoint, allowed addresses and keepalive interval, by public key. */
  readonly peers: ReadonlyMap<string, string>;
}

/**
 * Maximum number of peers in one `wg set` call, which keeps the command line far below the kernel's
 * limit.
 */
const peersPerCall = 200;

/** Reads the output of `wg show DEVICE dump`. */
export function readWireGuard(output: string): WireGuardListing {
  const [[, publicKey = '', port] = [], ...rows] = output
    .trim()
    .split('\n')
    .map((line) => line.split('\t'));
  const peers = rows.map(
    ([key = '', , endpoint, allowed, , , , keepalive]) =>
      [key, [endpoint, allowed, keepalive].join(' ')] as const,
  );
  return { publicKey, port: Number(port), peers: new Map(peers) };
}

/**
 * The arguments of the `wg` calls that bring the device's peers to the plan. A peer that is added gets a keepalive for a moment, which starts a
 * handshake: after a restart of this end, the peer would otherwise use its old session for 15 seconds.
 */
export function peerCalls(plan: WireGuardPlan, listing: WireGuardListing): string[][] {
  // `wg` ignores a peer with the device's own key, and holds one peer for each key.
  const wanted = new Map(plan.peers.map((peer) => [peer.wireguardKey, peer]));
  wanted.delete(listing.publicKey);
  const removals = [...listing.peers.keys()]
    .filter((key) => !wanted.has(key))
    .map((key) => ['peer', key, 'remove']);
  const additions: string[][] = [];
  const keepalivesOff: string[][] = [];
  for (const [key, { dataPathAddress, tunnelAddress }] of wanted) {
    const [endpoint, allowed] = [`${dataPathAddress}:${plan.port}`, `${tunnelAddress}/32`];
    if (listing.peers.get(key) === `${endpoint} ${allowed} off`) continue;
    const settings = ['endpoint', endpoint, 'allowed-ips', allowed, 'persistent-keepalive', '25'];
    additions.push(['peer', key, ...settings]);
    keepalivesOff.push(['peer', key, 'persistent-keepalive', 'off']);
  }
  return [removals, additions, keepalivesOff].flatMap((clauses) =>
    Array.from({ length: Math.ceil(clauses.length / peersPerCall) }, (_, call) =>
      ['set', plan.device].concat(...clauses.slice(call * peersPerCall, (call + 1) * peersPerCall)),
    ),
  );
}

/** Lines for `ip -batch` that bring the WireGuard device, which must exist, to the planned state. */
export function wireGuardLinkLines(plan: WireGuardPlan, links: readonly Link[]): string[] {
  const found = links.find(({ name }) => name === plan.device);
  return settingLines({ name: plan.device, address: plan.address, mtuBytes: plan.mtuBytes }, found);
}

/** Lines for `ip -batch` that bring the VXLAN device on top of WireGuard to the planned state. The kernel deletes it with the WireGuard device. */
export function encryptedTunnelLines(plan: WireGuardPlan, links: readonly Link[]): string[] {
  const { device, address, vxlanPort } = plan;
  const name = encryptedTunnelDevice;
  const wanted = { name, address, mtuBytes: plan.mtuBytes - vxlanOverheadBytes };
  const found = links.find((link) => link.name === name);
  if (found?.vxlan?.port === vxlanPort && found.vxlan.local === address)
    return settingLines(wanted, found);
  const type = `type vxlan id ${encryptedVni} dstport ${vxlanPort} local ${address} dev ${device} nolearning`;
  return [
    ...(found === undefined ? [] : [`link del dev ${name}`]),
    `link add ${name} address ${tunnelMac(address)} ${type}`,
    ...settingLines(wanted, undefined),
  ];
}

/**
 * Lines for `ip -batch` and `bridge -batch` that give the VXLAN device on top of WireGuard its peers. Each forwarding entry must name the
 * WireGuard device: without `via`, the kernel follows the routing table, whichever device the VXLAN device was created on.
 */
export function encryptedPeerLines(
  plan: WireGuardPlan,
  actual: readonly Entry[],
): Record<'ip' | 'bridge', string[]> {
  const desired = plan.peers.flatMap(({ tunnelAddress }): Entry[] => [
    { collection: 'neighbour', key: tunnelAddress, value: tunnelMac(tunnelAddress) },
    { collection: 'fdb', key: tunnelMac(tunnelAddress), value: tunnelAddress },
  ]);
  const device = `dev ${encryptedTunnelDevice}`;
  const lines = { ip: [] as string[], bridge: [] as string[] };
  for (const { collection, key, after } of diffEntries(actual, desired)) {
    if (collection === 'fdb') {
      lines.bridge.push(
        after === undefined
          ? `fdb del ${key} ${device}`
          : `fdb replace ${key} ${device} dst ${after} via ${plan.device}`,
      );
    } else if (after === undefined) lines.ip.push(`neigh del ${key} ${device}`);
    else lines.ip.push(`neigh replace ${key} lladdr ${after} ${device} nud permanent`);
  }
  return lines;
}

function settingLines(
  { name, address, mtuBytes }: { name: string; address: string; mtuBytes: number },
  found: Link | undefined,
): string[] {
  const isSet = found?.isUp === true && found.mtuBytes === mtuBytes;
  return [
    ...(isSet ? [] : [`link set dev ${name} mtu ${mtuBytes} up`]),
    ...(found?.addresses.includes(address) ? [] : [`address replace ${address}/32 dev ${name}`]),
  ];
}
