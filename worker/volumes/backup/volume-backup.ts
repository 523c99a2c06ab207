import type { Clock } from '../../../common/ports/clock.ts';
import type { EngineApi } from '../../../common/ports/engine-api.ts';
import type { HostVolume } from '../../../common/ports/volume-host.ts';
import { isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { taskLabels } from '../../../common/pure/task-labels.ts';
import { withDeadline } from '../../../common/run/deadline.ts';
import { Semaphore } from '../../../common/run/semaphore.ts';
import {
  BackupPass,
  newBackupResult,
  type BackupResult,
  type BackUpVolumeJob,
} from '../../../proto/gen/backups.ts';
import { isLiveAt, usedBy, type Hold, type LocalCopies } from '../local-copies.ts';
import { isHostPath, mounts } from '../users.ts';
import type { BackupPorts, Repository, SavedSnapshot } from './port.ts';
import { manualTags } from './snapshot-tags.ts';
import {
  commitSnapshot,
  factOf,
  factTags,
  openOrCreate,
  pendingTag,
  storeFile,
  validOnly,
} from './snapshots.ts';

/** How long a backup may keep containers paused. */
const backupPauseMs = 120_000;

/** The file in which a snapshot holds a command's output. */
const dumpFileName = 'dump';
/** A file's timestamps come from a coarser clock than the daemon's. */
const timestampSlackMs = 2000;

export interface VolumeBackupParts extends BackupPorts {
  readonly copies: LocalCopies;
  readonly engine: Pick<EngineApi, 'inspectContainer'>;
  readonly clock: Clock;
  /** Replaces `backupPauseMs`. */
  readonly pauseLimitMs?: number;
}

interface Run {
  readonly repository: Repository;
  readonly volume: HostVolume;
  readonly hold: Hold;
}

/** A container that mounts the volume and has run at some time. */
interface Writer {
  readonly id: string;
  readonly name: string;
  readonly status: string;
  readonly startedAt: string;
}

/** Backs up the copies that this node is the home of. */
export class VolumeBackup {
  readonly #parts: VolumeBackupParts;
  readonly #pauseMs: number;
  /** A container may mount two volumes, and the end of one pause must not end the other. */
  readonly #pauses: Semaphore;

  constructor(parts: VolumeBackupParts) {
    this.#parts = parts;
    this.#pauseMs = parts.pauseLimitMs ?? backupPauseMs;
    this.#pauses = new Semaphore({ clock: parts.clock, width: 1, permitMs: 2 * this.#pauseMs });
  }

  run(repository: Repository, job: BackUpVolumeJob, signal: AbortSignal): Promise<BackupResult> {
    const { copies, files } = this.#parts;
    const options = { activity: 'backing up', preempt: false };
    return copies.hold(job.name, options, signal, async (hold) => {
      const volume = await copies.host.find(job.name, hold.signal);
      if (volume === undefined)
        throw new ShoalError('notFound', `${job.name} does not exist on the node`);
      // Throws for an outdated home. A copy that is not marked yet may be backed up.
      isLiveAt(volume, job);
      if (!isHostPath(job.name)) await files.settle(volume);
      const run = { repository, volume, hold };
      return await (job.pass === BackupPass.passCommand
        ? this.#storeOutput(run, job)
        : this.#storeTree(run, job));
    });
  }

  async #storeOutput(
    { repository, hold }: Run,
    { taskId, command, series, isManual }: BackUpVolumeJob,
  ): Promise<BackupResult> {
    const { copies, containers } = this.#parts;
    const { signal } = hold;
    await openOrCreate(repository, signal);
    const users = await copies.host.users(signal);
    const task = users.find((user) => user.isRunning && user.labels[taskLabels.taskId] === taskId);
    if (task === undefined)
      throw new ShoalError('failedPrecondition', 'the task for the backup command does not run');
    const content = (inner: AbortSignal): AsyncIterable<Uint8Array> => {
      hold.report({ text: 'backing up' });
      return refuseEmpty(containers.output(task.containerId, command, inner));
    };
    const tags = [...factTags('series', series), ...manualTags({ isManual })];
    const waiting = (text: string): void => hold.report({ text });
    const snapshot = await storeFile(
      repository,
      { fileName: dumpFileName, content, waiting },
      tags,
      signal,
    );
    return newBackupResult({ snapshots: [snapshot] });
  }

  async #storeTree(run: Run, job: BackUpVolumeJob): Promise<BackupResult> {
    const { signal } = run.hold;
    const all = await openOrCreate(run.repository, signal);
    // A pending snapshot of an earlier run may have missed writes through `mmap`, so it is no parent.
    const lastId =
      validOnly(job.withoutParent ? [] : all).findLast((each) => factOf(each, 'file') === '')?.id ??
      '';
    if (job.pass === BackupPass.passWarm)
      return newBackupResult({ warmSnapshotId: await this.#warmPass(run, lastId) });
    const { idMapping } = await this.#parts.copies.host.storage(signal);
    let pausedMs = 0;
    const save = async (): Promise<SavedSnapshot> => {
      if (job.pass === BackupPass.passStopped) {
        const warmId = job.warmSnapshotId;
        const hasWarm = warmId !== '' && all.some(({ id }) => id.startsWith(warmId));
        return await this.#finalPass(run, hasWarm ? warmId : lastId, signal);
      }
      const paused = await this.#pausedPass(run, (await this.#warmPass(run, lastId)) || lastId);
      ({ pausedMs } = paused);
      return paused.saved;
    };
    const tags = [
      ...factTags('ids', idMapping),
      ...factTags('series', job.series),
      ...manualTags(job),
    ];
    const snapshot = await commitSnapshot(run.repository, tags, signal, save);
    return newBackupResult({ snapshots: [snapshot], pausedMs });
  }

  /**
   * Returns the id of a snapshot that the final pass can use as its parent, or no text.
   *
   * A write through `mmap` changes a file's timestamps only if the page was clean. After the flush,
   * such writes can therefore hide only in files with a later ctime, and renewing that ctime makes
   * the final pass read them again.
   */
  async #warmPass(run: Run, parentId: string): Promise<string> {
    const { copies, files, clock } = this.#parts;
    const { signal } = run.hold;
    const sinceMs = clock.wallMs() - timestampSlackMs;
    await copies.host.flush(run.volume, signal);
    const { id } = await saveTree(run, parentId, 1, signal);
    return (await files.renewChangeTimes(run.volume, sinceMs, signal)) ? id : '';
  }

  async #pausedPass(
    run: Run,
    parentId: string,
  ): Promise<{ readonly saved: SavedSnapshot; readonly pausedMs: number }> {
    const { copies, containers, clock } = this.#parts;
    const { signal } = run.hold;
    const durationMs = this.#pauseMs;
    const permit = await this.#pauses.take(signal);
    try {
      // This flush shortens the one during the pause.
      await copies.host.flush(run.volume, signal);
      const writers = await this.#writers(run.volume, signal);
      const ids = writers.filter(({ status }) => status === 'running').map(({ id }) => id);
      if (ids.length === 0)
        return { saved: await this.#finalPass(run, parentId, signal), pausedMs: 0 };
      const startedMs = clock.nowMs();
      const error = (): Error => pauseTooLong(durationMs);
      const saved = await withDeadline({ clock, durationMs, signal, error }, async (timed) => {
        await using _pause = await containers.pause(ids, durationMs, timed);
        return await this.#finalPass(run, parentId, timed);
      });
      return { saved, pausedMs: Math.round(clock.nowMs() - startedMs) };
    } finally {
      permit.end();
    }
  }

  /** Saves the tree, and throws if any container could write to it meanwhile. */
  async #finalPass(run: Run, parentId: string, signal: AbortSignal): Promise<SavedSnapshot> {
    const { copies, containers, clock } = this.#parts;
    const { volume } = run;
    const sinceMs = clock.wallMs();
    const before = await this.#writers(volume, signal);
    const active = before.find(isActive);
    if (active !== undefined) throw usedBy(volume.name, active.name);
    // With clean pages, every later write changes a timestamp, so the next backup can trust this one.
    await copies.host.flush(volume, signal);
    const saved = await saveTree(run, parentId, 2, signal);
    const after = await this.#writers(volume, signal);
    const moved =
      after.find((now) => !before.some((then) => isSame(then, now))) ??
      before.find((then) => then.status === 'paused' && !after.some((now) => isSame(then, now)));
    if (moved !== undefined) throw disturbed(`container ${moved.name} started or stopped`);
    if (!isHostPath(volume.name) && (await containers.wasMounted(volume.name, sinceMs, signal)))
      throw disturbed('a container mounted the volume');
    return saved;
  }

  async #writers({ name }: HostVolume, signal: AbortSignal): Promise<readonly Writer[]> {
    const { copies, engine } = this.#parts;
    const writers: Writer[] = [];
    for (const user of await copies.host.users(signal)) {
      if (!mounts(user, name)) continue;
      try {
        const { containerId: id, containerName } = user;
        const { Status: status, StartedAt } = (await engine.inspectContainer(id, signal)).State;
        if (status !== 'created' && status !== 'removing')
          writers.push({ id, name: containerName, status, startedAt: StartedAt });
      } catch (error) {
        if (!isShoalError(error, 'notFound')) throw error;
      }
    }
    return writers;
  }
}

