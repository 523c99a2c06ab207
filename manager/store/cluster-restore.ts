// The record of `shoal restore --from`.
import type { Op, Read } from '../../proto/gen/changeset.ts';
import { RestoreStage, Table, type ClusterRestore } from '../../proto/gen/objects.ts';
import { homeOf, putOp, readOf } from './ops.ts';
import { backupRepositoryId } from './tables/backup-repositories.ts';
import type { StoreView } from './view.ts';

/** The restore that this cluster came from, also after its end. */
export function clusterRestore(view: StoreView): ClusterRestore | undefined {
  return view.row(Table.backupRepositories, backupRepositoryId)?.restore;
}

/** True until the restore has ended. No backup, check, forget or prune may run meanwhile. */
export function isRestoring(view: StoreView): boolean {
  return (clusterRestore(view)?.stage ?? RestoreStage.stageEnded) !== RestoreStage.stageEnded;
}

/** True for the whole life of a cluster that was restored with `--rehearse`. */
export function isRehearsal(view: StoreView): boolean {
  return clusterRestore(view)?.rehearsal === true;
}

/** True while the restore keeps the service's new tasks without a node. */
export function isHeldByRestore(view: StoreView, serviceId: string): boolean {
  const restore = clusterRestore(view);
  if (restore === undefined) return false;
  return restore.stage === RestoreStage.stageNodes || restore.heldServiceIds.includes(serviceId);
}

/** True during the restore for a node of the backed-up state. */
export function isFormerNode(view: StoreView, nodeId: string): boolean {
  return (
    isRestoring(view) && clusterRestore(view)?.formerNodes.some(({ id }) => id === nodeId) === true
  );
}

export function readRestore(view: StoreView): Read {
  const version = view.row(Table.backupRepositories, backupRepositoryId)?.lifecycleVersion ?? 0;
  return readOf({ ...homeOf.clusterRestore, key: backupRepositoryId }, version);
}

export function putRestore(value: ClusterRestore): Op {
  return putOp(
    { ...homeOf.clusterRestore, key: backupRepositoryId },
    { kind: 'clusterRestore', value },
  );
}
