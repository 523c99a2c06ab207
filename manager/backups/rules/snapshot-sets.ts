// The snapshots that one backup has taken of several volumes.
import { backupOfSet } from '../../../common/pure/backups/snapshot-id.ts';
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import { isExtraDump } from './backup-method.ts';

/** The snapshot among a volume's `snapshots` that was taken together with `chosen`, which is another volume's. */
export function snapshotOfSet(
  snapshots: readonly BackupSnapshot[],
  chosen: Pick<BackupSnapshot, 'set' | 'fileName'>,
): BackupSnapshot | undefined {
  const isTogether = ({ set, fileName }: BackupSnapshot): boolean =>
    fileName === '' && chosen.fileName === ''
      ? set === chosen.set
      : backupOfSet(set) === backupOfSet(chosen.set);
  return snapshots.findLast((one) => one.set !== '' && isTogether(one) && !isExtraDump(one));
}

/**
 * The snapshots whose partners have theirs, or all if there is no such one. A backup that fails may store only a part of its set.
 * @param snapshotsOf returns undefined for a volume that does not matter
 */
export function wholeSnapshots(
  snapshots: readonly BackupSnapshot[],
  snapshotsOf: (volume: string) => readonly BackupSnapshot[] | undefined,
): readonly BackupSnapshot[] {
  const whole = snapshots.filter((one) =>
    one.partners.map(snapshotsOf).every((others) => !others || snapshotOfSet(others, one)),
  );
  return whole.length > 0 ? whole : snapshots;
}
