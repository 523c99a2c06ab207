// How a cluster network is represented on the node's engine.
import type { NetworkCreateBody, NetworkDetails } from '../../common/ports/engine-api.ts';
import { encryptedTunnelDevice, tunnelDevice } from '../../common/pure/net/data-plane.ts';
import {
  encryptedOption,
  isEncrypted,
  mtuOption,
  networkIdLabel,
} from '../../common/pure/net/network-kinds.ts';
import { newNodeNetwork, type NodeNetwork } from '../../proto/gen/dispatcher.ts';
import {
  localBridgeName,
  routedBridgeName,
  vxlanOverheadBytes,
} from '../dataplane/kernel/node-plan.ts';
import { wireGuardOverheadBytes } from '../dataplane/kernel/wireguard-plan.ts';

/**
 * Label with the id of the node that created the bridge. Ingress bridges created by release 1 lack
 * it.
 */
const nodeIdLabel = 'shoal.node.id';

/** Label with the network's kind, `internal` or `local`. Other networks do not have it. */
const kindLabel = 'shoal.network.kind';

/**
 * Label that marks the bridge of an encrypted network. The bridge may outlive the network's entry
 * in the topology.
 */
const encryptedLabel = 'shoal.network.encrypted';

const nameOption = 'com.docker.network.bridge.name';
const ingressName = 'shoal_ingress';
const namePrefix = 'shoal_net_';

/** The smallest MTU that IPv4 allows. */
const mtuBytesMin = 68;

/** How this node creates bridges. */
export interface BridgeStyle {
  /**
   * False on a node that lacks the kernel features for overlay networks. The engine then
   * masquerades the bridge, and only the node itself can reach it.
   */
  readonly isRouted: boolean;
  readonly mtuBytes: number;
  /** True when WireGuard carries every network. */
  readonly isAllEncrypted?: boolean;
}

/** A cluster network that exists on the engine. */
export interface Bridge {
  readonly engineId: string;
  /** The cluster network, reconstructed from the engine's labels and settings. */
  readonly network: NodeNetwork;
  /** The id of the node that created the bridge; empty when the label is missing. */
  readonly owner: string;
  readonly isRouted: boolean;
}

/** The network's name on the engine. A container's default route goes to the network whose name sorts first, which must be ingress. */
export function engineName(network: NodeNetwork): string {
  if (network.predefined) return network.name;
  return network.ingress ? ingressName : `${namePrefix}${network.name}`;
}

export function networkBody(
  network: NodeNetwork,
  nodeId: string,
  style: BridgeStyle,
): NetworkCreateBody {
  const { id, subnet, gateway, localDriver } = network;
  const isLocal = localDriver !== '';
  const kind = isLocal ? 'local' : network.internal ? 'internal' : undefined;
  // Limit the engine's IP range to the gateway, so that it never assigns an address that belongs to
  // a task on another node.
  const range = !isLocal && style.isRouted ? { IPRange: `${gateway}/32` } : {};
  return {
    Name: engineName(network),
    Driver: isLocal ? localDriver : 'bridge',
    CheckDuplicate: true,
    Internal: network.internal,
    IPAM: {
      Driver: 'default',
      Config: subnet === '' ? [] : [{ Subnet: subnet, Gateway: gateway, ...range }],
    },
    Options: isLocal ? Object.fromEntries(network.driverOptions) : bridgeOptions(network, style),
    Labels: {
      [networkIdLabel]: id,
      [nodeIdLabel]: nodeId,
      ...(kind === undefined ? {} : { [kindLabel]: kind }),
      ...(!isLocal && isEncrypted(network) ? { [encryptedLabel]: 'true' } : {}),
    },
  };
}

export function readBridge(found: NetworkDetails): Bridge {
  const { Labels: labels } = found;
  const id = labels[networkIdLabel] ?? '';
  const isIngress = found.Name === ingressName;
  const network = newNodeNetwork({
    id,
    name: isIngress ? 'ingress' : found.Name.slice(namePrefix.length),
    subnet: found.IPAM.Config[0]?.Subnet ?? '',
    gateway: found.IPAM.Config[0]?.Gateway ?? '',
    ingress: isIngress,
    internal: labels[kindLabel] === 'internal',
    localDriver: labels[kindLabel] === 'local' ? found.Driver : '',
    driverOptions: new Map(Object.hasOwn(labels, encryptedLabel) ? [[encryptedOption, '']] : []),
  });
  const isRouted = found.Options[nameOption] === routedBridgeName(id);
  return { engineId: found.Id, network, owner: labels[nodeIdLabel] ?? '', isRouted };
}

function bridgeOptions(network: NodeNetwork, style: BridgeStyle): Record<string, string> {
  // As in swarm mode, the option gives the MTU of the underlay.
  const extraBytes =
    style.isAllEncrypted === true || isEncrypted(network) ? wireGuardOverheadBytes : 0;
  const askedBytes = Number(network.driverOptions.get(mtuOption)) - vxlanOverheadBytes - extraBytes;
  const isAsked = Number.isInteger(askedBytes) && askedBytes >= mtuBytesMin;
  const mtu = { [mtuOption]: String(isAsked ? askedBytes : style.mtuBytes - extraBytes) };
  if (!style.isRouted) return { ...mtu, [nameOption]: localBridgeName(network.id) };
  return {
    ...mtu,
    [nameOption]: routedBridgeName(network.id),
    'com.docker.network.bridge.enable_ip_masquerade': 'false',
    'com.docker.network.bridge.trusted_host_interfaces': `${tunnelDevice}:${encryptedTunnelDevice}`,
  };
}
