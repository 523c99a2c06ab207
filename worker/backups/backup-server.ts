import { backupStream } from '../../common/ports/backup-stream.ts';
import type { Log } from '../../common/ports/log.ts';
import type { ByteStream, StreamHandler } from '../../common/ports/streams.ts';
import { isShoalError, refused, ShoalError } from '../../common/pure/errors.ts';
import { concatBytes } from '../../common/pure/text/bytes.ts';
import {
  BackupPass,
  decodeBackupJob,
  decodeOfflineService,
  decodePostgresUpgrade,
  encodeBackupResult,
  newBackupResult,
  type BackupJob,
  type BackupResult,
  type BackupSnapshot,
  type RestoreVolumeJob,
  type ResticRepository,
  type StoreFileJob,
} from '../../proto/gen/backups.ts';
import { OfflineContainers, type OfflineParts } from './offline-containers.ts';
import { Housekeeper } from './housekeeper.ts';
import { isCheckJob, runCheckJob, type CheckJob } from './check-jobs.ts';
import { loadImage, storeImage, type ImageJobParts } from './image-jobs.ts';
import type { Repository } from './port.ts';
import { readLog } from './rewind/replay.ts';
import { LogShippers } from './rewind/shippers.ts';
import { manualTags } from './snapshot-tags.ts';
import {
  describeSnapshot,
  factTags,
  findSnapshot,
  openOrCreate,
  storeFile,
  validOnly,
} from './snapshots.ts';
import { VolumeArchives } from './volume-archives.ts';
import { VolumeBackup, type VolumeBackupParts } from './volume-backup.ts';
import { swapRepair, VolumeRestore } from './volume-restore.ts';
import { StandbyBackup } from './standby-backup.ts';
import { Checkpoints } from './checkpoint-job.ts';
import { awaitResumed } from './leftover-pauses.ts';
import { VolumeWriters } from './volume-writers.ts';
import { piecesOf } from '../../proto/streams/join.ts';
import { UpgradeJobs } from './postgres-upgrade/upgrade-jobs.ts';
import type { CopyRepair } from '../volumes/local-copies.ts';

const engineRetryMs = 2000;
const sweepMs = 300_000;
/** The jobs that read a snapshot's data, perhaps without holding its volume. A prune would make that data look lost. */
const readers = new Set([
  'dump',
  'listFiles',
  'exportSnapshot',
  'testRestore',
  'loadImage',
  'stage',
]);

export interface BackupServerParts extends VolumeBackupParts, ImageJobParts, OfflineParts {
  readonly engine: OfflineParts['engine'];
  readonly log: Log;
}

/** Runs the jobs of `proto/backups.proto`. */
export class BackupServer implements StreamHandler {
  readonly name: string = backupStream;
  readonly roles = ['manager'] as const;
  readonly shippers: LogShippers;
  readonly repair: CopyRepair;
  readonly #parts: BackupServerParts;
  readonly #housekeeper: Housekeeper;
  readonly #writers: VolumeWriters;
  readonly #backup: VolumeBackup;
  readonly #checkpoints: Checkpoints;
  readonly #standby: StandbyBackup;
  readonly #offline: OfflineContainers;
  readonly #restore: VolumeRestore;
  readonly #upgrades: UpgradeJobs;
  readonly #archives: VolumeArchives;

