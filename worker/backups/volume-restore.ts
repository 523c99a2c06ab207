import { planReplay, type ReplayParts } from './rewind/replay.ts';
import type { HostVolume } from '../../proto/ports/volume-host.ts';
import { isShoalError, lastingRefusal, refused, ShoalError } from '../../common/pure/errors.ts';
import {
  newBackupResult,
  newRestoreVolumeJob,
  type BackupResult,
  type BackupSnapshot,
  type DumpLoading,
  type RestoreVolumeJob,
} from '../../proto/gen/backups.ts';
import { CopyState, type LogReplay } from '../../proto/gen/objects.ts';
import {
  awaitStop,
  isLiveAt,
  type CopyRepair,
  type Hold,
  type LocalCopies,
} from '../volumes/local-copies.ts';
import { isHostPath } from '../volumes/users.ts';
import type { BackupFiles, PathFiles, PathTarget, Repository, StoredSnapshot } from './port.ts';
import { asTagValue, describeSnapshot, factOf, findSnapshot, validTag } from './snapshots.ts';
import { refuseEmpty } from './dump-content.ts';
import { isClash, loadDump, type DumpLoadParts } from './dump-load.ts';
import { numericUser, type OfflineContainers } from './offline-containers.ts';
import { fillWithin, requirePair } from './pair-filling.ts';
import { deadlines } from '../deadlines.ts';
import type { ShadowCopies } from './shadow-port.ts';
import { noSnapshot } from './port.ts';
import { replacedAtMs } from '../../common/pure/backups/replaced-content.ts';
import { requireVersion } from './postgres-upgrade/file-versions.ts';
import { readKept } from './kept-data.ts';
import { unlessCode } from '../../common/run/failures.ts';

/** Writes a volume's new content as the only entry of `target`. */
type Fill = (target: string, hold: Hold) => Promise<void>;

/** The new content of a volume. `what` names it in a refusal for lack of space. */
interface Content {
  readonly id?: string;
  readonly what?: string;
  readonly sizeBytes: number;
}

export interface VolumeRestoreParts extends DumpLoadParts, ReplayParts {
  readonly copies: LocalCopies;
  readonly files: BackupFiles;
  readonly paths: PathFiles;
  readonly shadows: ShadowCopies;
}

/** Settles a swap that a crash has interrupted, and stops the server of an interrupted upgrade, before a task starts on the volume. */
export function swapRepair(files: BackupFiles, offline?: OfflineContainers): CopyRepair {
  return {
    isNeeded: async (volume, signal) =>
      !isHostPath(volume.name) &&
      ((await files.isUnsettled(volume)) || (await offline?.hasLiveLeftover(signal)) === true),
    run: async (volume, signal) => {
      if (await offline?.hasLiveLeftover(signal)) await offline?.removeLeftovers(signal);
      await files.settle(volume);
    },
  };
}

/** The steps of a restore. Each can be repeated, and takes over from the job of an earlier leader. */
export class VolumeRestore {
  readonly #parts: VolumeRestoreParts;
  /** When `removeLeftovers` first saw each staged tree, by operation. */
  readonly #stagedSince = new Map<string, number>();
  #holds = 0;

  constructor(parts: VolumeRestoreParts) {
    this.#parts = parts;
  }

