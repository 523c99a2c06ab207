import { backupStream } from '../../../common/ports/backup-stream.ts';
import type { ByteStream, StreamOpener } from '../../../common/ports/streams.ts';
import { concatBytes } from '../../../common/pure/text/bytes.ts';
import { ShoalError, isShoalError } from '../../../common/pure/errors.ts';
import { piecesOf } from '../../../proto/streams/join.ts';
import {
  decodeBackupResult,
  encodeBackupJob,
  encodeOfflineService,
  encodePostgresUpgrade,
  newUpgradeFacts,
  type PostgresUpgrade,
  type UpgradeFacts,
  newBackUpVolumeJob,
  newHousekeepingJob,
  newLogShipping,
  newRestoreVolumeJob,
  newStoreFileJob,
  newStoreImageJob,
  type BackupJob,
  type BackupResult,
  type BackupSnapshot,
  type BackUpVolumeJob,
  type CheckpointJob,
  type HousekeepingJob,
  type ImportVolumeJob,
  type Inspection,
  type InspectRepositoryJob,
  type LoadImageJob,
  type LogShipping,
  type ReadDataJob,
  type ReadLogJob,
  type ShipLogJob,
  type ResticRepository,
  type RestoreVolumeJob,
  type StoreFileJob,
  type StoreImageJob,
  type TestRestoreJob,
  type SnapshotPathJob,
} from '../../../proto/gen/backups.ts';
import type { CheckpointCopy } from '../../../proto/gen/objects.ts';
import { isCopyName, volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';

/** Room for `limits.decodeElements` snapshots, or files with long paths. */
const resultBytesMax = 33_554_432;

/**
 * Runs the jobs of `proto/backups.proto` on one node and one repository. A job ends when its signal
 * aborts. Every method throws `ShoalError`s with a message for users that does not name the node.
 */
export class NodeBackupClient {
  readonly #streams: StreamOpener;
  readonly #nodeId: string;
  readonly #repository: ResticRepository;

  constructor(streams: StreamOpener, nodeId: string, repository: ResticRepository) {
    this.#streams = streams;
    this.#nodeId = nodeId;
    this.#repository = repository;
  }

  /** Returns whether the repository exists. @throws ShoalError `permissionDenied` for a wrong password */
  async check(options: { readonly create: boolean }, signal: AbortSignal): Promise<boolean> {
    return (await this.#run({ kind: 'check', value: options }, signal)).repositoryExists;
  }

  /** The result has the new snapshot, except after `passWarm`. */
  async backUp(job: Partial<BackUpVolumeJob>, signal: AbortSignal): Promise<BackupResult> {
    return await this.#run({ kind: 'backUp', value: newBackUpVolumeJob(job) }, signal);
  }

  /** Begins a backup that shares its pause. The caller takes the node through its points, and ends with `readResult`. */
  beginBackUp(job: Partial<BackUpVolumeJob>, signal: AbortSignal): Promise<ByteStream> {
    const value = newBackUpVolumeJob({ ...job, sharesPause: true });
    return this.#open({ kind: 'backUp', value }, signal);
  }

  /** Oldest first, and empty if there is no repository. Any node that reaches the storage can list. */
  async snapshots(signal: AbortSignal): Promise<readonly BackupSnapshot[]> {
    return (await this.#run({ kind: 'list', value: {} }, signal)).snapshots;
  }

  async housekeeping(job: Partial<HousekeepingJob>, signal: AbortSignal): Promise<BackupResult> {
    return await this.#run({ kind: 'housekeeping', value: newHousekeepingJob(job) }, signal);
  }

  /** Runs one step of a restore: `stage`, then `swap` once the tasks have stopped, or `discard` after a failure. */
  async restore(
    step: 'stage' | 'checkSwap' | 'swap' | 'discard',
    job: Partial<RestoreVolumeJob>,
    signal: AbortSignal,
  ): Promise<BackupResult> {
    const { service } = job.load ?? {};
    const value = newRestoreVolumeJob({
      ...job,
      load: job.load && { ...job.load, service: undefined },
    });
    if (service === undefined) return await this.#run({ kind: step, value }, signal);
    return await this.#upload({ kind: step, value }, [encodeOfflineService(service)], signal);
  }

  async upgrade(
    kind: 'checkUpgrade' | 'stageUpgrade',
    value: RestoreVolumeJob,
    request: PostgresUpgrade,
    signal: AbortSignal,
  ): Promise<UpgradeFacts> {
    const result = await this.#upload({ kind, value }, [encodePostgresUpgrade(request)], signal);
    return result.upgrade ?? newUpgradeFacts();
  }

  async shipLog(job: ShipLogJob, signal: AbortSignal): Promise<LogShipping> {
    return (await this.#run({ kind: 'shipLog', value: job }, signal)).shipping ?? newLogShipping();
  }

  async readLog(job: ReadLogJob, signal: AbortSignal): Promise<BackupResult> {
    return await this.#run({ kind: 'readLog', value: job }, signal);
  }

  async inspect(job: InspectRepositoryJob, signal: AbortSignal): Promise<Inspection> {
    const { inspection } = await this.#run({ kind: 'inspect', value: job }, signal);
    if (inspection === undefined) throw new ShoalError('internal', 'the check had no result');
    return inspection;
  }

  /** Returns the files that seem corrupt. */
  async readData(job: ReadDataJob, signal: AbortSignal): Promise<readonly string[]> {
    return (await this.#run({ kind: 'readData', value: job }, signal)).suspectFiles;
  }

  async testRestore(job: TestRestoreJob, signal: AbortSignal): Promise<BackupResult> {
    return await this.#run({ kind: 'testRestore', value: job }, signal);
  }

  /** Streams the only file of a snapshot, such as a command's output. */
  async *dump(snapshot: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    using stream = await this.#open({ kind: 'dump', value: { snapshot } }, signal);
    yield* piecesOf(stream);
  }

  async listFiles(job: SnapshotPathJob, signal: AbortSignal): Promise<BackupResult> {
    return await this.#run({ kind: 'listFiles', value: job }, signal);
  }

  /** Stores `content` as a snapshot of one file. If `content` throws, no snapshot counts. */
  async storeFile(
    file: Partial<StoreFileJob>,
    content: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<BackupResult> {
    return await this.#upload({ kind: 'storeFile', value: newStoreFileJob(file) }, content, signal);
  }

  /** Stages the files of a tar archive for `restore('swap')`. If `archive` throws, nothing is staged. */
  async importVolume(
    job: ImportVolumeJob,
    archive: AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<BackupResult> {
    return await this.#upload({ kind: 'importVolume', value: job }, archive, signal);
  }

  /** Resolves once the node has begun to send, so that its refusal is this call's error. */
  async export(job: BackupJob['job'], signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    const stream = await this.#open(job, signal);
    const first = await stream.read();
    return (async function* (): AsyncGenerator<Uint8Array> {
      using rest = stream;
      if (first !== undefined) yield first;
      yield* piecesOf(rest);
    })();
  }

  async #upload(
    job: BackupJob['job'],
    content: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<BackupResult> {
    using stream = await this.#open(job, signal);
    for await (const bytes of content) await stream.write(bytes);
    stream.end();
    return await readResult(stream);
  }

  async storeImage(image: Partial<StoreImageJob>, signal: AbortSignal): Promise<BackupResult> {
    return await this.#run({ kind: 'storeImage', value: newStoreImageJob(image) }, signal);
  }

  async loadImage(image: LoadImageJob, signal: AbortSignal): Promise<void> {
    await this.#run({ kind: 'loadImage', value: image }, signal);
  }

  /** Begins a checkpoint. The caller takes the node through its points, and ends with `readResult`. */
  checkpoint(job: CheckpointJob, signal: AbortSignal): Promise<ByteStream> {
    return this.#open({ kind: 'checkpoint', value: job }, signal);
  }

  /** Runs only the first pass, which the next checkpoint of these volumes continues. */
  async prepareCheckpoint(job: CheckpointJob, signal: AbortSignal): Promise<void> {
    using stream = await this.#open({ kind: 'prepareCheckpoint', value: job }, signal);
    await stream.read();
  }

  async estimateCheckpoint(job: CheckpointJob, signal: AbortSignal): Promise<BackupResult> {
    return await this.#run({ kind: 'estimateCheckpoint', value: job }, signal);
  }

  async removeCheckpoint(copy: CheckpointCopy, signal: AbortSignal): Promise<void> {
    await this.#run({ kind: 'removeCheckpoint', value: copy }, signal);
  }

  async #run(job: BackupJob['job'], signal: AbortSignal): Promise<BackupResult> {
    using stream = await this.#open(job, signal);
    return await readResult(stream);
  }

  #open(job: BackupJob['job'], signal: AbortSignal): Promise<ByteStream> {
    const request = encodeBackupJob({ repository: this.#repository, job: forNode(job) });
    const target = { nodeId: this.#nodeId, handler: backupStream, request, isPatient: true };
    return this.#streams.openStream(target, signal);
  }
}

/** A node knows its own copy by the volume's name. */
function forNode(job: BackupJob['job']): BackupJob['job'] {
  if (job === undefined || !('name' in job.value) || !isCopyName(job.value.name)) return job;
  const value = { ...job.value, name: volumeOfCopy(job.value.name), ofCopy: true };
  return { ...job, value } as BackupJob['job'];
}

/** Reads from a job that the node has accepted, so that an error is the job's outcome. */
function readJob(stream: ByteStream): Promise<Uint8Array | undefined> {
  return stream.read().catch(asOutcome);
}

/** Resolves when a job has reached its next point of a shared pause. */
export async function arrival(stream: ByteStream): Promise<void> {
  if ((await readJob(stream))?.length !== 1)
    throw new ShoalError('internal', 'the job ended early');
}

/** Like `arrival`, for a first point. Returns the result of a job that has ended before it. */
export async function arrivalOrResult(stream: ByteStream): Promise<BackupResult | undefined> {
  const bytes = await readJob(stream);
  return bytes?.length === 1 ? undefined : await readResult(stream, bytes);
}

/** Rejection handler for the stream of a job that has begun. */
export function asOutcome(cause: unknown): never {
  if (!isShoalError(cause)) throw cause;
  const fields = { ...cause.fields, isOutcome: true };
  throw new ShoalError(cause.code, cause.message, { cause, fields });
}

/** @param start what has been read of it already */
export async function readResult(stream: ByteStream, start?: Uint8Array): Promise<BackupResult> {
  const parts = start ? [start] : [];
  let length = 0;
  for (let bytes = await readJob(stream); bytes !== undefined; bytes = await readJob(stream)) {
    length += bytes.length;
    if (length > resultBytesMax)
      throw new ShoalError('limitExceeded', 'the repository has too many snapshots to list');
    parts.push(bytes);
  }
  return decodeBackupResult(concatBytes(parts));
}
