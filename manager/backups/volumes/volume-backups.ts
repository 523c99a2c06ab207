import { isShoalError, refused, ShoalError } from '../../../common/pure/errors.ts';
import { orUndefined } from '../../../common/run/failures.ts';
import type { BackupResult, BackupSnapshot } from '../../../proto/gen/backups.ts';
import { newBackupPause, type BackupPause } from '../../../proto/gen/objects.ts';
import { extraDumpSeries, recordsFiles } from '../rules/backup-method.ts';
import { retentionInForce, storedText, type Taken } from '../rules/backups.ts';
import { awaitsLoad } from '../rules/dumps.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { knowsLogs, rewindTargets } from '../rules/rewind.ts';
import { widerRetention } from '../rules/retention.ts';
import { unsavedError } from '../rules/unsaved-data.ts';
import { activeOperation } from '../../volumes/rules/changes.ts';
import { reportedStorage } from '../rules/own-storage.ts';
import { type VolumeRow, seriesOf } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import type { OperationRunner } from '../../volumes/operation.ts';
import {
  runHousekeeping,
  type Housekeeping,
  type HousekeepingOutcome,
} from '../repository/housekeeping.ts';
import type { CheckScheduler, NewSnapshots } from '../repository/check-scheduler.ts';
import { listWhole, NodeJobs } from '../repository/node-jobs.ts';
import { isManual } from './backup-passes.ts';
import { backUpGroup, type Stored } from './group-backup.ts';
import type { Seat } from './set-meeting.ts';
import { StoppedBackups, type StoppedBackupsParts } from './stopped-backups.ts';
import { backedUpRow } from '../rules/node-copies.ts';

export interface VolumeBackupsParts extends StoppedBackupsParts {
  readonly checks: Pick<CheckScheduler, 'checked'>;
}

type ByVolume<Value> = ReadonlyMap<string, Value>;

/** Backs up groups of volumes, checks the snapshots and applies the retention, during one leader term. */
export class VolumeBackups {
  /** The runner of `operationBackup`. */
  readonly runner: OperationRunner = (run, signal) => this.#stopped.runOperation(run, signal);
  readonly #parts: VolumeBackupsParts;
  readonly #stopped: StoppedBackups;

  constructor(parts: VolumeBackupsParts) {
    this.#parts = parts;
    this.#stopped = new StoppedBackups(parts);
  }

