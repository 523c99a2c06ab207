// Reads a backup location without a cluster, and chooses the snapshots of a restore.
import type { Clock } from '../../../common/ports/clock.ts';
import { isShoalError, refuseInput, ShoalError } from '../../../common/pure/errors.ts';
import { hasIdPrefix } from '../../../common/pure/backups/snapshot-id.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { counted } from '../../../common/pure/text/phrases.ts';
import {
  newReadLogJob,
  type BackupResult,
  type BackupSnapshot,
  type ReadLogJob,
  type ResticRepository,
} from '../../../proto/gen/backups.ts';
import {
  newLogReplay,
  newRestoredVolume,
  Table,
  type LogReplay,
  type RestoredVolume,
} from '../../../proto/gen/objects.ts';
import { backupMethod } from '../rules/backup-method.ts';
import { wholeSnapshots } from '../rules/snapshot-sets.ts';
import { isRestorable } from '../rules/unrestored.ts';
import { seriesOf, type VolumeRow } from '../../store/tables/volumes.ts';
import { copyOn, homeNode } from '../../volumes/rules/copies.ts';
import { describeVolume, isHostPath } from '../../volumes/rules/policy.ts';
import { slotsBoundTo } from '../../volumes/rules/users.ts';
import { parseBackup } from '../../store/backup.ts';
import type { StoreView } from '../../store/view.ts';
import { clusterRepository, logRepository, volumeRepository } from '../repository/repositories.ts';
import { snapshotText } from '../volumes/shrunk-snapshot.ts';
import { surveyContents, type ContentLocation, type StoredContent } from './contents.ts';
import { loadBackupState, type BackupState } from './takeover.ts';

/** Repositories of volumes that are listed at the same time. */
const maxListings = 4;

export interface LocationReader extends Omit<ContentLocation, 'list'> {
  readonly clock: Clock;
  /** The snapshots that count, oldest first. Undefined if there is no repository. */
  readonly list: (repository: ResticRepository) => Promise<readonly BackupSnapshot[] | undefined>;
  /** The only file of a snapshot. */
  readonly read: (repository: ResticRepository, snapshot: BackupSnapshot) => Promise<Uint8Array>;
  readonly readLog: (volume: ResticRepository, job: ReadLogJob) => Promise<BackupResult>;
}

interface StoredState {
  readonly snapshot: BackupSnapshot;
  readonly backup: Uint8Array;
  readonly state: BackupState;
}

export interface SurveyedVolume {
  readonly row: VolumeRow;
  readonly entry: RestoredVolume;
  readonly snapshots: readonly BackupSnapshot[];
  readonly chosen: BackupSnapshot | undefined;
  /** Why its repository could not be listed, or no text. */
  readonly error: string;
  /** The end of the log that follows the chosen snapshot, or why that cannot be replayed. */
  readonly log?: { readonly replay?: LogReplay | undefined; readonly error?: string };
}

interface ChosenState extends StoredState {
  /** The newest snapshot of each other cluster at the location. */
  readonly otherClusters: readonly BackupSnapshot[];
}

export interface Survey extends ChosenState {
  readonly volumes: readonly SurveyedVolume[];
  /** The copies of per-node and device volumes. */
  readonly copies: readonly SurveyedVolume[];
  readonly contents: readonly StoredContent[];
}

/** @param ref the start of the id of a snapshot of the state, or no text. @throws ShoalError with the way out */
export async function chooseState(
  reader: LocationReader,
  ref: string,
  signal: AbortSignal,
): Promise<ChosenState> {
  const all = await listStates(reader);
  const newest = [...new Map(all.map((one) => [one.series, one])).values()];
  const candidates: StoredState[] = [];
  for (const snapshot of ref === '' ? newest : [namedState(all, ref)])
    candidates.push(await readState(reader, { snapshot, all }, signal));
  const stored = onlyCluster(candidates);
  const otherClusters = newest.filter(({ series }) => series !== stored.snapshot.series);
  return { ...stored, otherClusters };
}

