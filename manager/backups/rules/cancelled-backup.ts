// A backup that a user has cancelled is no failure, and is not repeated before its next time.
import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { VolumeOperationKind, type BackupState } from '../../../proto/gen/objects.ts';
import type { StoreView } from '../../store/view.ts';
import { failureCode } from '../../volumes/rules/changes.ts';
import { slotsUsing, volumeRow } from '../../volumes/rules/users.ts';
import { nextDueMs, type Attempt } from './backups.ts';

/** Call this when an attempt begins. The result says whether a user has since cancelled it, or removed the volume's services. */
export function watchCancel(before: StoreView, name: string): (view: StoreView) => boolean {
  const endedAtMs = volumeRow(before, name)?.operation?.endedAtMs;
  const wasUsed = slotsUsing(before, name).length > 0;
  return (view) => {
    if (wasUsed && slotsUsing(view, name).length === 0) return true;
    const operation = volumeRow(view, name)?.operation;
    if (operation?.kind !== VolumeOperationKind.operationBackup) return false;
    return operation.endedAtMs !== endedAtMs && failureCode(operation) === 'cancelled';
  };
}

/** `failedAtMs` without `failures` tells a waiting client that its backup has stored nothing. */
export function afterCancel(state: BackupState, attempt: Attempt, calendar: Calendar): BackupState {
  const { served, endedAtMs } = attempt;
  const dueAtMs = nextDueMs(calendar, state.schedule, endedAtMs);
  return { ...state, served: Math.max(state.served, served), dueAtMs, failedAtMs: endedAtMs };
}
