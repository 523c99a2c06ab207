import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { TaskGroup } from '../../../common/run/task-group.ts';
import type { Wakeup } from '../../../common/run/wakeup.ts';
import { BackupPass, type BackupResult } from '../../../proto/gen/backups.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { begunOperation } from '../../volumes/rules/changes.ts';
import { knowsLogs } from '../rules/rewind.ts';
import { activeStandby, standbyNode } from '../../standby/rules/pairs.ts';
import { whyUntrusted } from '../../standby/rules/trust.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import type { NodeJobParts } from '../repository/node-jobs.ts';
import type { BackupPasses, Results } from './backup-passes.ts';
import type { Seat } from './set-meeting.ts';

interface PairBackup {
  readonly volumes: readonly VolumeRow[];
  readonly passes: BackupPasses;
  readonly seat: Seat;
}

interface PairBackupParts extends Pick<NodeJobParts, 'proposer'> {
  readonly volumesChanged: Wakeup;
}

/** Takes a backup in the mode `pause`: all of it on the standby, or else all on the home. A failover or an operation cancels it. */
export async function backUpPairs(
  { proposer, volumesChanged }: PairBackupParts,
  backup: PairBackup,
  signal: AbortSignal,
): Promise<Results> {
  const { volumes, passes, seat } = backup;
  const isUndisturbed = ({ id, home }: VolumeRow): boolean => {
    const now = volumeRow(proposer.view, id);
    return now?.home.generation === home.generation && begunOperation(now) === undefined;
  };
  await using group = new TaskGroup(signal);
  group.spawn('backup of a pair', async (inner) => {
    while (volumes.every(isUndisturbed)) await volumesChanged.next(inner);
    group.abort(new ShoalError('cancelled', 'other work on the volume took over'));
  });
  const outcome =
    volumes.map((one) => whyNotOnStandby(proposer.view, one)).find(Boolean) ??
    (await onStandby(backup, group.signal));
  if (typeof outcome !== 'string') return outcome;
  const results = await passes.pause(volumes, seat, group.signal);
  return new Map(
    results.entries().map(([name, result]) => {
      const pauseReason = [outcome, result.pauseReason].filter(Boolean).join(', and ');
      return [name, { ...result, pauseReason }];
    }),
  );
}

/** Undefined if the volume's next backup in the mode `pause` is first tried on its standby. */
export function whyNotOnStandby(view: StoreView, volume: VolumeRow): string | undefined {
  const standby = activeStandby(volume);
  if (standby === undefined) return `${volume.id} has no standby`;
  if (volume.backups?.log && !knowsLogs(standbyNode(view, volume)))
    return "the standby's Shoal is too old for the database's log";
  if (!standby.isInSync) return 'the standby is behind';
  return standby.isDoubted || whyUntrusted(view, volume)
    ? 'the standby is not verified'
    : undefined;
}

/** Returns the results, or why the home has to take the backup. */
async function onStandby(
  { volumes, passes }: PairBackup,
  signal: AbortSignal,
): Promise<Results | string> {
  const flushes = [];
  for (const volume of volumes) {
    const flushed = await passes.run(volume, { pass: BackupPass.passFlush }, signal);
    if (flushed.stopReason !== '') return new Map([[volume.id, flushed]]);
    if (flushed.storageHost === 'localhost') return "the repository is on the home's own disk";
    flushes.push({ volume, ...flushed });
  }
  const set = passes.nextMoment();
  const results = new Map<string, BackupResult>();
  await using group = new TaskGroup(signal);
  for (const { volume, repositoryId, storageHost, unsaved } of flushes)
    group.spawn('backup on a standby', async (inner) => {
      const node = volume.home.standby;
      const copyId = node?.standbyCopyId ?? '';
      const standby = { batchId: set, batchSize: volumes.length, repositoryId, copyId };
      const job = { pass: BackupPass.passStandby, set, standby };
      const result = await passes.run(volume, job, inner, node);
      results.set(volume.id, { ...result, storageHost, unsaved });
    });
  try {
    await group.settle();
  } catch (error) {
    if (!isShoalError(error)) throw error;
    return `the standby could not take the backup (${error.message})`;
  }
  signal.throwIfAborted();
  return results;
}
