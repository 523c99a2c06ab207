import { backoffMs } from '../../../common/pure/backoff.ts';
import type { Calendar } from '../../../common/pure/time/calendar.ts';
import type { ShoalError } from '../../../common/pure/errors.ts';
import { BackupLabel } from '../../../common/pure/labels/labels.ts';
import { limits } from '../../../common/pure/limits.ts';
import type { Op, Read } from '../../../proto/gen/changeset.ts';
import {
  newBackupState,
  Table,
  type BackupPause,
  type BackupState,
  type SkippedHousekeeping,
  type StateMark,
  type StorageNode,
} from '../../../proto/gen/objects.ts';
import { homeOf, putOp, readOf } from '../../store/ops.ts';
import {
  backupRepositoryId,
  type BackupRepositoryRow,
} from '../../store/tables/backup-repositories.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { backupLabel, backupSettingsOf, type BackupSettings } from './backup-labels.ts';
import { isBound } from '../../volumes/rules/mounts.ts';
import { parseRetention, widerRetention, type Retention } from './retention.ts';
import { servicesWithMounts, slotUsesOf, type SlotUses } from '../../volumes/rules/users.ts';
import type { Draft } from '../../store/decider.ts';
import { backedUpRow, copiedBy } from './node-copies.ts';
import { copyName, isCopyName, volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';

/** Stands for the cluster's own backup where a volume's name is expected. No volume or host path has this name. */
export const clusterTarget = ':cluster';

/** The wait after a failed backup doubles with each failure, but never passes the next scheduled time. */
const retryBackoff = { firstMs: 60_000, maxMs: 3_600_000 };

/** A service whose `shoal.backup.*` labels apply to a volume, with the first slot that mounts it. */
export interface BackupSource extends BackupSettings, SlotUses {}

export function backupRepository(view: StoreView): BackupRepositoryRow | undefined {
  return view.row(Table.backupRepositories, backupRepositoryId);
}

/**
 * Lists the services with backup labels by the name of each volume at whose home they run. The first
 * of a volume decides its schedule and mode: the oldest service with a schedule, or else the oldest.
 */
export function backupSources(view: StoreView): ReadonlyMap<string, readonly BackupSource[]> {
  const sources = servicesWithMounts(view)
    .flatMap((service) => {
      const settings = backupSettingsOf(service.current.spec);
      return settings === undefined ? [] : [{ ...settings, service }];
    })
    .toSorted(
      (left, right) =>
        Number(left.schedule === '') - Number(right.schedule === '') ||
        left.service.createdAtMs - right.service.createdAtMs,
    );
  const byVolume = new Map<string, BackupSource[]>();
  for (const source of sources) {
    for (const slot of slotUsesOf(view, source.service))
      for (const { name } of slot.uses.filter(isBound)) {
        const known = byVolume.getOrInsert(name, []);
        if (known.at(-1)?.service !== source.service) known.push({ ...source, ...slot });
      }
    for (const name of copiedBy(view, source.service))
      byVolume.getOrInsert(copyName(name, ''), []).push({ ...source, slot: 0, uses: [] });
  }
  return byVolume;
}

/** The key of a row in `backupSources`. The copies of a volume share one. */
export function sourceKey(id: string): string {
  return isCopyName(id) ? copyName(volumeOfCopy(id), '') : id;
}

/** The retention that the volume's snapshots were promised; undefined before the first snapshot. */
export function promisedRetention(volume: VolumeRow | undefined): Retention | undefined {
  const state = volume?.backups;
  return state?.success === undefined ? undefined : (parseRetention(state.keep) ?? 'all');
}

/** The retention of the volumes whose services set neither a schedule nor a retention. */
export function defaultRetention(view: StoreView): Retention {
  return parseRetention(backupRepository(view)?.spec.defaultKeep ?? '') ?? 'all';
}

export function hasOwnRetention({ schedule, service }: BackupSource): boolean {
  return schedule !== '' || backupLabel(service.current.spec, BackupLabel.keep) !== '';
}

/** The retention of the next backup. It keeps what was promised and what any service asks for. */
export function retentionInForce(view: StoreView, volume: VolumeRow): Retention {
  const sources = backupSources(view).get(sourceKey(volume.id)) ?? [];
  const { defaultSchedule, defaultKeep } = backupRepository(view)?.spec ?? {};
  const byDefault = defaultRetention(view);
  const [first = 'all', ...others] = [
    promisedRetention(volume) ?? [],
    sources.map((source) => (hasOwnRetention(source) ? source.keep : byDefault)),
    sources.length === 0 && (defaultSchedule || defaultKeep) ? byDefault : [],
  ].flat();
  return others.reduce(widerRetention, first);
}

/** The stored state of a volume's backups, or with `clusterTarget` of the cluster's. */
export interface StoredBackups {
  readonly state: BackupState;
  /** Precondition: the state is unchanged. */
  readonly read: Read;
  put(value: BackupState): Op;
}

/** Undefined if the volume has no home, or the cluster no repository. */
export function storedBackups(view: StoreView, target: string): StoredBackups | undefined {
  const row = target === clusterTarget ? backupRepository(view) : backedUpRow(view, target);
  if (row === undefined) return undefined;
  const ofVolume = isCopyName(target) ? 'nodeCopyBackups' : 'volumeBackups';
  const kind = target === clusterTarget ? 'clusterBackups' : ofVolume;
  const facet = { ...homeOf[kind], key: row.id };
  return {
    state: row.backups ?? newBackupState({}),
    read: readOf(facet, row.statusVersion),
    put: (value) => putOp(facet, { kind, value }),
  };
}

/** Protects the volume's snapshots from the retention, because its data is replaced by an empty or older copy. */
export function beginSeries(
  view: StoreView,
  name: string,
  seriesMs: number,
): Pick<Draft, 'reads' | 'ops'> {
  const stored = storedBackups(view, name);
  if (stored === undefined || backupRepository(view) === undefined) return { reads: [], ops: [] };
  return { reads: [stored.read], ops: [stored.put({ ...stored.state, seriesMs, series: '' })] };
}

/** The first time of a UTC cron pattern after `afterMs`; 0 if there is none. */
export function nextDueMs(calendar: Calendar, pattern: string, afterMs: number): number {
  const next = pattern === '' ? undefined : calendar.next({ pattern, timeZone: 'UTC' }, afterMs);
  return next?.kind === 'at' ? next.atMs : 0;
}

/** True if a time of the schedule has come. False for a backup that is due only because it was brought forward. */
export function isScheduleDue(
  { schedule, dueAtMs }: BackupState,
  calendar: Calendar,
  nowMs: number,
): boolean {
  return dueAtMs > 0 && (nextDueMs(calendar, schedule, dueAtMs - 1) || Infinity) <= nowMs;
}

/** The state with another schedule. A backup that is already due stays due. */
export function withSchedule(
  state: BackupState,
  schedule: string,
  { calendar, nowMs }: { readonly calendar: Calendar; readonly nowMs: number },
): BackupState {
  const staysDue = schedule !== '' && state.dueAtMs > 0 && state.dueAtMs <= nowMs;
  const dueAtMs = staysDue ? state.dueAtMs : nextDueMs(calendar, schedule, nowMs);
  return { ...state, schedule, dueAtMs };
}

/** When the next attempt starts: 0 if a user has asked for one, and `Infinity` if none is planned. */
export function nextAttemptMs(state: BackupState, calendar: Calendar): number {
  const { requested, served, dueAtMs, schedule, failures, failedAtMs } = state;
  if (requested > served) return 0;
  if (dueAtMs === 0) return Infinity;
  if (failures === 0 || failedAtMs < dueAtMs) return dueAtMs;
  const retryAtMs = failedAtMs + backoffMs(retryBackoff, failures - 1);
  return Math.min(retryAtMs, nextDueMs(calendar, schedule, failedAtMs) || Infinity);
}

/** A snapshot that a backup has stored. */
export interface Taken {
  readonly snapshot: string;
  readonly sizeBytes: number;
  readonly hasFiles?: boolean;
  /** Why the dump is missing, or a database's latest writes. The files count, and the attempt has failed. */
  readonly dumpError?: ShoalError | undefined;
  readonly pause?: BackupPause | undefined;
  readonly unsaved?: string | undefined;
  readonly stopReason?: string;
  readonly chain?: string;
  readonly storageHost?: string;
  readonly storageNode?: StorageNode | undefined;
  /** It stands in for the early first backup, but not for a scheduled one that has become due meanwhile. */
  readonly isManual?: boolean;
  /** Scheduled times after this one stay due. By default it is the backup's end. */
  readonly coversUntilMs?: number;
  readonly skippedHousekeeping?: SkippedHousekeeping;
  readonly state?: StateMark | undefined;
  /** What went wrong afterwards. */
  readonly warning?: string;
}

/** One attempt at a backup that has ended. */
export interface Attempt {
  /** `BackupState.requested` when the attempt began. */
  readonly served: number;
  readonly endedAtMs: number;
  /** The snapshot, or why there is none. */
  readonly result: Taken | string;
}

/** The state after an attempt. A success covers every scheduled time until its end, so missed ones are made up once. */
export function afterAttempt(
  state: BackupState,
  attempt: Attempt,
  calendar: Calendar,
): BackupState {
  const { endedAtMs, result } = attempt;
  const served = Math.max(state.served, attempt.served);
  const hasFailed = typeof result === 'string';
  const error = (hasFailed ? result : (result.warning ?? '')).slice(0, limits.taskTextLength);
  const ended = { ...state, served, error: error.toWellFormed() };
  const failed = { failedAtMs: endedAtMs, failures: state.failures + 1 };
  if (hasFailed) return { ...ended, ...failed };
  const dueAtMs = result.isManual
    ? state.dueAtMs && nextDueMs(calendar, state.schedule, state.dueAtMs - 1)
    : nextDueMs(calendar, state.schedule, result.coversUntilMs ?? endedAtMs);
  const { snapshot, sizeBytes, pause, storageHost = '', storageNode, skippedHousekeeping } = result;
  // The reason of a stop that has lost writes stays until a snapshot has all, so that `mayStop` remembers it.
  const lossyStop = result.unsaved && state.success?.unsaved ? state.success.stopReason : '';
  const success = {
    snapshot,
    sizeBytes,
    pause,
    storageHost,
    storageNode,
    hasFiles: result.hasFiles === true,
    state: result.state,
    unsaved: result.unsaved,
    stopReason: result.stopReason || lossyStop,
    chain: result.chain ?? '',
    atMs: endedAtMs,
  };
  const outcome = result.dumpError ? failed : { failedAtMs: 0, failures: 0 };
  return { ...ended, dueAtMs, success, skippedHousekeeping, ...outcome };
}

export function storedText(text: string): string {
  return text.slice(0, limits.taskTextLength).toWellFormed();
}
