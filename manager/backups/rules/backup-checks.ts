// When backups are checked, and what the stored results mean.
import { backoffMs } from '../../../common/pure/backoff.ts';
import type { Inspection } from '../../../proto/gen/backups.ts';
import {
  newBackupChecks,
  newCheckedRepository,
  newCheckFailure,
  type BackupChecks,
  type BackupState,
  type CheckedRepository,
  type CheckFailure,
  type VolumeOperation,
} from '../../../proto/gen/objects.ts';
import { storedText } from './backups.ts';

const hourMs = 3_600_000;
const dayMs = 86_400_000;
/** One part of the data is read each day, so all is read within the shortest month. */
export const dataParts = 28;
/** A database's log is kept only for days, so it is read within a week. This divides `dataParts`. */
export const logParts = 7;
/** The longest list of snapshots or files that is stored for one repository. */
export const damageListMax = 2000;
const retryBackoff = { firstMs: 300_000, maxMs: 6 * hourMs };

/** A volume has the first repository, and for a database's log the second. The cluster has the other three. */
export type RepositoryKind = 'volume' | 'log' | 'cluster' | 'images' | 'trees';

export function isDamaged({ damage, affectsLatest, loss }: CheckedRepository): boolean {
  return damage !== undefined || affectsLatest || loss !== '';
}

export function checkedRepository(
  checks: BackupChecks | undefined,
  kind: RepositoryKind,
): CheckedRepository | undefined {
  return checks?.repositories.find((each) => each.kind === kind);
}

/** True when a check has found that the latest backup cannot be restored. */
export function isLatestDamaged(checks: BackupChecks | undefined): boolean {
  return checks?.repositories.some(({ affectsLatest }) => affectsLatest) === true;
}

/** The short ids of the snapshots that lack data. */
export function damagedSnapshots(checks: BackupChecks | undefined): readonly string[] {
  return checks?.repositories.flatMap(({ damage }) => damage?.snapshots ?? []) ?? [];
}

export function isSnapshotDamaged(state: BackupState | undefined, id: string): boolean {
  return damagedSnapshots(state?.checks).some((short) => id.startsWith(short));
}

/** True when the newest snapshot may lack data, so that the next backup must read every file. A failed backup may have left it. */
export function distrustsParent(state: BackupState | undefined): boolean {
  if (state === undefined) return false;
  const { checks, failures } = state;
  return isLatestDamaged(checks) || (failures > 0 && damagedSnapshots(checks).length > 0);
}

/** True when a new snapshot may lack data because of known damage. Such a backup succeeds only after a check. */
export function needsProof(checks: BackupChecks | undefined): boolean {
  const hasObstacle = checks?.repositories.some(({ damage }) => Boolean(damage?.obstacle));
  return isLatestDamaged(checks) || hasObstacle === true;
}

/** True while a user waits for a backup, which then succeeds only after a check. */
export function awaitsProof(state: BackupState | undefined): boolean {
  return state !== undefined && state.requested > Math.max(state.served, state.quickRequest);
}

/** True when a backup that ends now is checked before it counts. */
export function checksAtOnce(checks: BackupChecks | undefined, nowMs: number): boolean {
  if (checks === undefined || checks.suspect || needsProof(checks)) return true;
  return nowMs >= checks.newBackupAtMs + hourMs;
}

/** When the structure is next checked outside a backup: an hour after the last check of a new backup, and otherwise daily. */
export function nextCheckMs(
  { success, checks = newBackupChecks() }: BackupState,
  last: VolumeOperation | undefined,
): number {
  if (checks.failure !== undefined) return retryMs(checks.failure);
  // Damage may be why a restore, or a backup with stopped tasks, has failed.
  if (checks.suspect || (last?.error && last.endedAtMs > checks.atMs)) return 0;
  return checks.snapshot === success?.snapshot
    ? checks.atMs + dayMs
    : checks.newBackupAtMs + hourMs;
}

export function nextReadMs({ checks }: BackupState): number {
  if (checks === undefined || checks.atMs === 0) return Infinity;
  return checks.readFailure === undefined ? checks.readDueMs : retryMs(checks.readFailure);
}

function retryMs({ atMs, count }: CheckFailure): number {
  return atMs + backoffMs(retryBackoff, count - 1);
}

export function withFailure(
  before: CheckFailure | undefined,
  error: string,
  atMs: number,
): CheckFailure {
  return newCheckFailure({ count: (before?.count ?? 0) + 1, atMs, error: storedText(error) });
}