  async stage(
    repository: Repository,
    job: RestoreVolumeJob,
    signal: AbortSignal,
  ): Promise<BackupResult> {
    // An outdated request must not preempt anything.
    const existing =
      isHostPath(job.name) || job.isDevice ? undefined : await this.#target(job, signal);
    const staged = existing && (await this.#parts.files.staged(existing));
    const wanted = staged?.operationId === job.operationId ? staged.snapshotId : job.snapshot;
    const stored = await readSnapshot(repository, wanted, signal);
    const snapshot = describeSnapshot(stored);
    const { load } = job;
    if (snapshot.fileName === '' || load === undefined) {
      await this.#checkFits(stored, job, signal);
      return await this.#stageFiles(repository, job, snapshot, signal);
    }
    try {
      await this.#stageDump(repository, { job, load, snapshot }, signal);
    } catch (error) {
      if (load.skipsInitScripts || !isClash(error)) throw error;
      const bare = { ...load, skipsInitScripts: true };
      await this.#stageDump(repository, { job, load: bare, snapshot }, signal);
    }
    return newBackupResult({ snapshots: [snapshot] });
  }

  /** Like `stage`, for a checkpoint or for the content that an earlier restore has replaced. */
  async stageLocal(job: RestoreVolumeJob, outer: AbortSignal): Promise<void> {
    const { copies, files } = this.#parts;
    const { name, operationId, replacedId, keepAs } = job;
    await this.#target(job, outer);
    await this.#hold(name, outer, async ({ signal }) => {
      const volume = await this.#target(job, signal);
      if (volume && (await files.staged(volume))?.operationId === operationId) return;
      if (isUndone(volume, job)) return;
      requireFreeId(volume, job);
      await copies.refuseForeignUser(name, signal);
      if (replacedId === '' || job.sourceName) return await this.#stageCopy(volume, job, signal);
      if (!volume?.replaced?.some(({ id }) => id === replacedId))
        throw refused(
          `the replaced content ${replacedId} of volume ${name} is no longer on the node: it was pruned or already brought back, and "shoal volume inspect" lists what is kept`,
        );
      await files.discard(volume);
      await files.stageReplaced(volume, operationId, replacedId, keepAs);
    });
  }

  /** Lets a set fail before its first swap. The tasks on a node's copy still run. */
  checkSwap(job: RestoreVolumeJob, outer: AbortSignal): Promise<void> {
    const { copies, paths } = this.#parts;
    return this.#hold(job.name, outer, async (hold) => {
      const { signal } = hold;
      await (job.ofCopy ? copies.refuseForeignUser(job.name, signal) : hold.excludeContainers());
      if (job.isDevice) return await this.#fillDevice(job, hold);
      if (isHostPath(job.name)) return await paths.check(job, signal);
      const { volume, isSwapped } = await this.#stagedTarget(job, signal);
      if (!isSwapped) await this.#checkReplaceable(volume, job, signal);
    });
  }

  async swap(job: RestoreVolumeJob, outer: AbortSignal): Promise<void> {
    const { files } = this.#parts;
    if (isHostPath(job.name)) return await this.#placePath(job, outer);
    await this.#stagedTarget(job, outer);
    await this.#hold(job.name, outer, async (hold) => {
      const { volume, isSwapped } = await this.#stagedTarget(job, hold.signal);
      if (!isSwapped) {
        await (job.ofCopy ? awaitStop(this.#parts, job.name, hold) : hold.excludeContainers());
        await this.#checkReplaceable(volume, job, hold.signal);
        // A stale copy stays a source for `recover --from stale` until here.
        if (job.recover) await this.#markIncoming(volume, job, hold.signal);
        hold.signal.throwIfAborted();
      }
      try {
        if (!isSwapped) await files.swap(volume);
      } finally {
        await files.settle(volume);
      }
    });
  }

  /** Leaves the directory of another operation alone. */
  async discard(job: RestoreVolumeJob, outer: AbortSignal): Promise<void> {
    const { copies, files } = this.#parts;
    const options = { activity: 'cleaning up after a restore', preempt: false };
    await copies.hold(job.name, options, outer, async ({ signal }) => {
      if (isHostPath(job.name)) return await this.#parts.paths.discard(job, signal);
      const volume = await copies.host.find(job.name, signal);
      if (volume === undefined) return;
      const operationId = (await files.staged(volume))?.operationId ?? job.operationId;
      if (operationId === job.operationId) await files.discard(volume);
    });
  }

  /** Frees the space that interrupted restores and imports have left in use. A complete staged tree waits for its swap for `deadlines.stagedRestoreMs`. */
  async removeLeftovers(signal: AbortSignal): Promise<void> {
    const { copies, files, clock } = this.#parts;
    const options = { activity: 'cleaning up after a restore', preempt: false };
    const isAbandoned = async (volume: HostVolume): Promise<boolean> => {
      const staged = await files.staged(volume);
      if (staged?.isSwapped !== false || this.#holds > 0) return false;
      const sinceMs = this.#stagedSince.get(staged.operationId) ?? clock.nowMs();
      this.#stagedSince.set(staged.operationId, sinceMs);
      return clock.nowMs() - sinceMs >= deadlines.stagedRestoreMs;
    };
    for (const volume of await copies.host.list(signal)) {
      if (isHostPath(volume.name) || volume.isHidden === true) continue;
      if (!(await isAbandoned(volume)) && !(await files.hasLeftovers(volume))) continue;
      await copies.hold(volume.name, options, signal, async () => {
        const stays = (await files.staged(volume)) !== undefined && !(await isAbandoned(volume));
        await (stays ? files.settle(volume) : files.discard(volume));
      });
    }
  }

  /** A staged tree may be waiting for this work on another volume of its set, so its time starts again. */
  async #hold(
    name: string,
    outer: AbortSignal,
    work: (hold: Hold) => Promise<void>,
  ): Promise<void> {
    this.#holds += 1;
    try {
      await this.#parts.copies.hold(name, { activity: 'restoring', preempt: true }, outer, work);
    } finally {
      this.#holds -= 1;
      this.#stagedSince.clear();
    }
  }

  async #stageCopy(
    existing: HostVolume | undefined,
    job: RestoreVolumeJob,
    signal: AbortSignal,
  ): Promise<void> {
    const { copies, files, shadows } = this.#parts;
    const source = { ...job, name: job.sourceName || job.name };
    const volume = existing ?? (await this.#create(job, signal));
    await this.#checkReplaceable(volume, job, signal);
    await files.discard(volume);
    const fill = (target: string): Promise<void> =>
      readKept(this.#parts, source, signal, async (directory, reading) => {
        const sizeBytes =
          job.sizeBytes || (await copies.host.measure({ ...volume, directory }, reading)).sizeBytes;
        using _ =
          volume.pairId === undefined
            ? await copies.claim('the restored copy', sizeBytes, reading)
            : undefined;
        await fillWithin(this.#parts, { volume, sizeBytes }, reading, (inner) =>
          shadows.copyTree(directory, target, inner, copies.count(job.name, sizeBytes)),
        );
        await requireVersion(this.#parts.logFiles, target, job.guard, reading);
      });
    await files.stage(volume, { ...job, snapshotId: noSnapshot }, fill);
  }

  async #stageFiles(
    repository: Repository,
    job: RestoreVolumeJob,
    snapshot: BackupSnapshot,
    signal: AbortSignal,
  ): Promise<BackupResult> {
    const log = await planReplay(this.#parts, snapshot, job.replay, signal);
    const ownBytes = await repository.restoredBytes(snapshot, signal);
    const sizeBytes = ownBytes + (log?.sizeBytes ?? 0);
    let replay: LogReplay | undefined;
    await this.stageWith(job, { ...snapshot, sizeBytes }, signal, async (target, hold) => {
      const wrote = this.#parts.copies.count(job.name, ownBytes);
      await repository.restore(snapshot.id, target, hold.signal, { wrote });
      await requireVersion(this.#parts.logFiles, target, job.guard, hold.signal);
      if (log === undefined) return;
      hold.report({ text: 'replaying the log', doneBytes: 0, totalBytes: 0 });
      replay = await log.run(target, hold.signal);
    });
    return newBackupResult({ snapshots: [snapshot], replay });
  }

  /** Stages the companions within the job's own volume, so that they are complete once that is. */
  async #stageDump(
    repository: Repository,
    { job, load, snapshot }: { job: RestoreVolumeJob; load: DumpLoading; snapshot: BackupSnapshot },
    signal: AbortSignal,
  ): Promise<void> {
    const { copies, files } = this.#parts;
    const root = (await copies.remappedRoot(signal)) ?? { uid: 0, gid: 0 };
    const { uid = 0, gid = 0 } = numericUser(load.service?.assignment?.spec?.container?.user) ?? {};
    const owner = { uid: root.uid + uid, gid: root.gid + gid };
    const directories = new Map<string, string>();
    const stageAll = (
      one: RestoreVolumeJob,
      rest: readonly RestoreVolumeJob[],
      outer: AbortSignal,
    ): Promise<void> =>
      this.stageWith(one, snapshot, outer, async (target, hold) => {
        directories.set(one.name, await files.fillEmpty(target, owner));
        const [next, ...others] = rest;
        if (next !== undefined) {
          await this.discard(next, hold.signal);
          return await stageAll(next, others, hold.signal);
        }
        hold.report({ text: 'loading the dump', totalBytes: snapshot.sizeBytes });
        const read = (inner: AbortSignal): AsyncIterable<Uint8Array> =>
          refuseEmpty(repository.dump(snapshot.id, snapshot.fileName, inner), hold);
        await loadDump(this.#parts, { load, directories, read }, hold.signal);
      });
    await stageAll(job, load.companions.map(newRestoreVolumeJob), signal);
  }

  /** Does nothing if the operation has staged the volume already. */
  stageWith(
    job: RestoreVolumeJob,
    { id = noSnapshot, what = 'the snapshot', sizeBytes }: Content,
    outer: AbortSignal,
    fill: Fill,
  ): Promise<void> {
    const { copies, files, paths } = this.#parts;
    return this.#hold(job.name, outer, async (hold) => {
      const { signal } = hold;
      const stagePath = (at: PathTarget): Promise<void> =>
        paths.stage(at, sizeBytes, (target) => fill(target, hold), signal);
      if (isHostPath(job.name)) return await stagePath(job);
      if (job.isDevice) return await this.#fillDevice(job, hold, stagePath);
      const existing = await this.#target(job, signal);
      if (existing !== undefined) await this.#checkReplaceable(existing, job, signal);
      await copies.refuseForeignUser(job.name, signal);
      const staged = existing && (await files.staged(existing));
      if (staged?.operationId === job.operationId) return;
      requireFreeId(existing, job);
      if (existing !== undefined) await files.discard(existing);
      using _ =
        existing?.pairId === undefined ? await copies.claim(what, sizeBytes, signal) : undefined;
      const volume = existing ?? (await this.#create(job, signal));
      // A swap marks a stale copy as incoming, so the mark says nothing after an earlier attempt.
      const replacesPartial =
        job.recover && staged === undefined && volume.record?.state === CopyState.copyIncoming;
      const { operationId, keepAs } = job;
      await files.stage(
        volume,
        { operationId, snapshotId: id, replacesPartial, keepAs },
        (target) =>
          fillWithin(this.#parts, { volume, sizeBytes }, signal, (inner) =>
            fill(target, { ...hold, signal: inner }),
          ),
      );
    });
  }

  #placePath(job: RestoreVolumeJob, outer: AbortSignal): Promise<void> {
    return this.#hold(job.name, outer, async (hold) => {
      await hold.excludeContainers();
      await this.#parts.paths.place(job, hold.signal);
    });
  }

  /** Nothing keeps a container from the staged files, so the tasks stop first, and the files go in place at once. Without `stage`, it only checks. */
  async #fillDevice(
    job: RestoreVolumeJob,
    hold: Hold,
    stage?: (target: PathTarget) => Promise<void>,
  ): Promise<void> {
    const { copies, paths } = this.#parts;
    const { name, labels, options } = job;
    const { signal } = hold;
    // The host creates a missing volume, and then refuses to describe it.
    await unlessCode(
      'failedPrecondition',
      copies.host.create(name, Object.fromEntries(labels), signal, Object.fromEntries(options)),
    );
    await using device = await copies.host.openDevice?.(name, signal);
    if (device === undefined) throw refused(`volume ${name} on the node is not on a local device`);
    const target = { ...job, name: device.directory };
    await paths.check(target, signal).catch((error: unknown) => {
      if (!isShoalError(error, 'failedPrecondition')) throw error;
      throw lastingRefusal(
        `Shoal never overwrites a device, and that of volume ${name} has files: keep its service off the node, and move them away`,
      );
    });
    if (stage === undefined) return;
    await awaitStop(this.#parts, name, hold);
    await stage(target);
    await paths.place(target, signal);
  }

  /** Returns the node's copy, if it has one. Throws for a host path and for an outdated request. */
  async #target(job: RestoreVolumeJob, signal: AbortSignal): Promise<HostVolume | undefined> {
    const { name, lineage, generation } = job;
    if (isHostPath(name))
      throw lastingRefusal(
        `Shoal never overwrites a host path, so ${name} has no replaced content`,
      );
    const volume = await this.#parts.copies.host.find(name, signal);
    requirePair(volume, job);
    if (volume?.record === undefined) return volume;
    const isRelated = volume.record.lineage === lineage;
    if (isRelated && volume.record.generation > generation)
      throw refused(`the copy of volume ${name} on the node is newer than this restore`);
    if (job.recover) return volume;
    if (!isRelated) throw refused(`the copy of volume ${name} on the node is not the home`);
    isLiveAt(volume, job);
    return volume;
  }

  async #stagedTarget(
    job: RestoreVolumeJob,
    signal: AbortSignal,
  ): Promise<{ readonly volume: HostVolume; readonly isSwapped: boolean }> {
    const volume = await this.#target(job, signal);
    if (volume && isUndone(volume, job)) return { volume, isSwapped: true };
    const staged = volume && (await this.#parts.files.staged(volume));
    if (volume === undefined || staged?.operationId !== job.operationId)
      throw refused(`the restored files of volume ${job.name} are no longer on the node`);
    return { volume, isSwapped: staged.isSwapped };
  }

  /** On a node that is not the home, only an empty, a partial or a stale copy may be replaced. */
  async #checkReplaceable(
    volume: HostVolume,
    job: RestoreVolumeJob,
    signal: AbortSignal,
  ): Promise<void> {
    const { copies, files } = this.#parts;
    await files.settle(volume);
    if (job.onlyEmpty) await requireEmpty(copies, job.name, signal);
    if (!job.recover) return;
    const record = volume.record?.lineage === job.lineage ? volume.record : undefined;
    if (record?.state === CopyState.copyIncoming) return;
    if (record?.state === CopyState.copySealed) {
      const { fingerprint } = await copies.host.measure(volume, signal);
      if (fingerprint === record.sealedFingerprint) return;
    }
    // `settle` may have brought the content back.
    if ((await copies.host.find(job.name, signal))?.isEmpty === true) return;
    throw lastingRefusal(
      `the node has a diverged copy of volume ${job.name}, which may hold newer data: keep it with shoal volume adopt, or remove it with shoal volume rm --node`,
    );
  }

  async #checkFits(
    snapshot: StoredSnapshot,
    job: RestoreVolumeJob,
    signal: AbortSignal,
  ): Promise<void> {
    const { id, fileName } = describeSnapshot(snapshot);
    const short = id.slice(0, 8);
    if (fileName !== '')
      throw refused(
        job.loadRefusal ||
          `snapshot ${short} is a dump: upgrade all managers, and restore it again`,
      );
    const { idMapping } = await this.#parts.copies.host.storage(signal);
    if (factOf(snapshot, 'ids') !== asTagValue(idMapping))
      throw lastingRefusal(
        `snapshot ${short} comes from an engine with another userns-remap setting, so its files would have the wrong owners: load it with "shoal volume export --snapshot" and "shoal volume import"`,
      );
  }

  async #create(job: RestoreVolumeJob, signal: AbortSignal): Promise<HostVolume> {
    const labels = Object.fromEntries(job.labels);
    const volume = await this.#parts.copies.host.create(job.name, labels, signal);
    if (job.recover && volume.isEmpty) await this.#markIncoming(volume, job, signal);
    return volume;
  }

  #markIncoming(volume: HostVolume, job: RestoreVolumeJob, signal: AbortSignal): Promise<void> {
    const { lineage, generation } = job;
    const record = { lineage, generation, state: CopyState.copyIncoming, sealedFingerprint: '' };
    return this.#parts.copies.host.writeRecord(volume, record, signal);
  }
}

