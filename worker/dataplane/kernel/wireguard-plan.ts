import {
  isWireGuardKey,
  wireGuardPort,
  wireGuardPrefix,
} from '../../../common/pure/net/data-plane.ts';
import type { Peer } from '../../../proto/gen/dispatcher.ts';
import { hasMesh, isSwitching, plainId, vxlanOverheadBytes, type NodePlan } from './node-plan.ts';

/** Bytes that WireGuard adds to a packet over IPv4. */
export const wireGuardOverheadBytes = 60;

/**
 * The node's WireGuard device and the VXLAN device on top of it. Both reuse the tunnel address: no main route leads into WireGuard, and the VXLAN
 * device is bound to it, so its packets can leave by no other device. Every text is validated, and safe in a command.
 */
export interface WireGuardPlan {
  readonly device: string;
  readonly address: string;
  readonly port: number;
  readonly vxlanPort: number;
  /** The MTU of the WireGuard device. */
  readonly mtuBytes: number;
  readonly peers: readonly Peer[];
  /** True when the tunnels follow a peer's packets, as a peer behind NAT needs. */
  readonly allowsRoaming: boolean;
  /** True while the echoes of `TunnelTest` need their route. */
  readonly isTested: boolean;
  /** The tunnel addresses with which DRBD replicates; undefined without standby links. */
  readonly standbyPeers: readonly string[] | undefined;
}

/**
 * Derives the WireGuard configuration from the node's plan. Returns undefined while the node has no
 * tunnel.
 */
export function planWireGuard(plan: NodePlan): WireGuardPlan | undefined {
  const { nodeId, tunnel, peers } = plan;
  if (tunnel === undefined) return undefined;
  const linked = [...new Set(plan.standbyLinks.values())];
  return {
    device: wireGuardDevice(nodeId),
    address: tunnel.address,
    port: wireGuardPort(tunnel.port),
    vxlanPort: tunnel.port,
    mtuBytes: tunnel.mtuBytes + vxlanOverheadBytes - wireGuardOverheadBytes,
    peers: [...peers.values()].filter(({ wireguardKey }) => isWireGuardKey(wireguardKey)),
    allowsRoaming: hasMesh(plan),
    isTested: isSwitching(plan),
    standbyPeers:
      linked.length === 0 ? undefined : linked.flatMap((id) => peers.get(id)?.tunnelAddress ?? []),
  };
}

/**
 * The name of the node's WireGuard device. It differs between nodes because `wireguard-go` names
 * its socket after it, and network namespaces share /run.
 */
export function wireGuardDevice(nodeId: string): string {
  return `${wireGuardPrefix}${plainId(nodeId)}`.slice(0, 15);
}
