import { isShoalError, refused, ShoalError } from '../../../common/pure/errors.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import type { Wakeup } from '../../../common/run/wakeup.ts';
import { BackupPass, type BackupResult, type BackUpVolumeJob } from '../../../proto/gen/backups.ts';
import {
  TaskState,
  VolumeOperationKind,
  VolumeOperationState,
  newBackupPause,
  type BackupPause,
} from '../../../proto/gen/objects.ts';
import { mayStop } from '../rules/automatic-stop.ts';
import { distrustsParent } from '../rules/backup-checks.ts';
import { backupMethod, extraDumpSeries, recordsFiles } from '../rules/backup-method.ts';
import { retentionInForce, storedText, type BackupSource, type Taken } from '../rules/backups.ts';
import { dumpedVolumes } from '../rules/dump-scope.ts';
import { awaitsLoad } from '../rules/dumps.ts';
import { unsavedError } from '../rules/unsaved-data.ts';
import {
  activeOperation,
  beginOperation,
  readVolume,
  begunOperation,
} from '../../volumes/rules/changes.ts';
import { reportedStorage } from '../rules/own-storage.ts';
import { tasksMounting, volumeRow } from '../../volumes/rules/users.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { type VolumeRow, seriesOf } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import type { OperationRun } from '../../volumes/operation.ts';
import type { LeaderWriter, Write } from '../../leader/leader-writer.ts';
import { runHousekeeping, type HousekeepingOutcome } from '../repository/housekeeping.ts';
import type { CheckScheduler, NewSnapshots } from '../repository/check-scheduler.ts';
import type { NodeBackupClient } from '../repository/node-client.ts';
import { NodeJobs, type JobNode, type NodeJobParts } from '../repository/node-jobs.ts';
import { isUp } from '../../store/task-state.ts';
import { whichVanished } from '../../volumes/rules/vanished.ts';
import { activeStandby } from '../../standby/rules/pairs.ts';
import { backUpPair, type Batch } from './standby-backups.ts';
import { deadlines } from '../../deadlines.ts';

type ExtraDump = Pick<NewSnapshots, 'extraDump'> & Pick<Taken, 'dumpError'>;

export interface VolumeBackupsParts extends NodeJobParts {
  readonly writer: LeaderWriter;
  readonly checks: Pick<CheckScheduler, 'checked'>;
  /** Is notified when a volume's row changes. */
  readonly volumesChanged: Wakeup;
  readonly newOperationId: () => string;
}

/** Takes single backups of volumes, in the mode that their services ask for, during one leader term. */
export class VolumeBackups {
  readonly #parts: VolumeBackupsParts;
  /** What `runOperation` has stored for a waiting `take`, by the volume's name. */
  readonly #stopped = new Map<string, { readonly id: string; readonly result: BackupResult }>();

  constructor(parts: VolumeBackupsParts) {
    this.#parts = parts;
  }

