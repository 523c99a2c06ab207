import type { Clock } from '../../../common/ports/clock.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import { lossOps } from '../../volumes/rules/losses.ts';
import { isShoalError } from '../../../common/pure/errors.ts';
import type { NodeId, SetId } from '../../../common/pure/ids.ts';
import { limits } from '../../../common/pure/limits.ts';
import { encodeBatch, newBatch, newChangeSet } from '../../../proto/gen/changeset.ts';
import type { Claim, Op } from '../../../proto/gen/changeset.ts';
import { newNode, newNodeLifecycle, newNodeStatus, NodeState } from '../../../proto/gen/objects.ts';
import { newNodeSpec, NodeRole, type NodeAvailability } from '../../../proto/gen/specs.ts';
import { backupDamaged, backupTooNew } from '../../store/backup.ts';
import { isBelowFloor } from '../../store/levels.ts';
import { createOp, homeOf, putOp, take } from '../../store/ops.ts';
import { givenUpRaftId, raftIdSpace } from '../../store/raft-ids.ts';
import type { ClusterRow, NodeRow } from '../../store/rows.ts';
import { SnapshotInstaller } from '../../store/snapshot-installer.ts';
import { Store } from '../../store/store.ts';
import { doubtPairs } from '../../standby/rules/doubt.ts';
import type { IssuingState } from '../../ca/issuing.ts';

/** The state from a backup, loaded into a separate store. */
export interface BackupState extends IssuingState {
  readonly store: Store;
}

/** The node that restores a backup. It is new to the cluster. */
export interface Restorer {
  readonly nodeId: NodeId;
  readonly raftId: number;
  /** The host:port of this node's cluster port. */
  readonly managerAddress: string;
  /** This node's address, without a port. */
  readonly nodeAddress: string;
  readonly availability: NodeAvailability;
  /** The cluster incarnation that the restore begins. */
  readonly incarnation: number;
  readonly wallMs: number;
  readonly newSetId: () => SetId;
}

export interface Change {
  readonly claims: readonly Claim[];
  readonly ops: readonly Op[];
}

/** Decodes and verifies the snapshot of a backup. @throws ShoalError `invalidArgument` if it is damaged or too new */
export async function loadBackupState(
  snapshot: Uint8Array,
  clock: Clock,
  signal: AbortSignal,
): Promise<BackupState> {
  const store = new Store();
  const installer = new SnapshotInstaller();
  try {
    for (let start = 0; start < snapshot.length; start += limits.snapshotSliceBytes) {
      installer.feed(snapshot.subarray(start, start + limits.snapshotSliceBytes));
      while (installer.step(limits.snapshotSliceRows)) await clock.sleep(0, signal);
    }
    store.replace(installer.finish());
  } catch (error) {
    signal.throwIfAborted();
    if (isShoalError(error, 'levelTooLow')) throw backupTooNew(String(error.fields['what']));
    // The store trusts its own snapshots, so a damaged record may break an invariant before the checksum is reached.
    throw backupDamaged(isShoalError(error) ? error.message : 'its records are inconsistent');
  }
  return backupStateOf(store);
}

export function backupStateOf(store: Store): BackupState {
  const cluster = store.view.cluster();
  const authority = store.view.authority();
  if (cluster === undefined || authority === undefined) throw backupDamaged('it holds no cluster');
  return { store, cluster, authority };
}

/**
 * Changes the state so that `self` is the only manager of a new incarnation of the cluster.
 *
 * No log exists yet, so the change sets are applied directly: the snapshot that starts the log holds all of them or none.
 */
export function takeOver({ store, cluster }: BackupState, self: Restorer): void {
  const others = store.view.nodes().map((row) => changeOfNode(row, cluster, self));
  const pairs = doubtPairs(store.view).map((ops) => ({ claims: [], ops }));
  const loss = { name: '', source: 'a backup', dataMs: store.view.clusterMs };
  applyChanges(
    store,
    [
      changeOfCluster(cluster, self),
      changeOfAddresses(cluster, store.view.nodes()),
      ...others,
      ...pairs,
      { claims: [], ops: lossOps(store.view, loss, clusterNowMs(store.view, self.wallMs)) },
    ],
    self,
  );
}

