import type { ClusterId, NodeId, SetId } from '../../common/pure/ids.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import type { Claim, Op } from '../../proto/gen/changeset.ts';
import { newNodeLifecycle, type NodeLifecycle } from '../../proto/gen/objects.ts';
import { NodeRole } from '../../proto/gen/specs.ts';
import type { SetRequest } from '../proposer/port.ts';
import { giveBack, homeOf, putOp, readOf, take } from '../store/ops.ts';
import { givenUpRaftId, raftIdSpace } from '../store/raft-ids.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';

/** The last manager, as its node knows it. */
interface Survivor {
  readonly nodeId: NodeId;
  readonly raftId: number;
  /** Where it is found from now on: it may have been given another address. */
  readonly managerAddress: string;
  /** The incarnation that it begins. */
  readonly recoversAs: number;
}

/** The incarnation that a recovery begins. By the time: of recoveries on two managers, neither of which knew of the other, the later one counts. */
export function laterIncarnation(before: number, wallMs: number): number {
  return Math.max(before + 1, Math.floor(wallMs));
}

/**
 * The set with which the last manager begins anew after its group has lost its quorum: another incarnation of the cluster, so that
 * nobody takes anything from before for something of now; and no other managers, whose raft ids nobody gets again. Where they were is kept:
 * they are told, should they come back.
 *
 * Its own row says what it is now, though its log may end in the middle of its demotion, or before it got its raft id.
 */
export function recoverySet(view: StoreView, self: Survivor, setId: SetId): SetRequest {
  const { nodeId, recoversAs } = self;
  const cluster = view.cluster();
  if (cluster === undefined)
    throw new ShoalError(
      'corrupt',
      'the log holds no cluster: restore the data root from a backup',
    );
  const own = view.nodes().filter(({ id }) => id === nodeId);
  const others = view
    .nodes()
    .filter(({ id, lifecycle }) => id !== nodeId && lifecycle.role === NodeRole.manager);
  const lifecycle = { ...homeOf.clusterLifecycle, key: cluster.id };
  const incarnation = Math.max(cluster.lifecycle.incarnation + 1, recoversAs);
  return {
    id: setId,
    term: 0,
    actor: { kind: 'node', nodeId },
    reason: 'cluster recovered from a lost quorum',
    traceId: setId,
    reads: [readOf(lifecycle, cluster.lifecycleVersion)],
    claims: [
      ...others.flatMap((row) => givenUpRaftId(row, cluster.id)),
      ...own.flatMap((row) => ownClaims(view, row, { ...self, clusterId: cluster.id })),
    ],
    ops: [
      putOp(lifecycle, {
        kind: 'clusterLifecycle',
        value: { ...cluster.lifecycle, incarnation },
      }),
      ...own.flatMap((row) => ownOps(row, self)),
      ...others.flatMap(({ id, spec, lifecycle }) => [
        putOp(
          { ...homeOf.nodeSpec, key: id },
          { kind: 'nodeSpec', value: { ...spec, role: NodeRole.worker } },
        ),
        putOp(
          { ...homeOf.nodeLifecycle, key: id },
          { kind: 'nodeLifecycle', value: leftBehind(lifecycle) },
        ),
      ]),
    ],
  };
}

/** It gives up the raft id of its row for the one that it has, which a demotion may have given to the cluster. */
function ownClaims(
  view: StoreView,
  row: NodeRow,
  { raftId, clusterId }: { readonly raftId: number; readonly clusterId: ClusterId },
): readonly Claim[] {
  if (row.lifecycle.raftId === raftId) return [];
  const key = String(raftId);
  const owner = view.claimOwner(raftIdSpace, key);
  return [
    ...givenUpRaftId(row, clusterId),
    ...(owner === undefined ? [] : [giveBack(raftIdSpace, key, owner)]),
    take(raftIdSpace, key, row.id),
  ];
}

function ownOps(
  { id, spec, lifecycle }: NodeRow,
  { raftId, managerAddress }: Survivor,
): readonly Op[] {
  const role = NodeRole.manager;
  return [
    putOp({ ...homeOf.nodeSpec, key: id }, { kind: 'nodeSpec', value: { ...spec, role } }),
    putOp(
      { ...homeOf.nodeLifecycle, key: id },
      { kind: 'nodeLifecycle', value: { ...lifecycle, role, raftId, managerAddress } },
    ),
  ];
}

function leftBehind({ raftId, managerAddress }: NodeLifecycle): NodeLifecycle {
  return newNodeLifecycle({
    role: NodeRole.worker,
    formerRaftId: raftId,
    formerManagerAddress: managerAddress,
  });
}