  /** Takes a backup, or waits for the one with stopped tasks that an earlier leader began. Then runs the housekeeping. */
  async take(volume: VolumeRow, batch: Batch | undefined, signal: AbortSignal): Promise<Taken> {
    if (awaitsLoad(this.#view, volume))
      throw refused('its dump is not loaded yet, so the backup would lack the data');
    const isManual = this.#isManual(volume);
    const result = await this.#backUpChecked(volume, batch, signal).catch(
      async (error: unknown) => {
        if (!signal.aborted && leavesGarbage(volume, error))
          await this.#tidy(volume.id, { expires: false }, signal);
        throw error;
      },
    );
    const [snapshot] = result.snapshots;
    if (snapshot === undefined) throw new ShoalError('internal', 'the node stored no snapshot');
    const pause = pauseOf(result);
    const taken = {
      snapshot: snapshot.id,
      sizeBytes: snapshot.sizeBytes,
      ...reportedStorage(this.#view, result, volume.home.nodeId),
      hasFiles: recordsFiles(snapshot),
      dumpError: result.dumpError ?? unsavedError(result.unsaved),
      pause,
      unsaved: result.unsaved && storedText(result.unsaved),
      stopReason: storedText(result.stopReason),
      isManual,
    };
    if (result.extraDump !== undefined)
      await this.#tidy(volume.id, { expires: true, series: extraDumpSeries(volume) }, signal);
    // The last good dump may be in the series of the files, from when it replaced them.
    const expires = taken.dumpError === undefined;
    return { ...taken, ...(await this.#tidy(volume.id, { expires }, signal)) };
  }

  /** The runner of `operationBackup`: one pass while the tasks run, and one after they have stopped. */
  async runOperation(run: OperationRun, signal: AbortSignal): Promise<void> {
    const { id, state } = run.operation;
    const error = (): Error =>
      new ShoalError('timeout', 'the tasks were stopped for too long, so the backup was given up');
    const limit = {
      clock: this.#parts.clock,
      durationMs: deadlines.backupStoppedMs,
      signal,
      error,
    };
    for (const volume of run.volumes) {
      const { warmSnapshotId = '' } =
        state === VolumeOperationState.operationPreparing
          ? await this.#pass(volume, { pass: BackupPass.passWarm }, signal)
          : {};
      await run.stopTasks();
      const result = await withDeadline(limit, (inner) =>
        this.#pass(volume, { pass: BackupPass.passStopped, warmSnapshotId }, inner),
      );
      this.#stopped.set(volume.id, { id, result });
    }
  }

  get #view(): StoreView {
    return this.#parts.proposer.view;
  }

  /** The check comes before the retention, so that a snapshot which lacks data pushes no other out. */
  #backUpChecked(
    volume: VolumeRow,
    batch: Batch | undefined,
    signal: AbortSignal,
  ): Promise<BackupResult & ExtraDump> {
    // A repetition does not wait for the batch.
    const batches = [batch];
    const take = async (): Promise<BackupResult & ExtraDump & NewSnapshots> => {
      const now = volumeRow(this.#view, volume.id) ?? volume;
      // The files come last, because the newest snapshot is the one that gets restored.
      const extra = await this.#extraDump(now, signal);
      const result = await this.#backUp(now, batches.pop(), signal);
      return { ...extra, ...result, snapshot: result.snapshots[0]?.id ?? '' };
    };
    return this.#parts.checks.checked(volume.id, take, signal);
  }

  /** A command that fails does not keep the files from being backed up. */
  async #extraDump(volume: VolumeRow, signal: AbortSignal): Promise<ExtraDump> {
    const { hasExtraDump, source } = backupMethod(this.#view, volume.id);
    if (!hasExtraDump || source === undefined || begunOperation(volume)) return {};
    try {
      const job = { ...commandJob(this.#view, volume, source), series: extraDumpSeries(volume) };
      return { extraDump: (await this.#pass(volume, job, signal)).snapshots[0]?.id };
    } catch (error) {
      if (signal.aborted || !isShoalError(error)) throw error;
      return { dumpError: dumpErrorOf(error) };
    }
  }

  async #backUp(
    volume: VolumeRow,
    shared: Batch | undefined,
    signal: AbortSignal,
  ): Promise<BackupResult & ExtraDump> {
    const begun = activeOperation(volume);
    if (begun?.kind === VolumeOperationKind.operationBackup)
      return await this.#awaitOperation(volume.id, begun.id, signal);
    const vanished = whichVanished(this.#view, [volume]);
    if (vanished !== undefined) throw refused(vanished);
    const { mode, source } = backupMethod(this.#view, volume.id);
    if (mode === 'command' && source !== undefined) return await this.#dump(volume, source, signal);
    const paused = mode === 'stop' ? undefined : await this.#backUpPaused(volume, shared, signal);
    if (paused?.stopReason === '') return paused;
    const id = await this.#begin(volume.id, signal);
    const stopped = await this.#awaitOperation(volume.id, id, signal);
    return { ...stopped, stopReason: paused?.stopReason ?? '' };
  }

  /** Stores nothing if the result has a `stopReason`. */
  async #backUpPaused(
    volume: VolumeRow,
    shared: Batch | undefined,
    signal: AbortSignal,
  ): Promise<BackupResult> {
    if (activeStandby(volume) === undefined)
      return await this.#pass(volume, { pass: BackupPass.passPause }, signal);
    const batch = shared ?? { batchId: volume.id, batchSize: 1 };
    return await backUpPair(
      this.#parts,
      { volume, batch, pass: (node, fields, inner) => this.#pass(volume, fields, inner, node) },
      signal,
    );
  }

  /** Stores the files if the command fails. Those of a database that spans volumes would not be from one moment. */
  async #dump(
    volume: VolumeRow,
    source: BackupSource,
    signal: AbortSignal,
  ): Promise<BackupResult & ExtraDump> {
    try {
      return await this.#pass(volume, commandJob(this.#view, volume, source), signal);
    } catch (error) {
      const isAlone = dumpedVolumes(this.#view, source).length === 1;
      if (signal.aborted || !isShoalError(error, 'failedPrecondition') || !isAlone) throw error;
      const files = await this.#pass(volume, { pass: BackupPass.passPause }, signal);
      return { ...files, dumpError: dumpErrorOf(error) };
    }
  }

  #pass(
    volume: VolumeRow,
    fields: Partial<BackUpVolumeJob>,
    signal: AbortSignal,
    node: JobNode = volume.home,
  ): Promise<BackupResult> {
    const { id: name, home } = volume;
    const { lineage, generation, hadData } = home;
    const series = seriesOf(volume);
    const isManual = this.#isManual(volume);
    const job = { name, lineage, generation, hadData, series, isManual, ...fields };
    const jobs = NodeJobs.ofVolume(this.#parts, node, name);
    const withoutParent = distrustsParent(volume.backups);
    const attempt = (client: NodeBackupClient, inner: AbortSignal): Promise<BackupResult> => {
      if (wasInterrupted(this.#view, volume)) throw refused('other work on the volume took over');
      return client.backUp({ ...job, withoutParent, mayStop: mayStop(this.#view, volume) }, inner);
    };
    return jobs.run(attempt, signal, {
      repeat: node === home ? 'bounded' : 'never',
      // A container that starts during the pause spoils the copy.
      conflictRetries: job.pass === BackupPass.passPause ? 1 : 0,
      ...(job.pass === BackupPass.passStopped && { isBlocking: () => true }),
    });
  }

  /** Returns the id of the new operation, which is not stored if another one came first. */
  async #begin(name: string, signal: AbortSignal): Promise<string> {
    const { writer, newOperationId } = this.#parts;
    const fields = { id: newOperationId(), kind: VolumeOperationKind.operationBackup };
    const begin = (view: StoreView): Write | undefined => {
      const row = volumeRow(view, name);
      if (row === undefined || activeOperation(row) || row.operation?.id === fields.id)
        return undefined;
      const ops = beginOperation([row], { ...fields, startedAtMs: writer.nowMs });
      return { reason: reasonWith('volume backup', name), reads: readVolume(view, name), ops };
    };
    await writer.write(begin, signal);
    return fields.id;
  }

  async #awaitOperation(name: string, id: string, signal: AbortSignal): Promise<BackupResult> {
    while (activeOperation(volumeRow(this.#view, name))?.id === id)
      await this.#parts.volumesChanged.next(signal);
    const stored = this.#stopped.get(name);
    this.#stopped.delete(name);
    if (stored?.id === id) return stored.result;
    const operation = volumeRow(this.#view, name)?.operation;
    const cause = operation?.id === id ? operation.error : '';
    throw new ShoalError('cancelled', cause || 'another operation on the volume came first');
  }

  #isManual({ backups }: VolumeRow): boolean {
    const dueAtMs = backups?.dueAtMs ?? 0;
    return dueAtMs === 0 || dueAtMs > this.#parts.writer.nowMs;
  }

  async #tidy(
    target: string,
    { expires, series }: { readonly expires: boolean; readonly series?: string },
    signal: AbortSignal,
  ): Promise<HousekeepingOutcome> {
    const volume = volumeRow(this.#view, target);
    // A restore may need a snapshot that the retention would remove.
    if (volume === undefined || activeOperation(volume) !== undefined) return {};
    const retention = expires ? retentionInForce(this.#view, volume) : 'all';
    const keep = retention === 'all' ? undefined : retention;
    const jobs = NodeJobs.ofVolume(this.#parts, volume.home, target);
    return await runHousekeeping(
      this.#parts,
      jobs,
      { target, keep, series: series ?? seriesOf(volume) },
      signal,
    );
  }
}

/** True when a move or a restore has taken the volume from a backup, which then starts again without counting as failed. */
export function wasInterrupted(view: StoreView, before: VolumeRow): boolean {
  const now = volumeRow(view, before.id);
  const active = activeOperation(now);
  const isOther = active !== undefined && active.kind !== VolumeOperationKind.operationBackup;
  if (isOther && (begunOperation(now) || backupMethod(view, before.id).mode === 'stop'))
    return true;
  return now?.home.generation !== before.home.generation;
}

/** True if the data of a failed backup should be pruned. After an outage, and at first after any failure, the next attempt builds on it. */
function leavesGarbage({ backups }: VolumeRow, error: unknown): boolean {
  if (!isShoalError(error)) return false;
  const isOutage = error.code === 'unavailable' && !isShoalError(error.cause, 'timeout');
  return error.code === 'diskFull' || (!isOutage && (backups?.failures ?? 0) >= 2);
}

function dumpErrorOf({ code, message, fields }: ShoalError): ShoalError {
  return new ShoalError(code, `the files are stored, but the dump is not: ${message}`, { fields });
}

function commandJob(
  view: StoreView,
  { id, home }: VolumeRow,
  { service, command }: BackupSource,
): Partial<BackUpVolumeJob> {
  const task = tasksMounting(view, id, home.nodeId).find(
    (each) =>
      each.serviceId === service.id && isUp(each) && each.desiredState === TaskState.running,
  );
  if (task !== undefined) return { pass: BackupPass.passCommand, taskId: task.id, command };
  throw refused(
    `service ${service.current.spec.name} has no running task in which to run the command`,
  );
}

/** What to store of a backup's pause. Undefined if no container was paused. */
function pauseOf(result: BackupResult): BackupPause | undefined {
  if (result.pausedMs === 0) return undefined;
  const reason = storedText(result.pauseReason);
  return newBackupPause({ durationMs: result.pausedMs, method: result.pauseMethod, reason });
}
