import type { HostVolume } from '../../proto/ports/volume-host.ts';
import { humanBytes } from '../../common/pure/text/byte-size.ts';
import { isShoalError, ShoalError } from '../../common/pure/errors.ts';
import {
  BackupPass,
  newBackupResult,
  type BackupResult,
  type BackupSnapshot,
  type BackUpVolumeJob,
} from '../../proto/gen/backups.ts';
import { PauseMethod } from '../../proto/gen/objects.ts';
import type { Hold, LocalCopies } from '../volumes/local-copies.ts';
import { isWorthCopying, pauseLimitMs } from './pause-plan.ts';
import type { BackupPorts, Repository, SavedSnapshot, TreeSource } from './port.ts';
import type { ShadowCopy, TreeSurvey } from './shadow-port.ts';
import { standbyTag } from './snapshot-tags.ts';
import {
  commitSnapshot,
  factOf,
  factTags,
  jobTags,
  openOrCreate,
  pendingTag,
  validOnly,
} from './snapshots.ts';
import { fillShadows, timestampSlackMs, type FillParts } from './shadow-fill.ts';

/** A file that has changed within this time will probably change during the backup too. */
const recentMs = 60_000;

export interface TreeBackupParts extends FillParts, Pick<BackupPorts, 'files' | 'shadows'> {}

export interface BackupRun {
  readonly repository: Repository;
  readonly volume: HostVolume;
  readonly hold: Hold;
  /** Why the job makes no local copy. */
  readonly withoutCopy?: string | undefined;
  /** Called when the job gives its copy up, and before it goes on without one. It may throw. */
  readonly lostCopy?: (reason: string) => void;
}

export async function treeTags(
  { host }: LocalCopies,
  job: BackUpVolumeJob,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { idMapping } = await host.storage(signal);
  return [...factTags('ids', idMapping), ...jobTags(job)];
}

