// The record of `shoal restore --from`.
import { RestoreStage, Table, type ClusterRestore } from '../../proto/gen/objects.ts';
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
