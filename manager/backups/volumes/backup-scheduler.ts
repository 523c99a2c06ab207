import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { afterCancel, watchCancel } from '../rules/cancelled-backup.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import type { TaskGroup } from '../../../common/run/task-group.ts';
import { Wakeup } from '../../../common/run/wakeup.ts';
import { Table, VolumeOperationKind, type BackupState } from '../../../proto/gen/objects.ts';
import {
  backupCoverage,
  clusterSchedule,
  interfere,
  rescheduled,
  volumeSchedule,
  type Coverage,
  type WantedSchedule,
} from '../rules/backup-coverage.ts';
import {
  afterAttempt,
  backupRepository,
  clusterTarget,
  isScheduleDue,
  nextAttemptMs,
  retentionInForce,
  storedBackups,
  type Attempt,
  type Taken,
  nextDueMs,
} from '../rules/backups.ts';
import { activeOperation, begunOperation } from '../../volumes/rules/changes.ts';
import { formatRetention } from '../rules/retention.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { runJobs, watchTables } from '../../leader/jobs.ts';
import { isRehearsal, isRestoring } from '../../store/cluster-restore.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import type { OperationRunner } from '../../volumes/operation.ts';
import type { VolumeKeeperParts } from '../../volumes/volume-keeper.ts';
import { CheckScheduler } from '../repository/check-scheduler.ts';
import { backUpCluster, type ClusterBackupParts } from '../cluster/cluster-backup.ts';
import { LeaderWriter, type Write } from '../../leader/leader-writer.ts';
import { VolumeBackups, wasInterrupted } from './volume-backups.ts';
import { storedError } from '../rules/command-output.ts';
import { standbyGroup } from '../../standby/rules/pairs.ts';
import { readsStandby, type Batch } from './standby-backups.ts';
import { deadlines } from '../../deadlines.ts';
import { onVolumes, rulingOn } from '../../operations/ruling.ts';
import { backupMethod } from '../rules/backup-method.ts';

/** Backups that the leader runs at once. Fewer than `maxVolumeOperations`, so that a move need not wait for them. */
const maxVolumeBackups = 3;

/** The longest sleep, so that a step of the wall clock delays no backup for long. */
const sleepMaxMs = 60_000;
const turnPollMs = 1000;
const checkSleepMaxMs = 3_600_000;
/** A scheduled backup waits this long after a move or a restore, so that the tasks have started and the client has seen its end. */
const settleMs = 30_000;

/** The cluster's row has the level, whose rise changes what a backup of the cluster records. */
const watched: readonly Table[] = [
  Table.clusters,
  Table.volumes,
  Table.services,
  Table.backupRepositories,
];

export interface BackupSchedulerParts
  extends Omit<VolumeKeeperParts, 'runners' | 'channelTo'>, Omit<ClusterBackupParts, 'proposer'> {
  readonly calendar: Calendar;
}

/** A volume, or the cluster itself, with the schedule that it should have. */
interface Target extends WantedSchedule {
  readonly name: string;
  readonly volume: VolumeRow | undefined;
  readonly coverage?: Coverage;
  readonly batch?: Batch;
}

/** Starts the backups that are due or that users have asked for, and stores their results, during one leader term. */
export class BackupScheduler {
  /** The runner of `operationBackup`. */
  readonly runner: OperationRunner = (run, signal) => this.#volumes.runOperation(run, signal);
  readonly #parts: BackupSchedulerParts;
  readonly #writer: LeaderWriter;
  readonly #volumes: VolumeBackups;
  readonly #checks: CheckScheduler;
  readonly #changed = new Wakeup();
  readonly #running = new Map<string, Target>();

