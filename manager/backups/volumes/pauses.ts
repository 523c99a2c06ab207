import { limits } from '../../../common/pure/limits.ts';
import type { BackupResult } from '../../../proto/gen/backups.ts';
import { newBackupPause, type BackupPause } from '../../../proto/gen/objects.ts';

/** What to store of a backup's pause. Undefined if no container was paused. */
export function pauseOf(result: BackupResult): BackupPause | undefined {
  if (result.pausedMs === 0) return undefined;
  const reason = result.pauseReason.slice(0, limits.taskTextLength).toWellFormed();
  return newBackupPause({ durationMs: result.pausedMs, method: result.pauseMethod, reason });
}
