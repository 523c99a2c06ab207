import { refused, ShoalError } from '../../common/pure/errors.ts';
import { taskLabels } from '../../common/pure/docker/task-labels.ts';
import {
  BackupPass,
  newBackupResult,
  type BackupResult,
  type BackUpVolumeJob,
  type ResticRepository,
} from '../../proto/gen/backups.ts';
import { isLiveAt, type Generation } from '../volumes/local-copies.ts';
import { isHostPath } from '../volumes/users.ts';
import { dumpFileName, refuseEmpty } from './dump-content.ts';
import { strictCommand } from './strict-command.ts';
import type { BackupPorts } from './port.ts';
import { manualTags } from './snapshot-tags.ts';
import { factTags, openOrCreate, storeFile } from './snapshots.ts';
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

  constructor(parts: VolumeBackupParts, writers: VolumeWriters) {
    this.#parts = parts;
    this.#writers = writers;
    this.#pending = new PendingWrites(parts);
  }

  run(access: ResticRepository, job: BackUpVolumeJob, signal: AbortSignal): Promise<BackupResult> {
    const { copies } = this.#parts;
    const options = { activity: 'backing up', preempt: false };
    return copies.hold(job.name, options, signal, async (hold) => {
      const volume = await settledHome(this.#parts, job, hold.signal);
      const run = { repository: this.#parts.repository(access), volume, hold };
      if (job.pass === BackupPass.passCommand) return await this.#storeOutput(run, job);
      const { unsaved, stopReason } = await this.#pending.save(job, volume, hold.signal);
      if (stopReason !== undefined) return newBackupResult({ stopReason });
      if (job.pass === BackupPass.passFlush)
        return { ...(await this.#flush(access, run)), unsaved };
      const paths = isHostPath(job.name) ? copies.host.paths : undefined;
      await using pinned = paths && (await paths.pin(job.name, hold.signal));
      const tree = { ...run, volume: { ...volume, directory: pinned?.path ?? volume.directory } };
      const backup = new TreeBackup({ ...this.#parts, writers: this.#writers }, tree);
      return { ...(await backup.store(job)), unsaved };
    });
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

  async #storeOutput(
    { repository, hold }: BackupRun,
    { taskId, command, series, isManual }: BackUpVolumeJob,
  ): Promise<BackupResult> {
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
    const tags = [...factTags('series', series), ...manualTags({ isManual })];
    const waiting = (text: string): void => hold.report({ text, isWaiting: true });
    const snapshot = await storeFile(
      repository,
      { fileName: dumpFileName, content, waiting },
      tags,
      signal,
    );
    return newBackupResult({ snapshots: [snapshot] });
  }
}

/** Finds a held copy for reading. It need not be marked yet. @throws ShoalError if it is missing or outdated */
export async function settledHome(
  { copies, files }: Pick<VolumeBackupParts, 'copies' | 'files'>,
  home: Generation & { readonly name: string },
  signal: AbortSignal,
): Promise<HostVolume> {
  const volume = await copies.host.find(home.name, signal);
  if (!volume) throw new ShoalError('notFound', `${home.name} does not exist on the node`);
  isLiveAt(volume, home);
  if (!isHostPath(home.name)) await files.settle(volume);
  return volume;
}
