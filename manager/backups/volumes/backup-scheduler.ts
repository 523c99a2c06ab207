import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { afterCancel, watchCancel } from '../rules/cancelled-backup.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { unlessCode } from '../../../common/run/failures.ts';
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
import {
  activeOperation,
  begunOperation,
  volumesOfOperation,
} from '../../volumes/rules/changes.ts';
import { formatRetention } from '../rules/retention.ts';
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
import { VolumeBackups } from './volume-backups.ts';
import { storedError } from '../rules/command-output.ts';
import { backupSetOf, joinsUnasked, withinLimit, type Group } from '../rules/backup-sets.ts';
import { wasInterrupted } from './backup-passes.ts';
import { SetMeeting, type Seat } from './set-meeting.ts';
import { deadlines } from '../../deadlines.ts';
import { onVolumes, rulingOn } from '../../operations/ruling.ts';
import { backedUpRow } from '../rules/node-copies.ts';
import { trackCopies } from './copy-tracker.ts';
import { isCopyName } from '../../../common/pure/volumes/copy-names.ts';

/** The leader begins no set while it backs up this many volumes. Fewer than `maxVolumeOperations`, so that a move need not wait for them. */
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
  Table.nodeCopies,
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
}

type ByTarget = ReadonlyMap<string, Taken>;
type Take = (signal: AbortSignal) => Promise<ByTarget>;

