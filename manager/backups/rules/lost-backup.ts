// Backups that lie on a node which is down or was removed.
import { asId } from '../../../common/pure/ids.ts';
import { VolumeOperationState } from '../../../proto/gen/objects.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { backupRepository } from './backups.ts';
import { isLoopbackHost } from './own-storage.ts';
import { nodeIs } from '../../store/node-status.ts';

/** A volume's row, or the repository's for the cluster's own backups. */
type BackedUp = Partial<Pick<VolumeRow, 'backups' | 'operation'>>;

/** `place` reads like "on n1, which is down". Undefined unless the last backup lies on such a node. */
export function lostBackup(
  view: StoreView,
  { backups, operation }: BackedUp = {},
): { readonly place: string; readonly isRemoved: boolean } | undefined {
  const success = backups?.success;
  const repository = backupRepository(view);
  if (success?.storageNode === undefined || repository === undefined) return undefined;
  // A restored cluster has read the location without its former nodes.
  if (success.atMs <= (repository.restore?.startedAtMs ?? 0)) return undefined;
  const { id, name } = success.storageNode;
  const node = view.node(asId<'node'>(id));
  // Another node has restored the snapshot, so the directory is shared or was copied.
  const isElsewhere =
    isLoopbackHost(success.storageHost) &&
    operation?.state === VolumeOperationState.operationDone &&
    operation.snapshot === success.snapshot &&
    operation.toNodeId !== id;
  if (!nodeIs(node, 'suspect', 'down') || isElsewhere) return undefined;
  const isRemoved = node === undefined;
  return { place: `on ${name}, which ${isRemoved ? 'was removed' : 'is down'}`, isRemoved };
}

/** What to append to advice to restore the volume, or no text. */
export function lostBackupNote(view: StoreView, row: VolumeRow | undefined): string {
  const lost = lostBackup(view, row);
  return lost
    ? `; its last backup is ${lost.place}, so restoring that needs a copy of the repository`
    : '';
}

/** What to append when a node does not find a snapshot of the volume, or no text. */
export function missingBackupNote(
  view: StoreView,
  row: VolumeRow | undefined,
  readerId: string,
): string {
  const { storageNode: node, storageHost = '' } = row?.backups?.success ?? {};
  const lost = lostBackupNote(view, row);
  if (lost || !node || node.id === readerId || !isLoopbackHost(storageHost)) return lost;
  return `; its last backup went to the disk of ${node.name}: move the volume there, or copy the repository from there`;
}