/** One job that backs up a volume's files, from a shadow copy or in two passes over the volume itself. */
export class TreeBackup {
  readonly #parts: TreeBackupParts;
  readonly #run: BackupRun;
  readonly #signal: AbortSignal;
  readonly #pause: { pausedMs: number; pauseMethod: PauseMethod; pauseReason: string } = {
    pausedMs: 0,
    pauseMethod: PauseMethod.pauseUpload,
    pauseReason: '',
  };
  readonly #ended = (pausedMs: number): void => void (this.#pause.pausedMs += pausedMs);
  /** The copy that this job may still use. */
  #shadow: ShadowCopy | undefined;

  constructor(parts: TreeBackupParts, run: BackupRun) {
    this.#parts = parts;
    this.#run = run;
    this.#signal = run.hold.signal;
  }

  async store(job: BackUpVolumeJob): Promise<BackupResult> {
    const { repository, volume } = this.#run;
    const signal = this.#signal;
    const all = await openOrCreate(repository, signal);
    // A pending snapshot of an earlier run may have missed writes through `mmap`, so it is no parent.
    const parents = validOnly(job.withoutParent ? [] : all).filter(
      ({ tags }) => !tags.includes(standbyTag),
    );
    const lastId = parents.findLast((each) => factOf(each, 'file') === '')?.id ?? '';
    if (job.pass === BackupPass.passWarm)
      return newBackupResult({ warmSnapshotId: await this.#warmPass(lastId) });
    const snapshot = await this.#commit(job, () => {
      if (job.pass !== BackupPass.passStopped) return this.#saveWithPause(lastId);
      const warmId = job.warmSnapshotId;
      const hasWarm = warmId !== '' && all.some(({ id }) => id.startsWith(warmId));
      const read = (): Promise<SavedSnapshot> => this.#finalPass(hasWarm ? warmId : lastId, signal);
      return this.#parts.writers.undisturbed([volume], read, signal);
    });
    return newBackupResult({ snapshots: [snapshot], ...this.#pause });
  }

  async #commit(job: BackUpVolumeJob, save: () => Promise<SavedSnapshot>): Promise<BackupSnapshot> {
    const tags = await treeTags(this.#parts.copies, job, this.#signal);
    try {
      const snapshot = await commitSnapshot(this.#run.repository, tags, this.#signal, save);
      await this.#shadow?.remember(snapshot.id);
      return snapshot;
    } finally {
      await this.#shadow?.[Symbol.asyncDispose]();
    }
  }

  async #saveWithPause(lastId: string): Promise<SavedSnapshot> {
    const { shadows, writers, clock } = this.#parts;
    const { volume } = this.#run;
    const signal = this.#signal;
    await this.#openShadow();
    const recent =
      this.#shadow && (await shadows.survey(volume, clock.wallMs() - recentMs, signal));
    const early = recent && (await this.#tryShadow(recent, lastId));
    if (early !== undefined) return early;

    const sinceMs = clock.wallMs() - timestampSlackMs;
    const startedMs = clock.nowMs();
    const parentId = (await this.#warmPass(lastId)) || lastId;
    // The volume may have become busy during the first pass.
    const survey = await shadows.survey(volume, sinceMs, signal);
    const limitMs = pauseLimitMs(survey, clock.nowMs() - startedMs);
    const late = await this.#tryShadow(survey, lastId);
    if (late !== undefined) return late;
    if (this.#shadow !== undefined)
      await this.#dropShadow(
        `too little changes to justify a local copy of ${humanBytes(survey.sizeBytes)}`,
      );
    const prepare = (): Promise<void> => this.#flush(signal);
    const read = (timed: AbortSignal): Promise<SavedSnapshot> => this.#finalPass(parentId, timed);
    return await writers.paused([volume], { limitMs, prepare, read, ended: this.#ended }, signal);
  }

  /** Without a running container there is no pause to shorten. */
  async #openShadow(): Promise<void> {
    const { shadows, writers } = this.#parts;
    const { volume, withoutCopy } = this.#run;
    if ((await writers.running([volume], this.#signal)).length === 0) return;
    if (withoutCopy !== undefined) return await this.#dropShadow(withoutCopy);
    try {
      this.#shadow = await shadows.open(volume, this.#signal);
    } catch (error) {
      if (this.#signal.aborted || !isShoalError(error)) throw error;
      this.#pause.pauseReason = error.message;
    }
  }

  async #dropShadow(reason: string): Promise<void> {
    await this.#shadow?.[Symbol.asyncDispose]();
    this.#shadow = undefined;
    this.#pause.pauseReason = reason;
  }

  /** Returns undefined if the copy is not worth making, or had to be given up. */
  async #tryShadow(survey: TreeSurvey, lastId: string): Promise<SavedSnapshot | undefined> {
    const shadow = this.#shadow;
    if (shadow === undefined || !(shadow.isClone || isWorthCopying(survey))) return undefined;
    const signal = AbortSignal.any([this.#signal, shadow.lost]);
    try {
      const { volume, hold } = this.#run;
      hold.report({ text: 'backing up, copying', doneBytes: 0, totalBytes: 0 });
      await fillShadows(this.#parts, [{ volume, shadow, survey }], { ended: this.#ended }, signal);
      const parentId = (await shadow.continues(lastId, signal)) ? lastId : '';
      const source = { directory: shadow.path, parentId, isCopy: true };
      const saved = await this.#saveTree(source, 'uploading', signal);
      // The engine removes the copy with its volume, and restic skips files that have vanished.
      const { name, isDevice } = volume;
      if (!isDevice && (await this.#parts.copies.host.find(name, signal)) === undefined)
        throw new ShoalError('notFound', `${name} was removed during the backup`);
      this.#pause.pauseMethod = shadow.isClone ? PauseMethod.pauseClone : PauseMethod.pauseCopy;
      return saved;
    } catch (error) {
      if (this.#signal.aborted || !isShoalError(error)) throw error;
      // A repository on the same disk may need the space of the copy.
      if (!shadow.lost.aborted && error.code !== 'diskFull') throw error;
      this.#run.lostCopy?.(error.message);
      await this.#dropShadow(error.message);
      return undefined;
    }
  }

  /**
   * Returns the id of a snapshot that the final pass can use as its parent, or no text.
   *
   * A write through `mmap` changes a file's timestamps only if the page was clean. After the flush,
   * such writes can therefore hide only in files with a later ctime, and renewing that ctime makes
   * the final pass read them again.
   */
  async #warmPass(parentId: string): Promise<string> {
    const { files, clock } = this.#parts;
    const { volume } = this.#run;
    const sinceMs = clock.wallMs() - timestampSlackMs;
    await this.#flush(this.#signal);
    const source = { directory: volume.directory, parentId };
    const { id } = await this.#saveTree(source, 'pass 1', this.#signal);
    return (await files.renewChangeTimes(volume, sinceMs, this.#signal)) ? id : '';
  }

  async #finalPass(parentId: string, signal: AbortSignal): Promise<SavedSnapshot> {
    // With clean pages, every later write changes a timestamp, so the next backup can trust this one.
    await this.#flush(signal);
    const source = { directory: this.#run.volume.directory, parentId };
    return await this.#saveTree(source, 'pass 2', signal);
  }

  #flush(signal: AbortSignal): Promise<void> {
    return this.#parts.copies.host.flush(this.#run.volume, signal);
  }

  #saveTree(
    source: Pick<TreeSource, 'directory' | 'parentId' | 'isCopy'>,
    step: 'pass 1' | 'pass 2' | 'uploading',
    signal: AbortSignal,
  ): Promise<SavedSnapshot> {
    const { repository, hold } = this.#run;
    const text = `backing up, ${step}`;
    // Paused or stopped tasks must not wait for another restic's lock.
    const waiting =
      step === 'pass 2'
        ? undefined
        : (why: string): void => hold.report({ text: why, isWaiting: true });
    const progress = (doneBytes: number, totalBytes: number): void => {
      hold.report({ text, doneBytes, totalBytes });
    };
    progress(0, 0);
    return repository.saveTree({ ...source, tag: pendingTag, progress, waiting }, signal);
  }
}