/** @throws ShoalError `conflict` if the node's copy has data, which an import without the flag must not replace */
export async function requireEmpty(
  copies: LocalCopies,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  if ((await copies.host.find(name, signal))?.isEmpty === false)
    throw new ShoalError(
      'conflict',
      `volume ${name} already has data: "shoal volume import --overwrite" replaces it`,
    );
}

/** Each start of restic takes half a second, so the full id that a manager sends is not looked up in a listing. */
async function readSnapshot(
  repository: Repository,
  wanted: string,
  signal: AbortSignal,
): Promise<StoredSnapshot> {
  const found = /^[\da-f]{64}$/.test(wanted)
    ? await repository.snapshot?.(wanted, signal)
    : undefined;
  return found?.tags.includes(validTag) ? found : await findSnapshot(repository, wanted, signal);
}

/** True if an earlier attempt of a stack's undo has swapped this volume. */
function isUndone(
  volume: HostVolume | undefined,
  { replacedId, keepAs }: RestoreVolumeJob,
): boolean {
  const ids = volume?.replaced?.map(({ id }) => id) ?? [];
  return replacedId !== '' && ids.includes(keepAs) && !ids.includes(replacedId);
}

function requireFreeId(volume: HostVolume | undefined, { name, keepAs }: RestoreVolumeJob): void {
  const isTaken = volume?.replaced?.some(({ id }) => id === keepAs) === true;
  if (keepAs !== '' && (isTaken || replacedAtMs(keepAs) === undefined))
    throw refused(`volume ${name} cannot keep its content as ${keepAs}: try again`);
}
