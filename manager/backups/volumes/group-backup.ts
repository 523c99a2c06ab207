// One attempt at the backup of a group of volumes: first its dumps, and then all its files at one moment.
import { isShoalError, refused, ShoalError } from '../../../common/pure/errors.ts';
import { BackupPass, type BackupResult, type BackUpVolumeJob } from '../../../proto/gen/backups.ts';
import { TaskState, VolumeOperationKind } from '../../../proto/gen/objects.ts';
import { activeStandby } from '../../standby/rules/pairs.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import { isUp } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { activeOperation, begunOperation } from '../../volumes/rules/changes.ts';
import { tasksMounting } from '../../volumes/rules/users.ts';
import { whichVanished } from '../../volumes/rules/vanished.ts';
import type { NewSnapshots } from '../repository/check-scheduler.ts';
import { backupMethod, extraDumpSeries } from '../rules/backup-method.ts';
import type { BackupSource, Taken } from '../rules/backups.ts';
import { logVolumeGuard } from '../rules/dump-scope.ts';
import { BackupPasses, type Results } from './backup-passes.ts';
import type { Seat } from './set-meeting.ts';
import { backUpPairs } from './standby-backups.ts';
import type { StoppedBackups, StoppedBackupsParts } from './stopped-backups.ts';

export type Stored = BackupResult & Pick<NewSnapshots, 'extraDump'> & Pick<Taken, 'dumpError'>;

interface GroupBackupParts extends StoppedBackupsParts {
  readonly stopped: StoppedBackups;
}

/** Takes the backup, or waits for the one with stopped tasks that an earlier leader began. Returns what is stored, by volume. */
export async function backUpGroup(
  parts: GroupBackupParts,
  { volumes, seat, setId }: { volumes: readonly VolumeRow[]; seat: Seat; setId: string },
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Stored>> {
  using _ = seat;
  const { view } = parts.proposer;
  const begun = activeOperation(volumes[0]);
  if (begun?.kind === VolumeOperationKind.operationBackup)
    return await parts.stopped.resultsOf(volumes[0]?.id ?? '', begun.id, signal);
  const vanished = whichVanished(view, volumes);
  if (vanished !== undefined) throw refused(vanished);
  const passes = new BackupPasses(parts, volumes, setId);
  // The files come last, because the newest snapshot is the one that gets restored.
  const dumps = await storeDumps(view, volumes, passes, signal);
  const hasFailed = dumps.values().some((dump) => isShoalError(dump));
  const others = volumes.filter(({ id }) => hasFailed || backupMethod(view, id).mode !== 'command');
  await passes.noteLogs(signal);
  const files = await storeFiles(parts, { volumes: others, passes, seat }, signal);
  const dumpError = dumps.values().find((dump) => isShoalError(dump));
  return new Map(
    volumes.flatMap(({ id }) => {
      const dump = dumps.get(id);
      const dumped = isShoalError(dump) ? undefined : dump;
      const result = files.get(id) ?? dumped;
      const extraDump = backupMethod(view, id).hasExtraDump ? dumped?.snapshots[0]?.id : undefined;
      return result ? [[id, { ...result, extraDump, dumpError: dump && dumpError }]] : [];
    }),
  );
}

/** A command that fails does not keep the files from being backed up. */
async function storeDumps(
  view: StoreView,
  volumes: readonly VolumeRow[],
  passes: BackupPasses,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, BackupResult | ShoalError>> {
  const dumps = new Map<string, BackupResult | ShoalError>();
  for (const volume of volumes) {
    const { mode, hasExtraDump, source } = backupMethod(view, volume.id);
    const isExtra = hasExtraDump && !begunOperation(volume);
    if (source === undefined || (mode !== 'command' && !isExtra)) continue;
    try {
      const series = isExtra && { series: extraDumpSeries(volume), partners: [] };
      const job = { ...commandJob(view, volume, source), ...series };
      dumps.set(volume.id, await passes.run(volume, job, signal));
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      if (!isExtra && error.code !== 'failedPrecondition') throw error;
      const message = `the files are stored, but the dump is not: ${error.message}`;
      dumps.set(volume.id, new ShoalError(error.code, message, { fields: error.fields }));
    }
  }
  return dumps;
}

/** Pauses the tasks, unless a service or the node asks for a stop. */
async function storeFiles(
  parts: GroupBackupParts,
  backup: { volumes: readonly VolumeRow[]; passes: BackupPasses; seat: Seat },
  signal: AbortSignal,
): Promise<Results> {
  const { volumes, passes, seat } = backup;
  const stop = (): Promise<Results> => {
    if (seat.isDue) return parts.stopped.take(volumes, passes, signal);
    throw new ShoalError('cancelled', 'its tasks stop only for their own backup');
  };
  if (volumes.some(({ id }) => backupMethod(parts.proposer.view, id).mode === 'stop'))
    return await stop();
  const paused = volumes.some((volume) => activeStandby(volume))
    ? await backUpPairs(parts, backup, signal)
    : await passes.pause(volumes, seat, signal);
  const stopReason = paused.values().find((result) => result.stopReason)?.stopReason;
  if (stopReason === undefined) return paused;
  const stopped = await stop();
  return new Map(stopped.entries().map(([name, result]) => [name, { ...result, stopReason }]));
}

function commandJob(
  view: StoreView,
  { id, home }: VolumeRow,
  source: BackupSource,
): Partial<BackUpVolumeJob> {
  const { service } = source;
  const command = logVolumeGuard(view, source) + source.command;
  const task = tasksMounting(view, id, home.nodeId).find(
    (each) =>
      each.serviceId === service.id && isUp(each) && each.desiredState === TaskState.running,
  );
  if (task !== undefined) return { pass: BackupPass.passCommand, taskId: task.id, command };
  throw refused(
    `service ${service.current.spec.name} has no running task in which to run the command`,
  );
}