  constructor(parts: BackupServerParts) {
    this.#parts = parts;
    this.#housekeeper = new Housekeeper(parts);
    this.shippers = new LogShippers({ ...parts, isRead: (one) => this.#housekeeper.isRead(one) });
    this.#writers = new VolumeWriters(parts);
    this.#backup = new VolumeBackup(parts, this.#writers);
    this.#checkpoints = new Checkpoints({ ...parts, writers: this.#writers });
    this.#standby = new StandbyBackup(parts);
    this.#offline = new OfflineContainers(parts);
    this.#restore = new VolumeRestore({ ...parts, offline: this.#offline });
    this.#upgrades = new UpgradeJobs({ ...parts, offline: this.#offline }, this.#restore);
    this.repair = swapRepair(parts.files, this.#offline);
    this.#archives = new VolumeArchives({ ...parts, writers: this.#writers });
  }

  /** Ends the pauses of an earlier daemon, and cleans up after its restores. */
  async cleanUp(signal: AbortSignal): Promise<void> {
    await Promise.all([awaitResumed(this.#parts, signal), this.#removeSnapshots(signal)]);
    await this.#withEngine(() => this.#parts.shadows.removeLeftovers(), signal);
    await this.#removeLeftovers(signal);
  }

  /** Removes the staged files of restores and imports whose end the node has missed, until `signal` aborts. */
  async sweep(signal: AbortSignal): Promise<void> {
    for (;;) {
      await this.#parts.clock.sleep(sweepMs, signal);
      await this.#removeSnapshots(signal);
      await this.#removeLeftovers(signal);
    }
  }

  async #removeSnapshots(signal: AbortSignal): Promise<void> {
    await this.#withEngine(async () => this.#parts.copySnapshots?.removeLeftovers(), signal);
  }

  async #removeLeftovers(signal: AbortSignal): Promise<void> {
    await this.#withEngine(() => this.#offline.removeLeftovers(signal), signal);
    await this.#withEngine(() => this.#restore.removeLeftovers(signal), signal);
    await this.#withEngine(() => this.#archives.removeLeftovers(signal), signal);
    await this.#parts.clearScratch();
  }

  async serve(stream: ByteStream, request: Uint8Array): Promise<void> {
    const { repository: access, job } = decodeBackupJob(request);
    if (access === undefined || job === undefined)
      throw new ShoalError('notImplemented', 'the node does not know this kind of backup job');
    const shipper = this.shippers.writingTo(access.location);
    const isReader = readers.has(job.kind) || shipper !== undefined;
    using _reader = isReader ? this.#housekeeper.reading(access.location) : undefined;
    const log = logReadBy(job);
    using _logReader = log && this.#housekeeper.reading(log.location);
    let result;
    try {
      result = await (isCheckJob(job)
        ? runCheckJob(
            { ...this.#parts, offline: this.#offline, shipper },
            access,
            job,
            stream.signal,
          )
        : this.#run(access, job, stream));
    } catch (error) {
      this.shippers.noteFailure(error);
      throw error;
    }
    if (result === undefined) return;
    const hasStored = ['backUp', 'storeFile'].includes(job.kind) && result.snapshots.length > 0;
    const storageHost = hasStored
      ? await this.#parts.storageHostOf(access.location)
      : result.storageHost;
    await stream.write(encodeBackupResult({ ...result, storageHost }));
  }

  /** Repeats `work` until the engine responds. */
  async #withEngine(work: () => Promise<void>, signal: AbortSignal): Promise<void> {
    const { clock, log } = this.#parts;
    for (; ; await clock.sleep(engineRetryMs, signal)) {
      try {
        return await work();
      } catch (error) {
        if (signal.aborted || !isShoalError(error)) throw error;
        if (error.code === 'engineUnavailable') continue;
        log.at('warn', 'cannot clean up after an interrupted backup or restore', { error });
        return;
      }
    }
  }

  async #run(
    access: ResticRepository,
    job: Exclude<BackupJob['job'], CheckJob | undefined>,
    stream: ByteStream,
  ): Promise<BackupResult | void> {
    const { signal } = stream;
    const repository = this.#parts.repository(access);
    switch (job.kind) {
      case 'check':
        if (!job.value.create) return { ...(await list(repository, signal)), snapshots: [] };
        await openOrCreate(repository, signal);
        return newBackupResult({ repositoryExists: true });
      case 'list':
        return await list(repository, signal);
      case 'backUp':
        return await (job.value.pass === BackupPass.passStandby
          ? this.#standby.run(access, job.value, signal)
          : this.#backup.run(access, job.value, stream));
      case 'housekeeping':
        return await this.#housekeeper.run(repository, access.location, job.value, signal);
      case 'stage':
        return await this.#stage(repository, await withService(job.value, stream), signal);
      case 'checkSwap':
      case 'swap':
      case 'discard':
        await this.#restore[job.kind](job.value, signal);
        return newBackupResult();
      case 'checkUpgrade':
      case 'stageUpgrade': {
        const request = decodePostgresUpgrade(await wholeOf(stream));
        const step = job.kind === 'checkUpgrade' ? 'check' : 'stage';
        return newBackupResult({ upgrade: await this.#upgrades[step](job.value, request, signal) });
      }
      case 'importVolume':
        return newBackupResult({ onlyDirectory: await this.#archives.stage(job.value, stream) });
      case 'exportVolume':
        return await this.#archives.export(job.value, stream);
      case 'exportSnapshot':
        return await this.#archives.exportSnapshot(repository, job.value, stream);
      case 'listFiles':
        return newBackupResult({
          entries: await this.#archives.list(repository, job.value, signal),
        });
      case 'dump':
        return await dump(repository, job.value.snapshot, stream);
      case 'storeFile':
        return resultOf(await storeSent(repository, job.value, stream));
      case 'storeImage':
        return resultOf(await storeImage(this.#parts, repository, job.value, signal));
      case 'checkpoint':
      case 'prepareCheckpoint':
        return await this.#checkpoints.take(job.value, stream);
      case 'estimateCheckpoint':
        return await this.#checkpoints.estimate(job.value, signal);
      case 'removeCheckpoint':
        await this.#parts.shadows.removeKept(job.value);
        this.#parts.copies.refresh();
        return undefined;
      case 'shipLog':
        return newBackupResult({ shipping: await this.shippers.serve(access, job.value, signal) });
      case 'readLog':
        return await readLog(this.#parts, repository, job.value, signal);
      case 'loadDump':
        throw refused('the node loads no dump into a task: upgrade all managers');
      case 'loadImage':
        return await loadImage(this.#parts, repository, job.value, signal);
    }
  }

  async #stage(
    repository: Repository,
    job: RestoreVolumeJob,
    signal: AbortSignal,
  ): Promise<BackupResult> {
    if (job.replacedId === '' && job.checkpointId === '')
      return await this.#restore.stage(repository, job, signal);
    await this.#restore.stageLocal(job, signal);
    return newBackupResult();
  }
}

function logReadBy(job: NonNullable<BackupJob['job']>): ResticRepository | undefined {
  if (job.kind === 'readLog') return job.value.log;
  return job.kind === 'stage' || job.kind === 'testRestore' ? job.value.replay?.log : undefined;
}

async function withService(job: RestoreVolumeJob, stream: ByteStream): Promise<RestoreVolumeJob> {
  if (job.load === undefined) return job;
  const service = decodeOfflineService(await wholeOf(stream));
  return { ...job, load: { ...job.load, service } };
}

async function wholeOf(stream: ByteStream): Promise<Uint8Array> {
  return concatBytes(await Array.fromAsync(piecesOf(stream)));
}

async function storeSent(
  repository: Repository,
  job: StoreFileJob,
  stream: ByteStream,
): Promise<BackupSnapshot> {
  const { signal } = stream;
  await openOrCreate(repository, signal);
  const source = { fileName: job.fileName, content: () => piecesOf(stream) };
  const tags = [
    ...factTags('series', job.series),
    ...factTags('needs', job.needs),
    ...manualTags(job),
  ];
  return await storeFile(repository, source, tags, signal);
}

function resultOf(snapshot: BackupSnapshot): BackupResult {
  return newBackupResult({ snapshots: [snapshot] });
}

async function list(repository: Repository, signal: AbortSignal): Promise<BackupResult> {
  const all = await repository.snapshots(signal);
  const snapshots = validOnly(all).map(describeSnapshot);
  return newBackupResult({ snapshots, repositoryExists: all !== undefined });
}

async function dump(repository: Repository, wanted: string, stream: ByteStream): Promise<void> {
  const { id, fileName } = describeSnapshot(await findSnapshot(repository, wanted, stream.signal));
  if (fileName === '')
    throw refused(
      `snapshot ${id.slice(0, 8)} holds a volume's files, not the output of a command: restore it instead`,
    );
  for await (const bytes of repository.dump(id, fileName, stream.signal)) await stream.write(bytes);
}
