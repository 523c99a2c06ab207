import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { BackupSnapshot, SnapshotEntry } from '../../../proto/gen/backups.ts';
import {
  newBackupState,
  type BackupState,
  type BackupSuccess,
} from '../../../proto/gen/objects.ts';
import type {
  BackupStatus,
  BackupVerification,
  VolumeSnapshot,
  SnapshotFile,
} from '../../../proto/http/volume-backups.ts';
import { describePause } from '../rules/backup-pause.ts';
import { isLatestDamaged } from '../rules/backup-checks.ts';
import { describeDamage } from '../rules/backup-damage.ts';
import { errorWithOutput } from '../rules/command-output.ts';

export function backupStatus(
  state: BackupState = newBackupState({}),
  restored?: BackupSuccess,
): BackupStatus {
  const { success = restored } = state;
  const isCancelled = state.failedAtMs > 0 && state.failures === 0;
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
      StopReason: success.stopReason || undefined,
    },
    Failed: state.failures > 0 || isCancelled,
    Error: isCancelled ? 'it was cancelled' : errorWithOutput(state),
    NotPruned: state.skippedHousekeeping?.reason,
    Verification: verificationView(state),
  };
}

export function snapshotView(snapshot: BackupSnapshot): VolumeSnapshot {
  return {
    ID: snapshot.id,
    Time: formatRfc3339(snapshot.timeMs),
    Node: snapshot.hostname,
    Size: snapshot.sizeBytes,
    Content: snapshot.fileName === '' ? 'files' : 'command',
    Base: snapshot.base && true,
  };
}

export function fileView({ path, type, sizeBytes, modifiedMs }: SnapshotEntry): SnapshotFile {
  return { Path: path, Type: type, Size: sizeBytes, Modified: formatRfc3339(modifiedMs) };
}

function verificationView({ checks, success }: BackupState): BackupVerification | undefined {
  if (checks === undefined) return undefined;
  const undamaged = checks.snapshot === success?.snapshot ? 'verified' : 'pending';
  return {
    State: isLatestDamaged(checks) ? 'damaged' : undamaged,
    Time: checks.verifiedAtMs === 0 ? undefined : formatRfc3339(checks.verifiedAtMs),
    Damage: describeDamage(checks),
    Error: checks.failure?.error ?? '',
  };
}
