import { ShoalError } from '../../../common/pure/errors.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import type { Wakeup } from '../../../common/run/wakeup.ts';
import { BackupPass, type BackupResult } from '../../../proto/gen/backups.ts';
import { VolumeOperationKind, VolumeOperationState } from '../../../proto/gen/objects.ts';
import { deadlines } from '../../deadlines.ts';
import type { LeaderWriter, Write } from '../../leader/leader-writer.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import type { OperationRun } from '../../volumes/operation.ts';
import { activeOperation, beginOperation, readVolume } from '../../volumes/rules/changes.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import type { NodeJobParts } from '../repository/node-jobs.ts';
import { BackupPasses, type Results } from './backup-passes.ts';
import { isCopyName } from '../../../common/pure/volumes/copy-names.ts';
import { withTasksStopped } from './copy-stop.ts';

export interface StoppedBackupsParts extends NodeJobParts {
  readonly writer: LeaderWriter;
  /** Is notified when a volume's row changes. */
  readonly volumesChanged: Wakeup;
  readonly newId: () => string;
}

/** The backups with stopped tasks. Each is an operation of its volumes, so that a later leader lets the tasks start again. */
export class StoppedBackups {
  readonly #parts: StoppedBackupsParts;
  /** The passes of the backups that this leader has begun, by the operation's id. */
  readonly #passes = new Map<string, BackupPasses>();
  /** What `runOperation` has stored for a waiting `resultsOf`, by the operation's id. */
  readonly #stored = new Map<string, Results>();

  constructor(parts: StoppedBackupsParts) {
    this.#parts = parts;
  }

  async take(
    volumes: readonly VolumeRow[],
    passes: BackupPasses,
    signal: AbortSignal,
  ): Promise<Results> {
    const { writer, newId } = this.#parts;
    const names = volumes.map(({ id }) => id);
    if (names.some(isCopyName)) return await this.#takeCopies(volumes, passes, signal);
    const id = newId();
    const begin = (view: StoreView): Write | undefined => {
      const rows = names.flatMap((name) => volumeRow(view, name) ?? []);
      const isTaken = rows.some((row) => activeOperation(row) || row.operation?.id === id);
      if (isTaken || rows.length < names.length) return undefined;
      const kind = VolumeOperationKind.operationBackup;
      return {
        reason: reasonWith('volume backup', names.join(', ')),
        reads: names.flatMap((name) => readVolume(view, name)),
        ops: beginOperation(rows, { id, kind, startedAtMs: writer.nowMs }),
      };
    };
    this.#passes.set(id, passes);
    try {
      await writer.write(begin, signal);
      return await this.resultsOf(names[0] ?? '', id, signal);
    } finally {
      this.#passes.delete(id);
    }
  }

  /** A copy has no operation. The jobs run at once, because a task waits only while one of them holds its copy. */
  async #takeCopies(
    copies: readonly VolumeRow[],
    passes: BackupPasses,
    signal: AbortSignal,
  ): Promise<Results> {
    const { writer } = this.#parts;
    const warm = await Array.fromAsync(copies, (copy) =>
      passes.run(copy, { pass: BackupPass.passWarm }, signal),
    );
    const job = { pass: BackupPass.passStopped, set: passes.nextMoment() };
    const submit = writer.submit.bind(writer);
    const results = copies.map(async (copy, index) => {
      const fields = { ...job, warmSnapshotId: warm[index]?.warmSnapshotId ?? '' };
      const stop = { kind: 'backup', name: copy.id, nodeId: copy.home.nodeId, submit } as const;
      const run = (inner: AbortSignal): Promise<BackupResult> => passes.run(copy, fields, inner);
      return [copy.id, await withTasksStopped(this.#parts, stop, run, signal)] as const;
    });
    return new Map(await Promise.all(results));
  }

  /** Waits for the end of the volume's operation with this id. */
  async resultsOf(name: string, id: string, signal: AbortSignal): Promise<Results> {
    const { proposer, volumesChanged } = this.#parts;
    while (activeOperation(volumeRow(proposer.view, name))?.id === id)
      await volumesChanged.next(signal);
    const stored = this.#stored.get(id);
    this.#stored.delete(id);
    if (stored !== undefined) return stored;
    const operation = volumeRow(proposer.view, name)?.operation;
    const cause = operation?.id === id ? operation.error : '';
    throw new ShoalError('cancelled', cause || 'another operation on the volume came first');
  }

  /** The runner of `operationBackup`: one pass while the tasks run, and one after they have stopped. */
  async runOperation(run: OperationRun, signal: AbortSignal): Promise<void> {
    const { operation, volumes } = run;
    const { clock, newId } = this.#parts;
    const passes =
      this.#passes.get(operation.id) ?? new BackupPasses(this.#parts, volumes, newId());
    const warm = new Map<string, BackupResult>();
    if (operation.state === VolumeOperationState.operationPreparing)
      for (const volume of volumes)
        warm.set(volume.id, await passes.run(volume, { pass: BackupPass.passWarm }, signal));
    await run.stopTasks();
    const error = (): Error =>
      new ShoalError('timeout', 'the tasks were stopped for too long, so the backup was given up');
    const limit = { clock, durationMs: deadlines.backupStoppedMs, signal, error };
    const results = new Map<string, BackupResult>();
    const job = { pass: BackupPass.passStopped, set: passes.nextMoment() };
    await withDeadline(limit, async (inner) => {
      for (const volume of volumes) {
        const { warmSnapshotId = '' } = warm.get(volume.id) ?? {};
        results.set(volume.id, await passes.run(volume, { ...job, warmSnapshotId }, inner));
      }
    });
    this.#stored.set(operation.id, results);
  }
}
