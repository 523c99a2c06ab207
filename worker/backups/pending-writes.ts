import { taskLabels } from '../../common/pure/docker/task-labels.ts';
import { BackupPass, type BackupResult, type BackUpVolumeJob } from '../../proto/gen/backups.ts';
import type { HostVolume } from '../../proto/ports/volume-host.ts';
import { deadlines } from '../deadlines.ts';
import { pendingCommits, requireCommits, saveMemory } from '../volumes/task-databases.ts';
import { mounts } from '../volumes/users.ts';
import type { VolumeWritersParts } from './volume-writers.ts';

type Parts = Pick<VolumeWritersParts, 'copies' | 'clock'>;
type Outcome = Partial<Pick<BackupResult, 'unsaved' | 'stopReason'>>;

/** Brings the writes that databases hold outside a volume into it, before a pass of a backup reads the files. */
export class PendingWrites {
  readonly #parts: Parts;
  /** By volume: what the last `passWarm` has left for the stop to save, and when that pass began. */
  readonly #warm = new Map<string, { readonly why: string; readonly atMs: number }>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** With a `stopReason`, the pass must store nothing. */
  async save(job: BackUpVolumeJob, volume: HostVolume, signal: AbortSignal): Promise<Outcome> {
    if (job.pass === BackupPass.passStopped) return await this.#afterStop(volume, signal);
    const { copies, clock } = this.#parts;
    const atMs = clock.wallMs();
    const limit = { durationMs: deadlines.backupSaveMs };
    const { why, stopObstacle } = (await saveMemory(this.#parts, job.name, signal, limit)) ?? {};
    if (job.pass === BackupPass.passWarm) {
      this.#warm.set(job.name, { why: why ?? '', atMs });
      return {};
    }
    if (job.mayStop && (!why || stopObstacle === '')) {
      const stopReason = why
        ? `Redis or Valkey saves only when it stops, because ${why}`
        : await pendingCommits(copies.host, volume, signal);
      if (stopReason === undefined) return { unsaved: why };
      if (await this.#hasOnlyTasks(job.name, signal)) return { stopReason };
    }
    await requireCommits(copies.host, volume, signal);
    const unsaved = stopObstacle ? `${why}, and a stop would lose them (${stopObstacle})` : why;
    return { unsaved };
  }

  /** A server that was killed has left its old dump. */
  async #afterStop(volume: HostVolume, signal: AbortSignal): Promise<Outcome> {
    const warm = this.#warm.get(volume.name);
    if (warm?.why === '') return { unsaved: '' };
    const dumpedAtMs = await this.#parts.copies.host.databases?.dumpedAtMs?.(volume, signal);
    if (warm === undefined)
      return { unsaved: dumpedAtMs ? 'the daemon restarted before it could check the save' : '' };
    const isSaved = dumpedAtMs !== undefined && dumpedAtMs >= warm.atMs;
    return { unsaved: isSaved ? '' : `${warm.why}, and it wrote no dump when it stopped` };
  }

  /** The leader cannot stop another container. */
  async #hasOnlyTasks(name: string, signal: AbortSignal): Promise<boolean> {
    const users = await this.#parts.copies.host.users(signal);
    return users.every(
      (one) => !one.isRunning || !mounts(one, name) || taskLabels.taskId in one.labels,
    );
  }
}
