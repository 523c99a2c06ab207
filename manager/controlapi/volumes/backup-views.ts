import { formatRfc3339 } from '../../../common/pure/rfc3339.ts';
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import { newBackupState, type BackupState } from '../../../proto/gen/objects.ts';
import type { BackupStatus, VolumeSnapshot } from '../../../proto/http/volume-backups.ts';
import { describePause } from '../../homes/backup-pause.ts';

export function backupStatus(state: BackupState = newBackupState({})): BackupStatus {
  const { success } = state;
  return {
    Schedule: state.schedule,
    DueAt: state.dueAtMs === 0 ? undefined : formatRfc3339(state.dueAtMs),
    Requested: state.requested,
    Served: state.served,
    Last: success && {
      Snapshot: success.snapshot,
      Time: formatRfc3339(success.atMs),
      Size: success.sizeBytes,
      Pause: success.pause && describePause(success.pause),
    },
    Failed: state.failures > 0,
    Error: state.error,
    NotPruned: state.skippedHousekeeping?.reason,
  };
}

export function snapshotView(snapshot: BackupSnapshot): VolumeSnapshot {
  return {
    ID: snapshot.id,
    Time: formatRfc3339(snapshot.timeMs),
    Node: snapshot.hostname,
    Size: snapshot.sizeBytes,
    Content: snapshot.fileName === '' ? 'files' : 'command',
  };
}
