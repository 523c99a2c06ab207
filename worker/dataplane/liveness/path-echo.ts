import { mtuOption } from '../../../common/pure/net/network-kinds.ts';
import type { EndpointSet, Topology } from '../../../proto/gen/dispatcher.ts';
import { encodePeerReport, newPeerReport, type PathEcho } from '../../../proto/gen/node.ts';
import { vxlanOverheadBytes, type Tunnel } from '../kernel/node-plan.ts';
import { usesIngress } from '../uses-ingress.ts';
import { MeshStage } from '../../../proto/gen/objects.ts';
import { wireGuardOverheadBytes } from '../kernel/wireguard-plan.ts';

/** The headers of IPv4 and UDP. */
const headerBytes = 28;
/** The least MTU of IPv4. Nodes ignore an option that asks for less. */
const packetBytesMin = 68;

/** The payload of a UDP datagram whose IP packet has `packetBytes`. */
export function encodeEcho(fields: Omit<PathEcho, 'padding'>): Uint8Array {
  const padded = (bytes: number): Uint8Array => {
    const padding = new Uint8Array(Math.max(0, bytes));
    return encodePeerReport(newPeerReport({ echo: { ...fields, padding } }));
  };
  const payloadBytes = fields.packetBytes - headerBytes;
  return padded(2 * payloadBytes - padded(payloadBytes).length);
}

export interface PacketSize {
  /** The largest IP packet that a path must carry. */
  readonly fullBytes: number;
  /** What the tunnels add to it. */
  readonly overheadBytes: number;
}

export function packetSize(
  tunnel: Tunnel,
  topology: Topology,
  sets: Iterable<EndpointSet>,
): PacketSize {
  const extraBytes = topology.meshStage >= MeshStage.meshSending ? wireGuardOverheadBytes : 0;
  const fullBytes = clearPacketBytes(tunnel, topology, sets) - extraBytes;
  return { fullBytes, overheadBytes: vxlanOverheadBytes + extraBytes };
}

/** The largest packet that containers send in clear. Once any network is in use, the others do not count. */
function clearPacketBytes(
  { mtuBytes }: Tunnel,
  { networks }: Topology,
  sets: Iterable<EndpointSet>,
): number {
  if (!networks.some(({ driverOptions }) => driverOptions.has(mtuOption))) return mtuBytes;
  const all = [...sets];
  const uses = all.flatMap((set) => [...set.networks, ...(set.members[0]?.addresses ?? [])]);
  const usedIds = new Set(uses.map(({ networkId }) => networkId));
  const used = networks.filter(
    ({ id, ingress }) => usedIds.has(id) || (ingress && all.some(usesIngress)),
  );
  const sizes = (used.length > 0 ? used : networks).map(({ driverOptions }) => {
    const bytes = Number(driverOptions.get(mtuOption)) - vxlanOverheadBytes;
    return Number.isInteger(bytes) && bytes >= packetBytesMin ? bytes : mtuBytes;
  });
  return Math.min(mtuBytes, Math.max(...sizes));
}
