import type { ByteStream } from '../../common/ports/streams.ts';
import { refused, ShoalError } from '../../common/pure/errors.ts';
import { taskLabels } from '../../common/pure/docker/task-labels.ts';
import {
  BackupPass,
  newBackupResult,
  type BackupResult,
  type BackUpVolumeJob,
  type ResticRepository,
} from '../../proto/gen/backups.ts';
import { awaitStop, isLiveAt, type Generation } from '../volumes/local-copies.ts';
import { isHostPath } from '../volumes/users.ts';
import { dumpFileName, refuseEmpty } from './dump-content.ts';
import { strictCommand } from './strict-command.ts';
import type { BackupPorts } from './port.ts';
import type { FillParts } from './shadow-fill.ts';
import { SharedPauses } from './shared-pauses.ts';
import { jobTags, openOrCreate, storeFile } from './snapshots.ts';
import { TreeBackup, type BackupRun } from './tree-backup.ts';
import type { VolumeWriters, VolumeWritersParts } from './volume-writers.ts';
import { PendingWrites } from './pending-writes.ts';
import type { HostVolume } from '../../proto/ports/volume-host.ts';

export interface VolumeBackupParts extends BackupPorts, VolumeWritersParts {}

/** Backs up the copies that this node is the home of. */
export class VolumeBackup {
  readonly #parts: VolumeBackupParts;
  readonly #writers: VolumeWriters;
  readonly #pending: PendingWrites;
  readonly #shared: SharedPauses;
  /** Why a backup has lost its local copy in or after a shared pause, by volume. The next one makes none. */
  readonly #lostCopies = new Map<string, string>();

  constructor(parts: VolumeBackupParts, writers: VolumeWriters) {
    this.#parts = parts;
    this.#writers = writers;
    this.#pending = new PendingWrites(parts);
    this.#shared = new SharedPauses(writers, parts.clock);
  }

  run(access: ResticRepository, job: BackUpVolumeJob, stream: ByteStream): Promise<BackupResult> {
    const { copies } = this.#parts;
    const stops = job.ofCopy && job.pass === BackupPass.passStopped;
    const options = { activity: 'backing up', preempt: stops };
    return copies.hold(job.name, options, stream.signal, async (hold) => {
      hold.report({ isBackup: true });
      if (stops) await awaitStop(this.#parts, job.name, hold);
      await using device = job.ofCopy
        ? await copies.host.openDevice?.(job.name, hold.signal)
        : undefined;
      const volume = device ?? (await settledHome(this.#parts, job, hold.signal));
      const run = { repository: this.#parts.repository(access), volume, hold };
      if (job.pass === BackupPass.passCommand) return await this.#storeOutput(run, job);
      const { unsaved, stopReason } = await this.#pending.save(job, volume, hold.signal);
      if (stopReason !== undefined) return newBackupResult({ stopReason });
      if (job.pass === BackupPass.passFlush)
        return { ...(await this.#flush(access, run)), unsaved };
      const paths = isHostPath(job.name) || device ? copies.host.paths : undefined;
      await using pinned = paths && (await paths.pin(volume.directory, hold.signal));
      const tree = { ...run, volume: { ...volume, directory: pinned?.path ?? volume.directory } };
      const backup = job.sharesPause
        ? this.#sharing(tree, job.set, stream)
        : new TreeBackup({ ...this.#parts, writers: this.#writers }, tree);
      return { ...(await backup.store(job)), unsaved };
    });
  }

  /** Such a backup cannot pause again by itself, because its files would be from another moment. */
  #sharing(run: BackupRun, set: string, stream: ByteStream): TreeBackup {
    const { volume, hold } = run;
    let hasMet = false;
    const writers: FillParts['writers'] = {
      running: (...args) => this.#writers.running(...args),
      undisturbed: (...args) => this.#writers.undisturbed(...args),
      paused: (...args) => {
        hasMet = true;
        return this.#shared.paused({ set, stream, hold }, ...args);
      },
    };
    const lostCopy = (reason: string): void => {
      if (!hasMet) return;
      this.#lostCopies.set(volume.name, reason);
      throw new ShoalError('conflict', reason);
    };
    const withoutCopy = this.#lostCopies.get(volume.name);
    this.#lostCopies.delete(volume.name);
    return new TreeBackup({ ...this.#parts, writers }, { ...run, withoutCopy, lostCopy });
  }

  /** The standby lacks what is only in the home's page cache. */
  async #flush(
    access: ResticRepository,
    { repository, volume, hold: { signal } }: BackupRun,
  ): Promise<BackupResult> {
    const { checker, copies, storageHostOf } = this.#parts;
    let repositoryId = await checker(access).identify(signal);
    if (repositoryId === '') {
      await openOrCreate(repository, signal);
      repositoryId = await checker(access).identify(signal);
    }
    const storageHost = await storageHostOf(access.location);
    await copies.host.flush(volume, signal);
    return newBackupResult({ repositoryId, storageHost });
  }

  async #storeOutput({ repository, hold }: BackupRun, job: BackUpVolumeJob): Promise<BackupResult> {
    const { taskId, command } = job;
    const { copies, containers } = this.#parts;
    const { signal } = hold;
    await openOrCreate(repository, signal);
    const users = await copies.host.users(signal);
    const task = users.find((user) => user.isRunning && user.labels[taskLabels.taskId] === taskId);
    if (task === undefined) throw refused('the task for the backup command does not run');
    const content = (inner: AbortSignal): AsyncIterable<Uint8Array> => {
      hold.report({ text: 'backing up' });
      return refuseEmpty(containers.output(task.containerId, strictCommand(command), inner), hold);
    };
    const waiting = (text: string): void => hold.report({ text, isWaiting: true });
    const snapshot = await storeFile(
      repository,
      { fileName: dumpFileName, content, waiting },
      jobTags(job),
      signal,
    );
    return newBackupResult({ snapshots: [snapshot] });
  }
}

/** Finds a held copy for reading. It need not be marked yet. @throws ShoalError if it is missing or outdated */
export async function settledHome(
  { copies, files }: Pick<VolumeBackupParts, 'copies' | 'files'>,
  home: Generation & { readonly name: string; readonly ofCopy?: boolean },
  signal: AbortSignal,
): Promise<HostVolume> {
  const volume = await copies.host.find(home.name, signal);
  if (!volume) throw new ShoalError('notFound', `${home.name} does not exist on the node`);
  if (!home.ofCopy) isLiveAt(volume, home);
  if (!isHostPath(home.name)) await files.settle(volume);
  return volume;
}