/** Finds the snapshots of the volumes, file trees and images that the state needs. */
export async function surveyLocation(
  reader: LocationReader,
  stored: ChosenState,
  signal: AbortSignal,
): Promise<Survey> {
  const { view } = stored.state.store;
  const list: ContentLocation['list'] = async (repository) => (await reader.list(repository)) ?? [];
  const [volumes, copies, contents] = await Promise.all([
    surveyVolumes(reader, view, view.rows(Table.volumes)),
    surveyVolumes(reader, view, view.rows(Table.nodeCopies)),
    surveyContents(view, { ...reader, list }),
  ]);
  const withLogs = await Array.fromAsync(volumes, (one) => withLog(reader, one));
  signal.throwIfAborted();
  return { ...stored, volumes: withLogs, copies, contents };
}

async function withLog(reader: LocationReader, volume: SurveyedVolume): Promise<SurveyedVolume> {
  const { row, chosen } = volume;
  if (chosen?.base === undefined) return volume;
  const job = newReadLogJob({
    log: logRepository(reader.storage, row.id),
    known: row.backups?.log,
    target: newLogReplay(),
    snapshot: chosen.id,
    command: `shoal volume recover ${shellQuote(row.id)} --to NODE --from backup`,
  });
  try {
    const { replay } = await reader.readLog(volumeRepository(reader.storage, row.id), job);
    return { ...volume, log: { replay } };
  } catch (error) {
    if (!isShoalError(error)) throw error;
    return { ...volume, log: { error: error.message } };
  }
}

async function listStates(reader: LocationReader): Promise<readonly BackupSnapshot[]> {
  const all = await reader.list(clusterRepository(reader.storage)).catch((error: unknown) => {
    if (!isShoalError(error, 'permissionDenied')) throw error;
    refuseInput(
      'the password does not open the backups: give the master password of "shoal volume repository set"',
    );
  });
  if (all === undefined)
    refuseInput(
      'the location has no backups of Shoal: give it as it was given to "shoal volume repository set"',
    );
  if (all.length > 0) return all;
  return refuseInput(
    'the location has no backup of the cluster\'s state, which needs a schedule of its own. Backups of volumes can still be used: run "shoal init" and "shoal volume repository set LOCATION --password-file FILE", then "shoal volume recover NAME --to NODE --from backup" for each folder volume-NAME at the location, and deploy your projects',
  );
}

function namedState(all: readonly BackupSnapshot[], ref: string): BackupSnapshot {
  const [found, other] = all.filter((each) => hasIdPrefix(each, ref));
  if (other !== undefined) refuseInput(`several snapshots start with ${ref}: give more digits`);
  const newest = all.slice(-10).toReversed().map(snapshotText).join(', ');
  return (
    found ?? refuseInput(`the cluster's state has no snapshot ${ref}; the newest are ${newest}`)
  );
}

async function readState(
  { storage, read, clock }: LocationReader,
  { snapshot, all }: { readonly snapshot: BackupSnapshot; readonly all: readonly BackupSnapshot[] },
  signal: AbortSignal,
): Promise<StoredState> {
  try {
    const backup = await read(clusterRepository(storage), snapshot);
    const state = await loadBackupState(parseBackup(backup).snapshot, clock, signal);
    return { snapshot, backup, state };
  } catch (error) {
    if (signal.aborted || !isShoalError(error) || error.code === 'unavailable') throw error;
    const earlier = all.slice(0, all.indexOf(snapshot));
    const before = earlier.findLast(({ series }) => series === snapshot.series) ?? earlier.at(-1);
    const offer = before
      ? `The one before is ${snapshotText(before)}: restore it with --snapshot ${before.id.slice(0, 8)}`
      : 'There is no earlier one';
    return refuseInput(
      `snapshot ${snapshotText(snapshot)} of the cluster's state cannot be read: ${error.message}. ${offer}`,
    );
  }
}

/** The newest state may be that of an empty cluster, which someone created after the loss. */
function onlyCluster(candidates: readonly StoredState[]): StoredState {
  const servicesOf = ({ state }: StoredState): number => state.store.view.services().length;
  const [only, other] = candidates.filter((one) => candidates.length === 1 || servicesOf(one) > 0);
  if (only !== undefined && other === undefined) return only;
  const choices = candidates.map(
    (one) => `--snapshot ${snapshotText(one.snapshot)} with ${counted(servicesOf(one), 'service')}`,
  );
  return refuseInput(
    `the location has the backups of several clusters: choose ${choices.join(', or ')}`,
  );
}

