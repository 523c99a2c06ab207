// The snapshots that one backup has taken of several volumes.
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import { isExtraDump } from './backup-method.ts';

/** The snapshot among a volume's `snapshots` that was taken together with `chosen`, which is another volume's. */
export function snapshotOfSet(
  snapshots: readonly BackupSnapshot[],
  chosen: Pick<BackupSnapshot, 'set'>,
): BackupSnapshot | undefined {
  return snapshots.findLast((one) => one.set !== '' && one.set === chosen.set && !isExtraDump(one));
}
