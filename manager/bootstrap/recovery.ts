import type { ClusterId, NodeId, SetId } from '../../common/pure/ids.ts';
import { lossOps } from '../volumes/rules/losses.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import type { Claim, Op } from '../../proto/gen/changeset.ts';
import { newNodeLifecycle, type NodeLifecycle } from '../../proto/gen/objects.ts';
import { NodeRole } from '../../proto/gen/specs.ts';
import type { SetRequest } from '../proposer/port.ts';
import { giveBack, homeOf, putOp, readOf, take } from '../store/ops.ts';
import { givenUpRaftId, raftIdSpace } from '../store/raft-ids.ts';
import type { NodeRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { doubtPairs } from '../standby/rules/doubt.ts';

/**
 * The manager that runs a forced recovery (`swarm init --force-new-cluster`), as its node knows it.
 */
interface Survivor {
  readonly nodeId: NodeId;
  readonly raftId: number;
  /** The manager's address after the recovery, which may differ from the stored one. */
  readonly managerAddress: string;
  /** The cluster incarnation that the recovery starts. */
  readonly recoversAs: number;
}

/**
 * Returns the cluster incarnation for a forced recovery. It is based on wall time, so that the
 * later of two independent recoveries on different managers wins.
 */
export function laterIncarnation(before: number, wallMs: number): number {
  return Math.max(before + 1, Math.floor(wallMs));
}

/**
 * Builds the change set of a forced recovery from lost quorum. It starts a new cluster incarnation,
 * so that versions from before the recovery are not mistaken for current ones. It demotes all other
 * managers and retires their Raft ids. Their addresses are kept, to notify them if they return.
 *
 * It also rewrites the survivor's own row, because its log may end during its demotion or before it
 * got its Raft id.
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
  const loss = { name: '', source: 'the log of one manager', dataMs: view.clusterMs };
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
      ...doubtPairs(view).flat(),
      ...lossOps(view, loss, view.clusterMs),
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

/**
 * Replaces the claim on the Raft id in the survivor's row with a claim on its actual Raft id, which
 * a demotion may already have retired.
 */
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