async function surveyVolumes(
  reader: LocationReader,
  view: StoreView,
  rows: readonly VolumeRow[],
): Promise<readonly SurveyedVolume[]> {
  const waiting = rows.entries();
  const volumes: SurveyedVolume[] = [];
  const work = async (): Promise<void> => {
    for (const [index, row] of waiting) {
      const entry = newRestoredVolume({ name: row.id, hasOthers: true });
      const unchosen = { row, entry, snapshots: [], chosen: undefined, error: '' };
      try {
        const snapshots = (await reader.list(volumeRepository(reader.storage, row.id))) ?? [];
        volumes[index] = { ...unchosen, snapshots };
      } catch (error) {
        if (!isShoalError(error)) throw error;
        if (error.code === 'unavailable')
          throw new ShoalError(error.code, `${describeVolume(row.id)}: ${error.message}`);
        volumes[index] = { ...unchosen, error: error.message };
      }
    }
  };
  await Promise.all(Array.from({ length: maxListings }, work));
  const listings = new Map(
    volumes.map((one) => [one.row.id, one.error ? undefined : one.snapshots]),
  );
  const chosen = volumes.map((one) =>
    one.error ? one : chooseSnapshot(view, one, (other) => listings.get(other)),
  );
  return chosen.map((one) =>
    one.entry.isDump && returnsAsFiles(view, one.row, chosen)
      ? { ...one, entry: { ...one.entry, snapshot: '', isDump: false, hasOthers: true } }
      : one,
  );
}

/** True if the database of the volume's dump may come back in another volume's files. No dump may go on top of those. */
function returnsAsFiles(
  view: StoreView,
  row: VolumeRow,
  volumes: readonly SurveyedVolume[],
): boolean {
  const { source } = backupMethod(view, row.id);
  const written = (source ? [source] : slotsBoundTo(view, row.id))
    .flatMap(({ uses }) => uses)
    .flatMap(({ name, isReadOnly }) => (isReadOnly ? [] : name));
  return volumes.some(
    ({ entry }) =>
      isRestorable(entry) &&
      !entry.isDump &&
      written.includes(entry.name) &&
      backupMethod(view, entry.name).source?.service === source?.service &&
      !isBesideDatabase(view, entry.name),
  );
}

/** True if the dump of the volume's service is known to stand for another volume. */
function isBesideDatabase(view: StoreView, name: string): boolean {
  const { mode, hasExtraDump, source } = backupMethod(view, name);
  return source?.mode === 'command' && mode !== 'command' && !hasExtraDump;
}

/** Takes the newest snapshot of the data that the state knows. Another series may be that of an empty volume. */
function chooseSnapshot(
  view: StoreView,
  { row, snapshots }: SurveyedVolume,
  snapshotsOf: Parameters<typeof wholeSnapshots>[1],
): SurveyedVolume {
  const own = wholeSnapshots(
    snapshots.filter(({ series }) => series === seriesOf(row)),
    snapshotsOf,
  );
  // Release 0.4.0 stored the dump for every volume of a service. Older files are better than none.
  const files = own.findLast(({ fileName }) => fileName === '');
  const chosen = files && isBesideDatabase(view, row.id) ? files : own.at(-1);
  const copy = copyOn(homeNode(view, row), row.id);
  const hadNoData =
    copy !== undefined &&
    (copy.empty || copy.isOnlyShipped) &&
    !row.home.hadData &&
    !isHostPath(row.id);
  const entry = newRestoredVolume({
    name: row.id,
    snapshot: chosen?.id ?? '',
    isDump: chosen !== undefined && chosen.fileName !== '',
    timeMs: chosen?.timeMs ?? 0,
    wasEmpty: hadNoData && snapshots.length === 0,
    hasOthers: chosen === undefined && snapshots.length > 0,
  });
  return { row, entry, snapshots, chosen, error: '' };
}
