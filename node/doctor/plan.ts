// Decides which nodes one run of the doctor asks, and which addresses each of them tests.
import { naturalKey } from '../../common/pure/text/natural-key.ts';
import type { ClusterView, NetworkView, NodeView } from '../../proto/ports/cluster-api.ts';
import type { NodeFacts } from '../../proto/ports/node-control.ts';
import { defaultDataPathPort, wireGuardPort } from '../../common/pure/net/data-plane.ts';
import { parseIpv4 } from '../../common/pure/net/ipv4.ts';
import { isEncrypted, isOverlay, mtuOption } from '../../common/pure/net/network-kinds.ts';
import { consensusAddress } from '../../manager/membership/addresses.ts';
import { seemsBehindNat } from '../../manager/specs/nodes/paths.ts';
import { MeshStage, NodeState } from '../../proto/gen/objects.ts';
import { NodeAvailability } from '../../proto/gen/specs.ts';
import type { ManagerPort, NodeInfo, Scope } from './judge/observation.ts';

/** The smallest value of a network's MTU option that nodes accept. */
const mtuBytesMin = 118;

export interface PlannedNode extends NodeInfo {
  /** host:port of the managers' ports that the node must reach. */
  readonly dial: readonly string[];
}

export interface Plan {
  readonly scope: Scope;
  readonly nodes: readonly PlannedNode[];
  readonly managerPorts: readonly ManagerPort[];
  /** The largest path MTU that any network needs; 0 if a network needs the interfaces' full MTU. */
  readonly mtuBytesMax: number;
}

export interface ClusterState {
  readonly cluster: ClusterView;
  readonly nodes: readonly NodeView[];
  readonly networks: readonly NetworkView[];
}

export function planCluster({ cluster, nodes, networks }: ClusterState): Plan {
  const named = nodes
    .map((node) => ({ node, name: nameOf(node, nodes) }))
    .toSorted((left, right) => (naturalKey(left.name) < naturalKey(right.name) ? -1 : 1));
  const managerPorts = named.flatMap(({ node, name }) => portsOf(name, node.manager?.address));
  const manager = nodes.find((node) => node.manager !== undefined);
  const overlays = networks.filter(({ spec }) => isOverlay(spec));
  const mtus = overlays.map(({ spec }) => Number(spec.driverOptions.get(mtuOption)));
  const isLimited =
    mtus.length > 0 && mtus.every((mtu) => Number.isInteger(mtu) && mtu >= mtuBytesMin);
  const vxlanPort = cluster.lifecycle.dataPathPort || defaultDataPathPort;
  const stage = cluster.lifecycle.mesh?.stage ?? MeshStage.meshClear;
  const hasEncrypted =
    stage !== MeshStage.meshClear || overlays.some(({ spec }) => isEncrypted(spec));
  return {
    scope: {
      kind: 'cluster',
      vxlanPort,
      wireGuardPort: hasEncrypted || nodes.some(hasPairs) ? wireGuardPort(vxlanPort) : undefined,
      encryptsOnlyPairs: !hasEncrypted,
      isEncrypted: stage >= MeshStage.meshSending,
    },
    nodes: named.map(({ node, name }) => ({
      ...planNode(node, name, managerPorts),
      isBehindNat: manager !== undefined && seemsBehindNat(node, manager),
    })),
    managerPorts,
    mtuBytesMax: isLimited ? Math.min(Math.max(...mtus), 0xffff) : 0,
  };
}

/** Plans a run that checks only this node, and its connections to the managers that it knows. */
export function planLocal(scope: Scope, facts: NodeFacts, name: string): Plan {
  const { nodeId: id, managers } = facts;
  const others = managers.filter(({ nodeId }) => nodeId !== id);
  const managerPorts = others.flatMap(({ address }) =>
    portsOf(address.slice(0, address.lastIndexOf(':')), address),
  );
  const dial = dialsOf(managerPorts, name, others.length < managers.length);
  const state = { isReady: true, isDrained: false, isUnreachableManager: false };
  const nodes = [{ id, name, dial, dataPathAddress: '', encryptionError: '', ...state }];
  return { scope, nodes, managerPorts, mtuBytesMax: 0 };
}

function planNode(node: NodeView, name: string, ports: readonly ManagerPort[]): PlannedNode {
  const { description, state } = node.status;
  const address = description?.dataPathAddress ?? '';
  return {
    id: node.meta.id,
    name,
    isReady: state === NodeState.nodeReady,
    isDrained: node.spec.availability === NodeAvailability.drain,
    isUnreachableManager: node.manager?.reachable === false,
    isManager: node.manager !== undefined,
    pathFaults: description?.paths?.faults,
    dataPathAddress: parseIpv4(address) === undefined ? '' : address,
    encryptionError: description?.encryptionError ?? '',
    hasPairs: hasPairs(node),
    standbyError: description?.standby?.error,
    certificateEndMs: description?.certificate?.notAfterMs,
    dial: dialsOf(ports, name, node.manager !== undefined),
  };
}

function hasPairs({ status }: NodeView): boolean {
  return (status.description?.standby?.pairs.length ?? 0) > 0;
}

function dialsOf(ports: readonly ManagerPort[], name: string, isManager: boolean): string[] {
  return ports
    .filter(({ manager, isConsensus }) => manager !== name && (isManager || !isConsensus))
    .map(({ address }) => address);
}

function portsOf(manager: string, address = ''): ManagerPort[] {
  if (address === '') return [];
  return [
    { manager, address, isConsensus: false },
    { manager, address: consensusAddress(address), isConsensus: true },
  ];
}

/** Returns a node's host name, plus a prefix of its id if another node has the same name. */
function nameOf(node: NodeView, all: readonly NodeView[]): string {
  const hostname = node.status.description?.hostname ?? '';
  if (hostname === '') return node.meta.id;
  const isShared = all.some((one) => one !== node && one.status.description?.hostname === hostname);
  return isShared ? `${hostname}/${node.meta.id.slice(0, 12)}` : hostname;
}
