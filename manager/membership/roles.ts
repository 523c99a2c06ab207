import type { ClusterId, NodeId } from '../../common/pure/ids.ts';
import { defaultManagerPort } from '../../common/pure/net/node-address.ts';
import { newClaim, type Claim } from '../../proto/gen/changeset.ts';
import { newNodeLifecycle, NodeState } from '../../proto/gen/objects.ts';
import type { NodeLifecycle } from '../../proto/gen/objects.ts';
import { NodeRole } from '../../proto/gen/specs.ts';
import type { ConfState } from '../raft/snapshot.ts';
import type { Draft } from '../store/decider.ts';
import { canManage } from '../store/levels.ts';
import { homeOf, putOp, readOf } from '../store/ops.ts';
import { givenUpRaftId, raftIdSpace } from '../store/raft-ids.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';

/** The content of a change set that changes a node's role or Raft id. */
export interface RoleChange extends Draft {
  readonly nodeId: NodeId;
}

/**
 * Plans the next change that brings a node's actual role in line with its spec. A promoted node
 * gets a Raft id. A demoted one loses its id once it has left the Raft group.
 *
 * @param freshRaftId a Raft id that has never been used.
 */
export function planRole(
  view: StoreView,
  confState: ConfState,
  freshRaftId: number,
): RoleChange | undefined {
  const clusterId = view.clusterId();
  if (clusterId === undefined) return undefined;
  for (const row of view.nodes()) {
    const { spec, lifecycle, status } = row;
    if (spec.role === lifecycle.role) continue;
    if (spec.role === NodeRole.worker) {
      if (!belongs(confState, lifecycle.raftId)) return demote(row, clusterId);
    } else if (
      status.state === NodeState.nodeReady &&
      canManage(status.description?.levelMax, view.level)
    )
      return promote(row, freshRaftId);
  }
  return undefined;
}

/** Plans a new Raft id for a manager that has lost its log. */
export function renumber(
  row: NodeRow,
  clusterId: ClusterId | undefined,
  fresh: NodeLifecycle,
): RoleChange {
  const lost = clusterId === undefined ? [] : givenUpRaftId(row, clusterId);
  return {
    ...put(row, 'manager comes back without its log', fresh),
    claims: [...lost, take(row, fresh.raftId)],
  };
}

function promote(row: NodeRow, raftId: number): RoleChange {
  const { address } = row.status;
  const host = address.includes(':') ? `[${address}]` : address;
  const managerAddress = `${host}:${defaultManagerPort}`;
  const lifecycle = newNodeLifecycle({ role: NodeRole.manager, raftId, managerAddress });
  return { ...put(row, 'node promoted', lifecycle), claims: [take(row, raftId)] };
}

function demote(row: NodeRow, clusterId: ClusterId): RoleChange {
  const lifecycle = newNodeLifecycle({ role: NodeRole.worker });
  return { ...put(row, 'node demoted', lifecycle), claims: givenUpRaftId(row, clusterId) };
}

function put(row: NodeRow, reason: string, value: NodeLifecycle): Omit<RoleChange, 'claims'> {
  const facet = { ...homeOf.nodeLifecycle, key: row.id };
  const spec = { ...homeOf.nodeSpec, key: row.id };
  return {
    nodeId: row.id,
    reason,
    reads: [readOf(facet, row.lifecycleVersion), readOf(spec, row.specVersion)],
    ops: [putOp(facet, { kind: 'nodeLifecycle', value })],
  };
}

function take({ id }: NodeRow, raftId: number): Claim {
  return newClaim({ space: raftIdSpace, key: String(raftId), owner: id });
}

function belongs(
  { voters, learners, votersOutgoing, learnersNext }: ConfState,
  id: number,
): boolean {
  return [...voters, ...learners, ...votersOutgoing, ...learnersNext].includes(id);
}