/** Applies change sets to a state that has no log yet. */
export function applyChanges(
  store: Store,
  changes: readonly Change[],
  self: Pick<Restorer, 'nodeId' | 'wallMs' | 'newSetId'>,
): void {
  const sets = changes
    .filter(({ ops }) => ops.length > 0)
    .map((change) =>
      newChangeSet({
        ...change,
        id: self.newSetId(),
        actor: `node:${self.nodeId}`,
        reason: 'cluster restored from a backup',
        wallMs: self.wallMs,
        authorSteps: store.state.time.steps,
        stampSteps: store.state.time.steps,
      }),
    );
  const { index, term } = store.applied;
  const data = encodeBatch(newBatch({ sets }));
  const { results } = store.apply({ index: index + 1, term: term + 1, data });
  if (results.some(({ outcome }) => outcome.kind !== 'done'))
    throw backupDamaged('its nodes are inconsistent');
}

function changeOfCluster({ id, lifecycle }: ClusterRow, self: Restorer): Change {
  const { nodeId, raftId, managerAddress, incarnation } = self;
  const role = NodeRole.manager;
  const node = newNode({
    id: nodeId,
    spec: newNodeSpec({ role, availability: self.availability }),
    status: newNodeStatus({ state: NodeState.nodeUnknown, address: self.nodeAddress }),
    lifecycle: newNodeLifecycle({ role, raftId, managerAddress }),
  });
  const value = { ...lifecycle, incarnation, founderRaftId: raftId };
  return {
    claims: [take(raftIdSpace, String(raftId), nodeId)],
    ops: [
      putOp({ ...homeOf.clusterLifecycle, key: id }, { kind: 'clusterLifecycle', value }),
      createOp({ kind: 'node', value: node }),
    ],
  };
}

/** The original cluster may still run, so only its own nodes, should they connect, may hold its floating addresses. */
function changeOfAddresses({ id: key, spec }: ClusterRow, nodes: readonly NodeRow[]): Change {
  const floatingAddresses = spec.floatingAddresses.map((one) =>
    one.onlyNodeIds.length > 0 ? one : { ...one, onlyNodeIds: nodes.map(({ id }) => id) },
  );
  const value = { ...spec, floatingAddresses };
  const op = putOp({ ...homeOf.clusterSpec, key }, { kind: 'clusterSpec', value });
  return { claims: [], ops: floatingAddresses.length > 0 ? [op] : [] };
}

/**
 * Builds the change for a node that is in the backup.
 *
 * A worker becomes `disconnected`: it keeps its tasks and gets no new ones, and the dispatcher
 * waits `limits.restoreGraceMs` for it. A manager becomes a worker that is down, so its tasks move
 * at once. Its address is kept, so that it is fenced if it still runs.
 */
function changeOfNode(row: NodeRow, cluster: ClusterRow, self: Restorer): Change {
  const { id: key, spec, status, lifecycle } = row;
  const wasManager = lifecycle.role === NodeRole.manager;
  const ops: Op[] = [];
  if (spec.role === NodeRole.manager) {
    const value = { ...spec, role: NodeRole.worker };
    ops.push(putOp({ ...homeOf.nodeSpec, key }, { kind: 'nodeSpec', value }));
  }
  if (wasManager) {
    const isReplaced = lifecycle.managerAddress === self.managerAddress;
    const former = {
      formerRaftId: lifecycle.raftId,
      formerManagerAddress: lifecycle.managerAddress,
    };
    const value = newNodeLifecycle({ role: NodeRole.worker, ...(isReplaced ? {} : former) });
    ops.push(putOp({ ...homeOf.nodeLifecycle, key }, { kind: 'nodeLifecycle', value }));
  }
  if (status.state !== NodeState.nodeDown) {
    // The node is not away because it is refused, so its old level must not hold its tasks.
    const description = isBelowFloor(status.description)
      ? status.description && { ...status.description, levelMax: 0 }
      : status.description;
    const value = { ...status, description, ...(wasManager ? formerManager : awaitedWorker) };
    ops.push(putOp({ ...homeOf.nodeStatus, key }, { kind: 'nodeStatus', value }));
  }
  return { claims: givenUpRaftId(row, cluster.id), ops };
}

const formerManager = {
  state: NodeState.nodeDown,
  message: 'was a manager before the swarm was restored from a backup',
} as const;

const awaitedWorker = {
  state: NodeState.nodeDisconnected,
  message: 'has not connected since the swarm was restored from a backup',
} as const;