  constructor(parts: BackupSchedulerParts, term: number) {
    this.#parts = parts;
    this.#writer = new LeaderWriter(parts, term, 'backups');
    this.#checks = new CheckScheduler({
      ...parts,
      changed: this.#changed,
      write: (compute, signal) => this.#writer.write(compute, signal),
    });
    this.#volumes = new VolumeBackups({
      ...parts,
      writer: this.#writer,
      checks: this.#checks,
      volumesChanged: this.#changed,
      newOperationId: parts.newSetId,
    });
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    if (isRehearsal(this.#view)) return;
    using _ = watchTables(this.#parts.subscribe, watched, () => this.#changed.notify());
    await runJobs(signal, {
      'backup schedule': async (inner, group) => {
        while (!inner.aborted) {
          for (const target of this.#targets()) await this.#storeSchedule(target, inner);
          const backupAtMs = this.#startDue(group);
          const idle = this.#targets().flatMap(({ name }) => (this.#running.has(name) ? [] : name));
          await this.#sleepUntil(backupAtMs, this.#checks.startDue(group, idle), inner);
        }
      },
    });
  }

  get #view(): StoreView {
    return this.#parts.proposer.view;
  }

  /** Lists what has or needs a stored state. */
  #targets(): readonly Target[] {
    const ofCluster = clusterSchedule(this.#view);
    return [
      ...(ofCluster === undefined
        ? []
        : [{ ...ofCluster, name: clusterTarget, volume: undefined }]),
      ...backupCoverage(this.#view)
        .map((one) => ({
          ...volumeSchedule(this.#view, one),
          name: one.volume.id,
          volume: one.volume,
          coverage: one,
        }))
        .filter((one) => one.schedule !== '' || one.isOptedOut || one.volume.backups !== undefined),
    ];
  }

  async #storeSchedule({ name, ...wanted }: Target, signal: AbortSignal): Promise<void> {
    const { calendar } = this.#parts;
    const change = (state: BackupState): BackupState | undefined =>
      rescheduled(state, wanted, { calendar, nowMs: this.#writer.nowMs });
    await this.#update({ name, action: 'backup schedule' }, change, signal);
  }

  /** Starts the attempts that are due, the longest overdue first. Returns when the next one is. */
  #startDue(group: TaskGroup): number {
    if (isRestoring(this.#view)) return Infinity;
    if (backupRepository(this.#view) === undefined) return Infinity;
    const waiting = this.#targets()
      .filter(({ name }) => !this.#running.has(name))
      .map((target) => ({ target, atMs: this.#startMs(target) }))
      .filter(({ atMs }) => atMs < Infinity)
      .toSorted((left, right) => left.atMs - right.atMs);
    for (const { target, atMs } of waiting) {
      if (atMs > this.#writer.nowMs) return atMs;
      if (this.#running.has(target.name)) continue;
      const isBegun = activeOperation(target.volume)?.kind === VolumeOperationKind.operationBackup;
      const busy = [...this.#running.keys()].filter((name) => !this.#isWaiting(name));
      // The state does not queue behind the volumes, whose snapshots need it.
      if (!isBegun && target.volume && busy.length >= maxVolumeBackups) continue;
      if (!isBegun && this.#meetsRunning(target)) continue;
      const due = waiting.flatMap((one) => (one.atMs > this.#writer.nowMs ? [] : one.target));
      for (const member of this.#batchOf(target, due)) {
        this.#running.set(member.name, member);
        group.spawn('backup', async (signal) => {
          await this.#attempt(member, signal);
          this.#running.delete(member.name);
          this.#changed.notify();
        });
      }
    }
    return Infinity;
  }

  #isWaiting(name: string): boolean {
    return Boolean(activeOperation(volumeRow(this.#view, name))?.waitingSinceMs);
  }

  #meetsRunning({ coverage: own }: Target): boolean {
    return this.#running
      .values()
      .some(
        ({ name, coverage }) =>
          own && coverage && interfere(own, coverage) && !this.#isWaiting(name),
      );
  }

  /** The target, and the other due volumes of its services that the standby reads at the same instant. */
  #batchOf(target: Target, due: readonly Target[]): readonly Target[] {
    const view = this.#view;
    if (target.volume === undefined || !readsStandby(view, target.volume)) return [target];
    const tied = standbyGroup(view, target.volume).filter((row) => readsStandby(view, row));
    const members = due.filter(
      ({ name }) => !this.#running.has(name) && tied.some(({ id }) => id === name),
    );
    const batch = { batchId: this.#parts.newSetId(), batchSize: members.length };
    return members.map((member) => ({ ...member, batch }));
  }

  #startMs({ name, volume }: Target): number {
    const active = activeOperation(volume);
    if (active?.kind === VolumeOperationKind.operationBackup) return 0;
    const state = storedBackups(this.#view, name)?.state;
    const atMs = state === undefined ? Infinity : nextAttemptMs(state, this.#parts.calendar);
    const last = volume?.operation;
    if (volume && atMs <= this.#writer.nowMs && this.#hasToWait(name))
      return this.#writer.nowMs + turnPollMs;
    if (atMs === 0 || last === undefined) return atMs;
    if (last.kind !== VolumeOperationKind.operationBackup)
      return Math.max(atMs, last.endedAtMs + settleMs);
    // A backup that has given up waiting, or was cancelled then, is not retried before its next time.
    const nextMs =
      last.waitingSinceMs && nextDueMs(this.#parts.calendar, state?.schedule ?? '', last.endedAtMs);
    return Math.max(atMs, nextMs);
  }

  /** True while the volume has another operation. The backup waits for releases and jobs later, as an operation of its own. */
  #hasToWait(name: string): boolean {
    const view = this.#view;
    const row = volumeRow(this.#view, name);
    if (!begunOperation(row) && backupMethod(view, name).mode !== 'stop') return false;

    return rulingOn(view, onVolumes(view, 'backup', [name]), this.#writer.nowMs).awaited.some(
      ({ volumes }) => volumes,
    );
  }

  async #sleepUntil(backupAtMs: number, checkAtMs: number, signal: AbortSignal): Promise<void> {
    const atMs = Math.min(backupAtMs, checkAtMs);
    const maxMs = backupAtMs === Infinity ? checkSleepMaxMs : sleepMaxMs;
    if (atMs === Infinity) return await this.#changed.wait(signal);
    const durationMs = Math.min(Math.max(atMs - this.#writer.nowMs, 1), maxMs);
    await withDeadline({ clock: this.#parts.clock, durationMs, signal }, (inner) =>
      this.#changed.wait(inner),
    );
  }

  async #attempt(target: Target, signal: AbortSignal): Promise<void> {
    const { name, volume } = target;
    const served = storedBackups(this.#view, name)?.state.requested ?? 0;
    const location = backupRepository(this.#view)?.spec.location;
    const wasCancelled = watchCancel(this.#view, name);
    const taken = await this.#take(target, signal);
    const result = isShoalError(taken) ? taken.message : taken;
    // A snapshot at the former location must not count for the new one.
    if (backupRepository(this.#view)?.spec.location !== location) return;
    const hasFailed = typeof result === 'string';
    if (hasFailed && volume !== undefined && wasInterrupted(this.#view, volume)) return;
    const attempt: Attempt = { served, result, endedAtMs: this.#writer.nowMs };
    const isCancelled = hasFailed && wasCancelled(this.#view);
    const change = (state: BackupState): BackupState | undefined => {
      // The write is repeated if its outcome is unknown.
      if ([state.failedAtMs, state.success?.atMs].includes(attempt.endedAtMs))
        if (state.served >= served) return undefined;
      if (isCancelled) return afterCancel(state, attempt, this.#parts.calendar);
      const ended = afterAttempt(state, attempt, this.#parts.calendar);
      const reported = isShoalError(taken) ? taken : (taken.dumpError ?? { message: ended.error });
      const next = { ...ended, ...storedError(reported) };
      const row = volumeRow(this.#view, name);
      if (hasFailed || row === undefined) return next;
      return { ...next, keep: formatRetention(retentionInForce(this.#view, row)) };
    };
    const action = hasFailed || result.dumpError ? 'backup failed' : 'backup stored';
    await this.#update({ name, action: isCancelled ? 'backup schedule' : action }, change, signal);
  }

  async #take({ name, volume, batch }: Target, signal: AbortSignal): Promise<Taken | ShoalError> {
    const { clock, log } = this.#parts;
    const error = (): Error => new ShoalError('timeout', 'the backup did not end within a day');
    try {
      return await withDeadline(
        { clock, durationMs: deadlines.backupRunMs, signal, error },
        (inner) =>
          volume === undefined
            ? this.#takeCluster(inner)
            : this.#volumes.take(volume, batch, inner),
      );
    } catch (cause) {
      if (signal.aborted || !isShoalError(cause)) throw cause;
      log.at('warn', 'a backup failed', { name, error: cause });
      return cause;
    }
  }

  /** Every backup outside the schedule counts as manual, also one that follows a release or a volume's backup. */
  async #takeCluster(signal: AbortSignal): Promise<Taken> {
    const { nowMs } = this.#writer;
    const state = storedBackups(this.#view, clusterTarget)?.state;
    const isManual = state === undefined || !isScheduleDue(state, this.#parts.calendar, nowMs);
    const take = (): Promise<Taken> => backUpCluster(this.#parts, { isManual }, signal);
    const taken = await this.#checks.checked(clusterTarget, take, signal);
    return isManual ? { ...taken, coversUntilMs: nowMs } : taken;
  }

  /** Replaces a stored state, unless `change` returns undefined. */
  async #update(
    { name, action }: { readonly name: string; readonly action: string },
    change: (state: BackupState) => BackupState | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const reason = reasonWith(action, name === clusterTarget ? 'the cluster' : name);
    const compute = (view: StoreView): Write | undefined => {
      const stored = storedBackups(view, name);
      const next = stored && change(stored.state);
      return stored && next && { reason, reads: [stored.read], ops: [stored.put(next)] };
    };
    await this.#writer.write(compute, signal);
  }
}
