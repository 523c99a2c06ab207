import type { ClusterId, NetworkId, NodeId, SetId } from '../../common/pure/ids.ts';
import { newClaim } from '../../proto/gen/changeset.ts';
import {
  newAuthority,
  newCluster,
  newClusterLifecycle,
  newNetwork,
  newNode,
  newNodeLifecycle,
  newNodeStatus,
  NodeState,
} from '../../proto/gen/objects.ts';
import { newNetworkSpec, newNodeSpec, NodeRole } from '../../proto/gen/specs.ts';
import type { ClusterSpec, NodeAvailability } from '../../proto/gen/specs.ts';
import type { NewAuthority } from '../ca/authority.ts';
import { encryptedFromStart } from '../mesh/stages.ts';
import type { SetRequest } from '../proposer/port.ts';
import { newestLevel } from '../store/levels.ts';
import { createOp } from '../store/ops.ts';

/** The ids, settings and CA with which `swarm init` creates a cluster. */
export interface Bootstrap {
  readonly setId: SetId;
  readonly clusterId: ClusterId;
  readonly nodeId: NodeId;
  readonly raftId: number;
  readonly ingressId: NetworkId;
  /** The `host:port` at which other managers will reach the first manager. */
  readonly managerAddress: string;
  readonly availability: NodeAvailability;
  readonly spec: ClusterSpec;
  readonly foundation: NewAuthority;
  readonly addressPools: readonly string[];
  readonly subnetSize: number;
  readonly dataPathPort: number;
  /** Address of the node, without a port. */
  readonly nodeAddress: string;
  /** CIDR of the ingress network. */
  readonly ingressSubnet: string;
  /** The present time, for a cluster that encrypts all traffic from the start. */
  readonly encryptedAtMs?: number | undefined;
}

/**
 * Builds a cluster's first change set: the cluster row, its CA keys, its first node and the ingress
 * network.
 */
export function bootstrapSet(bootstrap: Bootstrap): SetRequest {
  const { clusterId, nodeId, ingressId } = bootstrap;
  return {
    id: bootstrap.setId,
    term: 0,
    actor: { kind: 'node', nodeId },
    reason: 'cluster founded',
    traceId: bootstrap.setId,
    reads: [],
    claims: [
      newClaim({ space: 'raft-id', key: String(bootstrap.raftId), owner: nodeId }),
      newClaim({ space: 'network-name', key: 'ingress', owner: ingressId }),
    ],
    ops: [
      createOp({ kind: 'cluster', value: initialCluster(bootstrap) }),
      createOp({
        kind: 'authority',
        value: newAuthority({ id: clusterId, keys: bootstrap.foundation.keys }),
      }),
      createOp({ kind: 'node', value: firstNode(bootstrap) }),
      createOp({ kind: 'network', value: ingressNetwork(bootstrap) }),
    ],
  };
}

function initialCluster(bootstrap: Bootstrap): ReturnType<typeof newCluster> {
  const { trustRootPem, issuerSubject, issuerPublicKey } = bootstrap.foundation;
  const { encryptedAtMs } = bootstrap;
  return newCluster({
    id: bootstrap.clusterId,
    spec: bootstrap.spec,
    lifecycle: newClusterLifecycle({
      trustRootPem,
      issuerSubject,
      issuerPublicKey,
      level: newestLevel,
      incarnation: 1,
      addressPools: bootstrap.addressPools,
      subnetSize: bootstrap.subnetSize,
      dataPathPort: bootstrap.dataPathPort,
      founderRaftId: bootstrap.raftId,
      mesh: encryptedAtMs === undefined ? undefined : encryptedFromStart(encryptedAtMs),
    }),
  });
}

function firstNode(bootstrap: Bootstrap): ReturnType<typeof newNode> {
  return newNode({
    id: bootstrap.nodeId,
    spec: newNodeSpec({ role: NodeRole.manager, availability: bootstrap.availability }),
    status: newNodeStatus({ state: NodeState.nodeUnknown, address: bootstrap.nodeAddress }),
    lifecycle: newNodeLifecycle({
      role: NodeRole.manager,
      raftId: bootstrap.raftId,
      managerAddress: bootstrap.managerAddress,
    }),
  });
}

function ingressNetwork(bootstrap: Bootstrap): ReturnType<typeof newNetwork> {
  return newNetwork({
    id: bootstrap.ingressId,
    spec: newNetworkSpec({
      name: 'ingress',
      driver: 'overlay',
      ingress: true,
      subnet: bootstrap.ingressSubnet,
    }),
  });
}