  /** A snapshot is of no use without the others of its group, so the backup succeeds or fails as a whole. */
  async take(
    group: readonly VolumeRow[],
    seat: Seat,
    signal: AbortSignal,
  ): Promise<ByVolume<Taken>> {
    if (group.some((volume) => awaitsLoad(this.#view, volume)))
      throw refused('its dump is not loaded yet, so the backup would lack the data');
    const { nowMs } = this.#parts.writer;
    const stored = await this.#backUpChecked(group, seat, signal).catch(async (error: unknown) => {
      for (const volume of group)
        if (!signal.aborted && leavesGarbage(volume, error))
          await this.#tidy(volume.id, {}, signal);
      throw error;
    });
    const all = group.map((volume) => {
      const result = stored.get(volume.id);
      const taken = { ...takenOf(this.#view, volume, result), isManual: isManual(volume, nowMs) };
      return { volume, taken, hasExtraDump: result?.extraDump !== undefined };
    });
    const retention = group
      .map(({ id }) => backedUpRow(this.#view, id))
      .map((row) => (row ? retentionInForce(this.#view, row) : 'all'))
      .reduce(widerRetention);
    const keep = retention === 'all' ? undefined : retention;
    // The last good dump may be in the series of the files, from when it replaced them.
    let expiry: Partial<Housekeeping> = all.some(({ taken }) => taken.dumpError) ? {} : { keep };
    const [first, second] = group;
    if (expiry.keep && first && second) {
      const incompleteIds = await orUndefined(this.#incompleteIds(first, signal), signal);
      expiry = incompleteIds ? { keep, incompleteIds } : {};
    }
    const results = new Map<string, Taken>();
    for (const { volume, taken, hasExtraDump } of all) {
      if (hasExtraDump)
        await this.#tidy(volume.id, { keep, series: extraDumpSeries(volume) }, signal);
      const { keptSets, ...outcome } = await this.#tidy(volume.id, expiry, signal);
      // The other volumes keep the sets that this one has kept.
      expiry = keptSets && expiry.keep ? { keep, keptSets } : {};
      results.set(volume.id, { ...taken, ...outcome });
    }
    return results;
  }

  get #view(): StoreView {
    return this.#parts.proposer.view;
  }

  /** The checks come before the retention, so that a snapshot which lacks data pushes no other out. Each may repeat the whole backup. */
  #backUpChecked(
    group: readonly VolumeRow[],
    seat: Seat,
    signal: AbortSignal,
  ): Promise<ByVolume<Stored>> {
    const { checks, newId } = this.#parts;
    const setIds = [seat.setId];
    const checked = async ([volume, ...rest]: readonly VolumeRow[]): Promise<ByVolume<Stored>> => {
      if (volume === undefined) {
        const volumes = group.map((one) => backedUpRow(this.#view, one.id) ?? one);
        const backup = { volumes, seat, setId: setIds.pop() ?? newId() };
        return await backUpGroup({ ...this.#parts, stopped: this.#stopped }, backup, signal);
      }
      const take = async (): Promise<NewSnapshots & { all: ByVolume<Stored> }> => {
        const all = await checked(rest);
        const { snapshots = [], extraDump } = all.get(volume.id) ?? {};
        return { all, extraDump, snapshot: snapshots[0]?.id ?? '' };
      };
      return (await checks.checked(volume.id, take, signal)).all;
    };
    return checked(group);
  }

  async #incompleteIds({ id, home }: VolumeRow, signal: AbortSignal): Promise<readonly string[]> {
    const list = (name: string): Promise<readonly BackupSnapshot[]> =>
      NodeJobs.ofVolume(this.#parts, home, name).run((client) => client.snapshots(signal), signal);
    const all = await list(id);
    const whole = new Set(await listWhole(all, all.at(-1), list));
    return all.flatMap((one) => (whole.has(one) ? [] : one.id.slice(0, 8)));
  }

  async #tidy(
    target: string,
    expiry: Partial<Housekeeping>,
    signal: AbortSignal,
  ): Promise<HousekeepingOutcome> {
    const volume = backedUpRow(this.#view, target);
    // A restore may need a snapshot that the retention would remove.
    if (volume === undefined || activeOperation(volume) !== undefined) return {};
    const jobs = NodeJobs.ofVolume(this.#parts, volume.home, target);
    const { windowMs = 0 } =
      rewindTargets(this.#view).find((one) => one.volume.id === target) ?? {};
    // An older node would remove the bases of the log.
    if (windowMs > 0 && !knowsLogs(homeNode(this.#view, volume))) return {};
    const job = { target, keep: undefined, series: seriesOf(volume), windowMs, ...expiry };
    return await runHousekeeping(this.#parts, jobs, job, signal);
  }
}

function takenOf(view: StoreView, { home }: VolumeRow, result: Stored | undefined): Taken {
  const snapshot = result?.snapshots[0];
  if (!result || !snapshot) throw new ShoalError('internal', 'the node stored no snapshot');
  return {
    snapshot: snapshot.id,
    sizeBytes: snapshot.sizeBytes,
    ...reportedStorage(view, result, home.nodeId),
    hasFiles: recordsFiles(snapshot),
    chain: snapshot.base?.chain ?? '',
    dumpError: result.dumpError ?? unsavedError(result.unsaved),
    pause: pauseOf(result),
    unsaved: result.unsaved && storedText(result.unsaved),
    stopReason: storedText(result.stopReason),
  };
}

/** True if the data of a failed backup should be pruned. After an outage, and at first after any failure, the next attempt builds on it. */
function leavesGarbage({ backups }: VolumeRow, error: unknown): boolean {
  if (!isShoalError(error)) return false;
  const isOutage = error.code === 'unavailable' && !isShoalError(error.cause, 'timeout');
  return error.code === 'diskFull' || (!isOutage && (backups?.failures ?? 0) >= 2);
}

/** What to store of a backup's pause. Undefined if no container was paused. */
function pauseOf(result: BackupResult): BackupPause | undefined {
  if (result.pausedMs === 0) return undefined;
  const reason = storedText(result.pauseReason);
  return newBackupPause({ durationMs: result.pausedMs, method: result.pauseMethod, reason });
}