/** Starts the backups that are due or that users have asked for, and stores their results, during one leader term. */
export class BackupScheduler {
  /** The runner of `operationBackup`. */
  readonly runner: OperationRunner = (run, signal) => this.#volumes.runner(run, signal);
  readonly #parts: BackupSchedulerParts;
  readonly #writer: LeaderWriter;
  readonly #volumes: VolumeBackups;
  readonly #checks: CheckScheduler;
  readonly #changed = new Wakeup();
  readonly #running = new Map<string, Coverage | undefined>();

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
      newId: parts.newSetId,
    });
  }

  /** Runs until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    if (isRehearsal(this.#view)) return;
    using _ = watchTables(this.#parts.subscribe, watched, () => this.#changed.notify());
    await runJobs(signal, {
      copies: (inner) => trackCopies(this.#parts.subscribe, this.#writer, inner),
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
      if (target.volume === undefined) {
        // The state does not queue behind the volumes, whose snapshots need it.
        const take = async (signal: AbortSignal): Promise<ByTarget> =>
          new Map([[clusterTarget, await this.#takeCluster(signal)]]);
        this.#start(group, [undefined], take);
        continue;
      }
      const due = new Set(
        waiting.flatMap((one) => (one.atMs > this.#writer.nowMs ? [] : one.target.name)),
      );
      this.#startSet(group, this.#setOf(target.volume, due), due);
    }
    return Infinity;
  }

  /** The groups that start now with a volume that is due. None if it has to wait for other backups. */
  #setOf(volume: VolumeRow, due: ReadonlySet<string>): readonly Group[] {
    const view = this.#view;
    const begun = activeOperation(volume);
    if (begun?.kind === VolumeOperationKind.operationBackup) {
      const rows = volumesOfOperation(view, begun.id);
      return [backupCoverage(view).filter((one) => rows.includes(one.volume))];
    }
    const busy = [...this.#running.keys()].filter((name) => !this.#isWaiting(name));
    if (busy.length >= maxVolumeBackups) return [];
    const isFree = (one: Coverage): boolean =>
      !this.#running.has(one.volume.id) && !this.#meetsRunning(one);
    const [own = [], ...others] = backupSetOf(view, volume.id);
    if (!own.every(isFree)) return [];
    const { failures = 0, requested = 0, served = 0 } = volume.backups ?? {};
    const isRetry = failures > 0 && requested <= served;
    const joins = (other: Group): boolean =>
      other.some((one) => due.has(one.volume.id)) || (!isRetry && joinsUnasked(view, other));
    return withinLimit([own, ...others.filter((other) => other.every(isFree) && joins(other))]);
  }

  #startSet(jobs: TaskGroup, groups: readonly Group[], due: ReadonlySet<string>): void {
    if (groups.length === 0) return;
    const meeting = new SetMeeting(this.#parts.newSetId(), this.#parts.clock);
    const isDue = (members: Group): boolean => members.some(({ volume }) => due.has(volume.id));
    const seats = new Map<Group, Seat>(groups.map((one) => [one, meeting.seat(isDue(one))]));
    for (const [members, seat] of seats)
      this.#start(jobs, members, async (signal) => {
        using _ = seat;
        const volumes = members.map(({ volume }) => volume);
        const taking = this.#volumes.take(volumes, seat, signal);
        // A group that has only joined, and gives up, has not failed.
        return (await (seat.isDue ? taking : unlessCode('cancelled', taking))) ?? new Map();
      });
  }

  /** @param members undefined stands for the cluster */
  #start(jobs: TaskGroup, members: readonly (Coverage | undefined)[], take: Take): void {
    const names = members.map((one) => one?.volume.id ?? clusterTarget);
    for (const [index, name] of names.entries()) this.#running.set(name, members[index]);
    jobs.spawn('backup', async (signal) => {
      await this.#attempt(names, take, signal);
      for (const name of names) this.#running.delete(name);
      this.#changed.notify();
    });
  }

  #isWaiting(name: string): boolean {
    return Boolean(activeOperation(backedUpRow(this.#view, name))?.waitingSinceMs);
  }

  #meetsRunning(own: Coverage): boolean {
    return this.#running
      .entries()
      .some(([name, other]) => other && interfere(own, other) && !this.#isWaiting(name));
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
    // A server that has since begun a new chain runs, and nothing of that chain can be restored without a base.
    const isBase = state?.log?.chain && state.log.sinceMs === 0 && atMs > last.endedAtMs;
    if (last.kind !== VolumeOperationKind.operationBackup)
      return isBase ? atMs : Math.max(atMs, last.endedAtMs + settleMs);
    // A backup that has given up waiting, or was cancelled then, is not retried before its next time.
    const nextMs =
      last.waitingSinceMs && nextDueMs(this.#parts.calendar, state?.schedule ?? '', last.endedAtMs);
    return Math.max(atMs, nextMs);
  }

  /** True while a volume of its group has another operation. The backup waits for releases and jobs later, as an operation of its own. */
  #hasToWait(name: string): boolean {
    if (isCopyName(name)) return false;
    const view = this.#view;
    const [group = []] = backupSetOf(view, name);
    if (!group.some(({ volume, mode }) => begunOperation(volume) || mode === 'stop')) return false;
    const names = group.map(({ volume }) => volume.id);
    return rulingOn(view, onVolumes(view, 'backup', names), this.#writer.nowMs).awaited.some(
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

  async #attempt(names: readonly string[], take: Take, signal: AbortSignal): Promise<void> {
    const volumes = names.flatMap((name) => backedUpRow(this.#view, name) ?? []);
    const served = names.map((name) => storedBackups(this.#view, name)?.state.requested ?? 0);
    const location = backupRepository(this.#view)?.spec.location;
    const cancels = names.map((name) => watchCancel(this.#view, name));
    const all = await this.#take(names, take, signal);
    // A snapshot at the former location must not count for the new one.
    if (backupRepository(this.#view)?.spec.location !== location) return;
    if (isShoalError(all) && volumes.some((one) => wasInterrupted(this.#view, one))) return;
    const isCancelled =
      isShoalError(all) && cancels.some((wasCancelled) => wasCancelled(this.#view));
    for (const [index, name] of names.entries()) {
      const taken = isShoalError(all) ? all : all.get(name);
      if (taken)
        await this.#record({ name, served: served[index] ?? 0, isCancelled }, taken, signal);
    }
  }

  async #record(
    { name, served, isCancelled }: { name: string; served: number; isCancelled: boolean },
    taken: Taken | ShoalError,
    signal: AbortSignal,
  ): Promise<void> {
    const result = isShoalError(taken) ? taken.message : taken;
    const hasFailed = typeof result === 'string';
    const attempt: Attempt = { served, result, endedAtMs: this.#writer.nowMs };
    const change = (state: BackupState): BackupState | undefined => {
      // The write is repeated if its outcome is unknown.
      if ([state.failedAtMs, state.success?.atMs].includes(attempt.endedAtMs))
        if (state.served >= served) return undefined;
      if (isCancelled) return afterCancel(state, attempt, this.#parts.calendar);
      const ended = afterAttempt(state, attempt, this.#parts.calendar);
      const reported = isShoalError(taken) ? taken : (taken.dumpError ?? { message: ended.error });
      const next = { ...ended, ...storedError(reported) };
      const row = backedUpRow(this.#view, name);
      if (hasFailed || row === undefined) return next;
      return { ...next, keep: formatRetention(retentionInForce(this.#view, row)) };
    };
    const action = hasFailed || result.dumpError ? 'backup failed' : 'backup stored';
    await this.#update({ name, action: isCancelled ? 'backup schedule' : action }, change, signal);
  }

  async #take(
    names: readonly string[],
    take: Take,
    signal: AbortSignal,
  ): Promise<ByTarget | ShoalError> {
    const { clock, log } = this.#parts;
    const error = (): Error => new ShoalError('timeout', 'the backup did not end within a day');
    try {
      return await withDeadline({ clock, durationMs: deadlines.backupRunMs, signal, error }, take);
    } catch (cause) {
      if (signal.aborted || !isShoalError(cause)) throw cause;
      log.at('warn', 'a backup failed', { name: names.join(', '), error: cause });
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
