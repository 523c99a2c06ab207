// How all traffic between nodes is encrypted. The VXLAN device keeps its routes and its MTU, and only its forwarding entries move into WireGuard.
// Connection tracking and the reply paths therefore see no change, and a packet that no longer fits is fragmented inside WireGuard.
import { isWireGuardKey } from '../../../common/pure/net/data-plane.ts';
import type { Peer } from '../../../proto/gen/dispatcher.ts';
import { MeshStage } from '../../../proto/gen/objects.ts';
import { entry, type Change, type Entry } from './entries.ts';
import { mssKey, pickerChain, protocolNumbers } from './nft-table.ts';
import { sendsEncrypted, tunnelMac, type NodePlan } from './node-plan.ts';
import { wireGuardDevice, wireGuardOverheadBytes } from './wireguard-plan.ts';

const tcpIpHeaderBytes = 40;

/** The forwarding entry of a peer. The kernel drops the peer's packets while there is none, or while the device that it names is gone. */
export function forwardingEntries(plan: NodePlan, peer: Peer): Entry[] {
  const mac = tunnelMac(peer.tunnelAddress);
  if (!sendsEncrypted(plan)) return [entry('fdb', mac, peer.dataPathAddress)];
  if (!plan.canEncrypt || !isWireGuardKey(peer.wireguardKey)) return [];
  return [entry('fdb', mac, `${peer.tunnelAddress} via ${wireGuardDevice(plan.nodeId)}`)];
}

/** The nftables elements that spare new TCP connections the fragmentation, and that refuse clear VXLAN at the last stage. */
export function meshEntries(plan: NodePlan): Entry[] {
  const { tunnel, meshStage } = plan;
  if (tunnel === undefined || !sendsEncrypted(plan)) return [];
  const key = mssKey(tunnel.mtuBytes - wireGuardOverheadBytes - tcpIpHeaderBytes);
  return [
    entry('picker', key),
    entry('mss_limit', protocolNumbers.tcp, `goto ${pickerChain(key)}`),
    ...(meshStage >= MeshStage.meshEncrypted ? [entry('sealed_port', String(tunnel.port))] : []),
  ];
}

/** True for a change that the stage demands. It must not wait until the engine has listed its bridges. */
export function isStageChange(plan: NodePlan, { collection }: Change): boolean {
  if (plan.tunnel === undefined) return false;
  return collection === 'sealed_port' || (collection === 'fdb' && sendsEncrypted(plan));
}
