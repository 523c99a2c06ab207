import { refused } from '../../../common/pure/errors.ts';
import { invariant } from '../../../common/pure/invariant.ts';
import type { BackupStatus } from '../../../proto/http/volume-backups.ts';
import { awaitsProof } from '../rules/backup-checks.ts';
import { clusterTarget, storedBackups } from '../rules/backups.ts';
import { isStateBehind } from './rules/stored-state.ts';
import { isRehearsal, isRestoring } from '../../store/cluster-restore.ts';
import type { StoreView } from '../../store/view.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { requireStorage } from '../repository/node-jobs.ts';
import type { Change } from '../../proposer/submit.ts';
import { backupStatus } from '../volumes/backup-views.ts';

export function clusterBackupStatus(view: StoreView): BackupStatus {
  const { skipsReading } = requireStorage(view);
  return {
    ...backupStatus(storedBackups(view, clusterTarget)?.state),
    Unread: skipsReading || undefined,
    StateBehind: isStateBehind(view),
  };
}

/** @throws ShoalError `failedPrecondition` if no backup would follow */
export function clusterBackupRequest(view: StoreView, isQuick: boolean): Change<BackupStatus> {
  requireStorage(view);
  if (isRehearsal(view)) throw refused('a rehearsal writes nothing to the backup location');
  if (isRestoring(view))
    throw refused('no backup runs until the restore of the cluster has ended: see "shoal status"');
  const stored = storedBackups(view, clusterTarget);
  invariant(stored !== undefined, 'a repository has a backup state');
  const requested = stored.state.requested + 1;
  const skipsProof = isQuick && !awaitsProof(stored.state);
  const state = { ...stored.state, requested, quickRequest: skipsProof ? requested : 0 };
  const reason = reasonWith('backup requested', 'the cluster');
  return {
    reason,
    reads: [stored.read],
    claims: [],
    ops: [stored.put(state)],
    result: backupStatus(state),
  };
}
