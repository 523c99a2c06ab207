import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import type { Wakeup } from '../../../common/run/wakeup.ts';
import {
  BackupPass,
  type BackupResult,
  type BackUpVolumeJob,
  type StandbySource,
} from '../../../proto/gen/backups.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { backupMethod } from '../rules/backup-method.ts';
import { begunOperation } from '../../volumes/rules/changes.ts';
import { activeStandby } from '../../standby/rules/pairs.ts';
import { whyUntrusted } from '../../standby/rules/trust.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import type { JobNode, NodeJobParts } from '../repository/node-jobs.ts';

export type Batch = Pick<StandbySource, 'batchId' | 'batchSize'>;

interface PairBackup {
  readonly volume: VolumeRow;
  readonly batch: Batch;
  /** Runs one job of the backup. */
  readonly pass: (
    node: JobNode,
    fields: Partial<BackUpVolumeJob>,
    signal: AbortSignal,
  ) => Promise<BackupResult>;
}

interface PairBackupParts extends Pick<NodeJobParts, 'proposer'> {
  readonly volumesChanged: Wakeup;
}

/** True if the volume's next backup is first tried on its standby. */
export function readsStandby(view: StoreView, volume: VolumeRow): boolean {
  const standby = activeStandby(volume);
  if (standby?.isInSync !== true || standby.isDoubted) return false;
  if (whyUntrusted(view, volume) !== undefined) return false;
  return backupMethod(view, volume.id).mode === 'pause';
}

/** Takes a backup in the mode `pause` on the standby, or else on the home. A failover or an operation cancels it. */
export async function backUpPair(
  { proposer, volumesChanged }: PairBackupParts,
  backup: PairBackup,
  signal: AbortSignal,
): Promise<BackupResult> {
  const { volume, pass } = backup;
  const isUndisturbed = (now: VolumeRow | undefined): boolean =>
    now?.home.generation === volume.home.generation && begunOperation(now) === undefined;
  await using group = new TaskGroup(signal);
  group.spawn('backup of a pair', async (inner) => {
    while (isUndisturbed(volumeRow(proposer.view, volume.id))) await volumesChanged.next(inner);
    group.abort(new ShoalError('cancelled', 'other work on the volume took over'));
  });
  const outcome = readsStandby(proposer.view, volume)
    ? await onStandby(backup, group.signal)
    : `the standby is ${volume.home.standby?.isInSync === true ? 'not verified' : 'behind'}`;
  if (typeof outcome !== 'string') return outcome;
  const result = await pass(volume.home, { pass: BackupPass.passPause }, group.signal);
  return { ...result, pauseReason: [outcome, result.pauseReason].filter(Boolean).join(', and ') };
}

/** Returns the result, or why the home has to take the backup. */
async function onStandby(
  { volume: { home }, batch, pass }: PairBackup,
  signal: AbortSignal,
): Promise<BackupResult | string> {
  const flushed = await pass(home, { pass: BackupPass.passFlush }, signal);
  if (flushed.stopReason !== '') return flushed;
  const { repositoryId, storageHost, unsaved } = flushed;
  if (home.standby === undefined || storageHost === 'localhost')
    return "the repository is on the home's own disk";
  const standby = { ...batch, repositoryId, copyId: home.standby.standbyCopyId };
  try {
    const result = await pass(home.standby, { pass: BackupPass.passStandby, standby }, signal);
    return { ...result, storageHost, unsaved };
  } catch (error) {
    if (signal.aborted || !isShoalError(error)) throw error;
    return `the standby could not take the backup (${error.message})`;
  }
}