/** Days that were missed are made up, but no part twice. */
export function afterRead(checks: BackupChecks, nowMs: number): BackupChecks {
  const readDueMs = Math.max(checks.readDueMs, nowMs - (dataParts - 1) * dayMs) + dayMs;
  return { ...checks, partsRead: checks.partsRead + 1, readDueMs, readFailure: undefined };
}

/** One repository's inspection, with what the leader knew before it. */
export interface Inspected {
  readonly kind: RepositoryKind;
  readonly place: string;
  /** The previous result from the same place. */
  readonly before: CheckedRepository | undefined;
  readonly inspection: Inspection;
  /** The snapshot of the backup that has just been taken, and that of the stored success. Each may be empty. */
  readonly taken: string;
  readonly stored: string;
  /** The dump that was taken together with `taken`, or empty. */
  readonly extraDump: string;
}

export function judgeInspection(inspected: Inspected): CheckedRepository {
  const { kind, place, before, inspection } = inspected;
  const { repositoryId, damage } = inspection;
  return newCheckedRepository({
    kind,
    place,
    repositoryId,
    damage: damage && {
      ...damage,
      snapshots: damage.snapshots.slice(-damageListMax).map((id) => id.slice(0, 8)),
      corruptFiles: damage.corruptFiles.slice(0, damageListMax),
      obstacle: storedText(damage.obstacle),
    },
    affectsLatest: holdsContents(kind) ? lacksContents(inspected) : lacksLatest(inspected),
    loss: isBack(inspected) ? '' : before?.loss || lossOf(inspected),
  });
}

/** True for a repository with one snapshot for each image or tree, instead of one for each backup. */
export function holdsContents(kind: RepositoryKind): boolean {
  return kind === 'images' || kind === 'trees';
}

function lacksLatest({ inspection, taken, extraDump, stored }: Inspected): boolean {
  const { missing, incomplete, later, damage } = inspection;
  if (taken === '' && missing.includes(stored) && later !== '')
    return damage?.snapshots.some((id) => later.startsWith(id)) === true;
  return [...missing, ...incomplete].some((id) => [taken || stored, extraDump].includes(id));
}

/** Any image or tree may be in use, until a backup has stored those in use again. */
function lacksContents({ before, inspection, taken }: Inspected): boolean {
  const { repositoryId, damage } = inspection;
  const isUnhealed = taken === '' && before?.affectsLatest === true;
  if (repositoryId === '') return isUnhealed || (taken === '' && Boolean(before?.repositoryId));
  if (damage === undefined) return false;
  const known = isUnhealed || damage.obstacle !== '' ? [] : (before?.damage?.snapshots ?? []);
  return damage.snapshots.slice(-damageListMax).some((id) => !known.includes(id));
}

/** True when what the previous check missed is there again, such as after a disk was mounted. */
function isBack({ kind, before, inspection, taken, stored }: Inspected): boolean {
  const wasGone = before?.affectsLatest === true && before.damage === undefined;
  if (!wasGone || inspection.repositoryId === '') return false;
  return holdsContents(kind) ? taken === '' : stored !== '' && !inspection.missing.includes(stored);
}

function lossOf({ kind, before, inspection, stored }: Inspected): string {
  const { repositoryId, missing, later, corruptSnapshots } = inspection;
  if (corruptSnapshots > 0)
    return `the storage has corrupted the files of ${corruptSnapshots} of the snapshots, which are no longer listed`;
  if (kind === 'log' && missing.includes(stored) && later === '')
    return 'a part of the log has disappeared from the location';
  if (before === undefined || before.repositoryId === '') return '';
  if (repositoryId !== before.repositoryId)
    return 'the repository has disappeared from the location, with the snapshots that it held';
  // The retention removes a snapshot only after a later one.
  if (!missing.includes(stored) || later !== '') return '';
  return `snapshot ${stored.slice(0, 8)} has disappeared from the location`;
}

/** The record after a check of the backup with this `snapshot`. */
export function afterCheck(
  checks: BackupChecks,
  result: Pick<BackupChecks, 'repositories' | 'snapshot' | 'atMs'>,
): BackupChecks {
  const { repositories, snapshot, atMs } = result;
  const next = { ...checks, ...result, suspect: false, failure: undefined };
  return {
    ...next,
    verifiedAtMs: snapshot === '' || isLatestDamaged(next) ? checks.verifiedAtMs : atMs,
    newBackupAtMs: snapshot === checks.snapshot ? checks.newBackupAtMs : atMs,
    damagedSinceMs: repositories.some(isDamaged) ? checks.damagedSinceMs || atMs : 0,
    readDueMs: checks.readDueMs || atMs + hourMs,
  };
}