function saveTree(
  { repository, volume: { directory }, hold }: Run,
  parentId: string,
  pass: 1 | 2,
  signal: AbortSignal,
): Promise<SavedSnapshot> {
  const text = `backing up, pass ${pass}`;
  // Paused or stopped tasks must not wait for another restic's lock.
  const waiting = pass === 1 ? (why: string): void => hold.report({ text: why }) : undefined;
  const progress = (doneBytes: number, totalBytes: number): void => {
    hold.report({ text, doneBytes, totalBytes });
  };
  progress(0, 0);
  return repository.saveTree({ directory, tag: pendingTag, parentId, progress, waiting }, signal);
}

function isActive({ status }: Writer): boolean {
  return status === 'running' || status === 'restarting';
}

function isSame(left: Writer, right: Writer): boolean {
  return left.id === right.id && left.status === right.status && left.startedAt === right.startedAt;
}

/** A command that prints nothing has most likely written its dump to a file. */
async function* refuseEmpty(output: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let length = 0;
  for await (const bytes of output) {
    length += bytes.length;
    yield bytes;
  }
  if (length === 0)
    throw new ShoalError('failedPrecondition', 'the backup command wrote nothing to its output');
}

function disturbed(what: string): ShoalError {
  return new ShoalError('conflict', `${what} during the second pass, so the backup does not count`);
}

function pauseTooLong(durationMs: number): ShoalError {
  return new ShoalError(
    'timeout',
    `the second pass took longer than a pause may last (${durationMs / 1000} s): set shoal.backup.mode to stop or command`,
  );
}
