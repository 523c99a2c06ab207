// Which volumes the repository's default schedule covers, and when data gets its first backup.
import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { BackupLabel } from '../../../common/pure/labels/labels.ts';
import { belongsToSystem } from '../../../common/pure/volumes/system-paths.ts';
import {
  Table,
  VolumeOperationState,
  type BackupState,
  type BackupSuccess,
} from '../../../proto/gen/objects.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { VolumeRow } from '../../store/tables/volumes.ts';
import type { StoreView } from '../../store/view.ts';
import { optsOut } from './backup-labels.ts';
import { backupMethod, lacksFiles, type BackupMethod } from './backup-method.ts';
import { sourceKey, backupRepository, backupSources, nextDueMs, withSchedule } from './backups.ts';
import { homeNode } from '../../volumes/rules/copies.ts';
import { isBound } from '../../volumes/rules/mounts.ts';
import { storageService } from './own-storage.ts';
import { cleanPath, isHostPath } from '../../volumes/rules/policy.ts';
import { isDisposableVolume } from '../../volumes/rules/slots.ts';
import { servicesWithMounts, slotUsesOf } from '../../volumes/rules/users.ts';
import { expiringVolumes, rememberedVolumes } from '../../volumes/rules/previews.ts';
import { timeSlackMs } from '../../store/time/step-plan.ts';
import type { StackRow } from '../../store/tables/stacks.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { lacks } from '../../stacks/rules/stack-copy.ts';
import { backedUpRows, copiedBy, deviceOn } from './node-copies.ts';
import { copyName, isCopyName, volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';

/** The wait before a first backup, in which a new database initializes and a user can opt out. */
const firstBackupMs = 60_000;

/** Why the default schedule leaves a volume out. */
export const exclusions: Readonly<Record<Exclusion, string>> = {
  optedOut: `its service has ${BackupLabel.schedule}=none`,
  disposable: 'it is disposable',
  preview: 'it is deleted with its preview',
  copy: 'it belongs to a copy, which needs "shoal deploy --allow backups"',
  system: 'it belongs to the operating system',
  repository: 'it holds the backup repository',
  notWritten: 'no service writes to it',
  lost: 'its data is lost, and no service uses it',
  noData: 'it has no data of its own yet',
};

type Exclusion =
  | 'optedOut'
  | 'disposable'
  | 'preview'
  | 'copy'
  | 'system'
  | 'repository'
  | 'notWritten'
  | 'lost'
  | 'noData';

/** How a volume with a home is backed up. */
export interface Coverage extends BackupMethod {
  readonly volume: VolumeRow;
  /** The schedule in force, or empty. */
  readonly schedule: string;
  /** True if a service's label gives the schedule. */
  readonly isOwn: boolean;
  /** Set whether or not the repository has a default schedule. A service's own schedule overrules it, except for a copy. */
  readonly exclusion: Exclusion | undefined;
  /** The services that run at the home, writers first. */
  readonly services: readonly ServiceRow[];
  /** Identifies each slot that writes to it. */
  readonly writers: readonly string[];
}

interface User {
  readonly service: ServiceRow;
  readonly isReadOnly: boolean;
}

/** Lists every volume that has a home, and every node's copy. */
export function backupCoverage(view: StoreView): readonly Coverage[] {
  const volumes = backedUpRows(view);
  if (volumes.length === 0) return [];
  const sources = backupSources(view);
  const storage = storageService(view);
  const byDefault = backupRepository(view)?.spec.defaultSchedule ?? '';
  const uses = servicesWithMounts(view)
    .flatMap((service) => slotUsesOf(view, service))
    .flatMap((slot) => slot.uses.filter(isBound).map((use) => ({ ...slot, ...use })))
    .toSorted((left, right) => Number(left.isReadOnly) - Number(right.isReadOnly));
  // No home has this slot, so a copy is never in one group with a home.
  const ofCopy = { slot: -1, isReadOnly: false };
  const ofCopies = servicesWithMounts(view).flatMap((service) =>
    copiedBy(view, service).map((one) => ({ ...ofCopy, name: copyName(one, ''), service })),
  );
  const byVolume = Map.groupBy([...uses, ...ofCopies], ({ name }) => name);
  const expiring = expiringVolumes(view);
  const copies = view.rows(Table.stacks).filter(({ memory }) => lacks(memory.copy, 'backups'));
  return volumes.map((volume) => {
    const method = backupMethod(view, volume.id, sources);
    const users = byVolume.get(sourceKey(volume.id)) ?? [];
    const isCopy = copies.some((copy) => isOfCopy(view, copy, volume, users));
    const own = isCopy ? '' : (method.source?.schedule ?? '');
    // A backup would pause the server to which it uploads.
    const isStorage = users.some(({ service, isReadOnly }) => service === storage && !isReadOnly);
    const usual = expiring.has(volumeOfCopy(volume.id))
      ? 'preview'
      : exclusionOf(view, volume, users);
    const exclusion = isStorage ? 'repository' : isCopy ? 'copy' : usual;
    const schedule = own || (exclusion === undefined ? byDefault : '');
    const services = [...new Set(users.map(({ service }) => service))];
    const writers = users.flatMap((use) => (use.isReadOnly ? [] : `${use.service.id}.${use.slot}`));
    return { ...method, volume, schedule, isOwn: own !== '', exclusion, services, writers };
  });
}

/** True for data that only the copy uses. A host path or an external volume from before the copy keeps its schedule. */
function isOfCopy(
  view: StoreView,
  copy: StackRow,
  volume: VolumeRow,
  users: readonly User[],
): boolean {
  if (users.some(({ service }) => stackOf(service.current.spec) !== copy.id)) return false;
  if (users.length > 0 && volume.createdAtMs >= copy.createdAtMs) return true;
  return rememberedVolumes(view, copy).includes(volume.id);
}

function exclusionOf(
  view: StoreView,
  volume: VolumeRow,
  users: readonly User[],
): Exclusion | undefined {
  const { id, home, backups } = volume;
  const writers = users.filter(({ isReadOnly }) => !isReadOnly);
  const path = cleanPath(deviceOn(homeNode(view, volume), volumeOfCopy(id)) || id);
  if (isHostPath(path) && belongsToSystem(path)) return 'system';
  if (`${backupRepository(view)?.spec.location}/`.startsWith(`${path}/`)) return 'repository';
  if (users.length === 0 && isDisposableVolume(view, id)) return 'disposable';
  const isLost = home.vanishedAtMs > 0 || homeNode(view, volume) === undefined;
  if (users.length === 0 && isLost) return 'lost';
  if (isOptedOut(volume, writers.length > 0 ? writers : users)) return 'optedOut';
  if (isHostPath(id) && writers.length === 0) return 'notWritten';
  return home.hadData || backups?.success !== undefined ? undefined : 'noData';
}

/** One service cannot opt another's data out. The choice outlasts the services. */
function isOptedOut({ backups }: VolumeRow, users: readonly User[]): boolean {
  if (users.length === 0) return backups?.isOptedOut === true;
  return users.every(({ service }) => optsOut(service.current.spec));
}

/** True if one backup runs a command in a service that the other pauses or stops, or if they would halt a service's copies on two nodes. They must take turns. */
export function interfere(one: Coverage, other: Coverage): boolean {
  const halts = (files: Coverage, { mode, hasExtraDump, source }: Coverage): boolean =>
    (mode === 'command' || hasExtraDump) &&
    files.mode !== 'command' &&
    files.services.some(({ id }) => id === source?.service.id);
  const areReplicas =
    [one, other].some(({ volume }) => isCopyName(volume.id)) &&
    one.volume.home.nodeId !== other.volume.home.nodeId &&
    one.services.some(({ id }) => other.services.some((service) => service.id === id));
  return areReplicas || halts(one, other) || halts(other, one);
}

/** The latest backup that succeeded, unless it went to a former location. */
export function successAtLocation(
  view: StoreView,
  state: BackupState | undefined,
): BackupSuccess | undefined {
  const sinceMs = backupRepository(view)?.spec.locationSinceMs ?? Infinity;
  return state?.success !== undefined && state.success.atMs >= sinceMs ? state.success : undefined;
}

/**
 * The backup at the present location that the volume's last operation has restored. A removal forgets a volume's backups,
 * so reports fall back to this one. Schedules, checks and the retention ignore it, because it is of an earlier series.
 */
export function restoredBackup(
  view: StoreView,
  { operation, backups }: VolumeRow,
): BackupSuccess | undefined {
  if (operation?.state !== VolumeOperationState.operationDone) return undefined;
  const sinceMs = backupRepository(view)?.spec.locationSinceMs ?? Infinity;
  const isCurrent = operation.startedAtMs >= Math.max(sinceMs, backups?.seriesMs ?? 0);
  return isCurrent ? operation.restored : undefined;
}

/** What the stored state of a volume's or the cluster's backups should say. */
export interface WantedSchedule {
  readonly schedule: string;
  /** The location lacks the data, so the next backup does not wait for the schedule. */
  readonly isUrgent: boolean;
  readonly isOptedOut: boolean;
}

export function volumeSchedule(view: StoreView, coverage: Coverage): WantedSchedule {
  const { volume, schedule, mode, exclusion } = coverage;
  const { seriesMs = 0, success } = volume.backups ?? {};
  // The user may be about to load the newest snapshot into data that was just replaced.
  const isReplaced = seriesMs > (success?.atMs ?? 0);
  const isLacking =
    volume.home.hadData &&
    backupRepository(view) !== undefined &&
    successAtLocation(view, volume.backups) === undefined;
  const needsFiles = lacksFiles(view, volume, coverage);
  return {
    schedule,
    // Tasks stop only at the times that the user has chosen.
    isUrgent: (isLacking || needsFiles) && !isReplaced && mode !== 'stop',
    isOptedOut: exclusion === 'optedOut',
  };
}

/** A restore brings back only the volumes that the state knows, so a new volume's first backup makes the cluster's urgent. */
export function clusterSchedule(view: StoreView): WantedSchedule | undefined {
  const row = backupRepository(view);
  if (row === undefined) return undefined;
  const last = successAtLocation(view, row.backups);
  const isUrgent =
    last === undefined ||
    backedUpRows(view).some(
      ({ createdAtMs, backups }) => createdAtMs > last.atMs && backups?.success,
    );
  return { schedule: row.spec.clusterSchedule, isUrgent, isOptedOut: false };
}

/** Returns the state with the wanted schedule; undefined if it has that already. */
export function rescheduled(
  state: BackupState,
  wanted: WantedSchedule,
  time: { readonly calendar: Calendar; readonly nowMs: number },
): BackupState | undefined {
  const { schedule, isUrgent } = wanted;
  // A clock that was ahead has left a time beyond the next one of the schedule.
  const isCurrent =
    state.schedule === schedule &&
    state.dueAtMs <= (nextDueMs(time.calendar, schedule, time.nowMs + timeSlackMs) || Infinity);
  const next = isCurrent ? state : withSchedule(state, schedule, time);
  const dueAtMs = Math.min(next.dueAtMs, isUrgent ? time.nowMs + firstBackupMs : Infinity);
  if (next === state && dueAtMs === state.dueAtMs && wanted.isOptedOut === state.isOptedOut)
    return undefined;
  return { ...next, dueAtMs, isOptedOut: wanted.isOptedOut };
}
