import { rootOfMapping, type RemappedRoot } from '../../common/pure/volumes/id-mapping.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { DiskRoom } from '../../common/ports/disk-room.ts';
import type {
  HostVolume,
  StoredRecord,
  VolumeHost,
  VolumeStorage,
} from '../../proto/ports/volume-host.ts';
import { refused, ShoalError } from '../../common/pure/errors.ts';
import { TaskGroup } from '../../common/run/task-group.ts';
import { Wakeup } from '../../common/run/wakeup.ts';
import { CopyState, type CopyRecord } from '../../proto/gen/objects.ts';
import { newCopyActivity, type CopyActivity } from '../../proto/gen/volumes.ts';
import { foreignUsers, isTaskOf, mounts } from './users.ts';
import { lacksData } from '../../common/pure/volumes/vanished-data.ts';
import { errorOf } from '../../common/run/failures.ts';

export interface LocalCopiesParts {
  readonly nodeId: string;
  readonly host: VolumeHost;
  readonly room: DiskRoom;
  /** Called when a job has ended, because it may have changed a copy or its record. */
  readonly changed: () => void;
}

export interface HoldOptions {
  /** What the job does, for users, such as `copying, pass 2`. */
  readonly activity: string;
  /** Aborts the job that holds the copy instead of waiting for its normal end. */
  readonly preempt: boolean;
}

/** A job's exclusive access to one copy. */
export interface Hold {
  /** Aborts with the caller's signal, or with `cancelled` when another job preempts this one. */
  readonly signal: AbortSignal;
  /** Updates what `InspectVolumes` shows. */
  report(activity: Partial<CopyActivity>): void;
  /**
   * Call this before sealing, overwriting or removing the copy. Until the job ends, a task that is
   * to start on the copy preempts the job first. Without this call, tasks start beside the job.
   * @throws ShoalError `failedPrecondition` if a container runs or starts on the copy
   */
  excludeContainers(): Promise<void>;
  /** Until the result is disposed of, any job that wants the copy preempts this one. */
  givingWay(): Disposable;
}

/** Finishes or undoes interrupted work that has left a copy unfit for a task, such as half a restore. */
export interface CopyRepair {
  isNeeded(volume: HostVolume, signal: AbortSignal): Promise<boolean>;
  /** Runs while the copy is held. */
  run(volume: HostVolume, signal: AbortSignal): Promise<void>;
}

/** A home's lineage and generation, and whether its copy had data. */
export type Generation = Pick<CopyRecord, 'lineage' | 'generation'> & {
  readonly hadData?: boolean;
};

/** Called with the bytes that a job has written since the last call. */
export type Wrote = (bytes: number) => void;

interface Holder {
  readonly group: TaskGroup;
  activity: CopyActivity;
  excludesContainers: boolean;
  givesWay: boolean;
}

/** The node's copies of volumes. It lets one job at a time work on a copy. */
export class LocalCopies {
  readonly host: VolumeHost;
  readonly room: DiskRoom;
  readonly #parts: LocalCopiesParts;
  readonly #holders = new Map<string, Holder>();
  readonly #released = new Wakeup();
  /** The copies on which a container is being created or started, once for each container. */
  readonly #launches = new Set<{ readonly name: string }>();

  constructor(parts: LocalCopiesParts) {
    this.host = parts.host;
    this.room = parts.room;
    this.#parts = parts;
  }

  /** Claims room for new content on the disk of the volumes. @throws ShoalError `diskFull` */
  async claim(what: string, bytes: number, signal: AbortSignal, inodes = 0): Promise<Disposable> {
    const { directory: path } = await this.host.storage(signal);
    return await this.room.claim({ work: 'data', what, wants: [{ path, bytes, inodes }] }, signal);
  }

  /** Like `host.storage`, but `bytes` count as free if `claim` could free them. */
  async storageFor(bytes: number, signal: AbortSignal): Promise<VolumeStorage> {
    const storage = await this.host.storage(signal);
    if (bytes <= storage.freeBytes) return storage;
    const wants = [{ path: storage.directory, bytes }];
    const refusal = await this.room.refusal({ work: 'data', what: 'it', wants }, signal);
    return refusal === undefined ? { ...storage, freeBytes: bytes } : storage;
  }

  /** Runs `job` once no other job holds the copy. The copy need not exist. `job` must end when its signal aborts. */
  async hold<T>(
    name: string,
    { activity, preempt }: HoldOptions,
    signal: AbortSignal,
    job: (hold: Hold) => Promise<T>,
  ): Promise<T> {
    signal.throwIfAborted();
    while (this.#holders.has(name)) {
      const other = this.#holders.get(name);
      if (preempt || other?.givesWay) other?.group.abort(preempted(name, activity));
      await this.#released.next(signal);
    }
    await using group = new TaskGroup(signal);
    const holder = {
      group,
      activity: newCopyActivity({ text: activity }),
      excludesContainers: false,
      givesWay: false,
    };
    this.#holders.set(name, holder);
    try {
      return await job({
        signal: group.signal,
        report: (change) => {
          holder.activity = { ...holder.activity, isWaiting: false, ...change };
        },
        excludeContainers: () => this.#excludeContainers(name, holder),
        givingWay: () => {
          holder.givesWay = true;
          this.#released.notify();
          return { [Symbol.dispose]: () => void (holder.givesWay = false) };
        },
      });
    } finally {
      this.#holders.delete(name);
      this.#released.notify();
      this.#parts.changed();
    }
  }

  /** Has the inventory look again. No event of the engine tells that a host path has gone or is back. */
  refresh(): void {
    this.#parts.changed();
  }

  /** Starts the count of bytes in the activity of the job that holds the copy. */
  count(name: string, totalBytes: number): Wrote {
    const holder = this.#holders.get(name);
    let doneBytes = 0;
    return (bytes) => {
      doneBytes += bytes;
      if (holder) holder.activity = { ...holder.activity, doneBytes, totalBytes };
    };
  }

  /** What the job that holds the copy is doing; undefined if no job holds it. */
  activityOf(name: string): CopyActivity | undefined {
    return this.#holders.get(name)?.activity;
  }

  /** Undefined unless the engine runs with `userns-remap`. */
  async remappedRoot(signal: AbortSignal): Promise<RemappedRoot | undefined> {
    return rootOfMapping((await this.host.storage(signal)).idMapping);
  }

  /** The name of a running container that mounts the copy and is not a task of this node. */
  async foreignUser(name: string, signal: AbortSignal): Promise<string | undefined> {
    const foreign = foreignUsers(await this.host.users(signal), this.#parts.nodeId);
    return foreign.find((user) => mounts(user, name))?.containerName;
  }

  async refuseForeignUser(name: string, signal: AbortSignal): Promise<void> {
    const foreign = await this.foreignUser(name, signal);
    if (foreign !== undefined) throw usedBy(name, foreign);
  }

  /**
   * The container that must stop before the copy first becomes a home, such as one left by Compose.
   * The managers cannot tell for a host path, which is in the inventory only once it has a record.
   * A copy on which a task already runs has no such container.
   */
  async formerOwner(
    { name, record, isHidden }: HostVolume,
    home: Generation,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    if (record?.lineage === home.lineage || isHidden === true) return undefined;
    const all = await this.host.users(signal);
    const users = all.filter((user) => user.isRunning && mounts(user, name));
    if (users.some((user) => isTaskOf(user, this.#parts.nodeId))) return undefined;
    return users[0]?.containerName;
  }

  /** Reads the copy now. True if it has exactly the files that were shipped into it, so that replacing it loses nothing. */
  async isReplaceable(volume: HostVolume, signal: AbortSignal): Promise<boolean> {
    return (await this.host.contents?.(volume, signal))?.isReplaceable === true;
  }

  /** True while the job that holds the copy has called `excludeContainers`. */
  excludesContainers(name: string): boolean {
    return this.#holders.get(name)?.excludesContainers === true;
  }

  /** Makes `excludeContainers` fail until the result is disposed of, because the engine does not list a starting container as running. */
  noteLaunch(name: string): Disposable {
    const launch = { name };
    this.#launches.add(launch);
    return {
      [Symbol.dispose]: () => {
        this.#launches.delete(launch);
      },
    };
  }

  async #excludeContainers(name: string, holder: Holder): Promise<void> {
    if ([...this.#launches].some((launch) => launch.name === name))
      throw refused(`a task is starting on volume ${name}`);
    holder.excludesContainers = true;
    const users = await this.host.users(holder.group.signal);
    const user = users.find((each) => each.isRunning && mounts(each, name));
    if (user !== undefined) throw usedBy(name, user.containerName);
    holder.group.signal.throwIfAborted();
  }
}

/** Like `hold.excludeContainers`, but waits for the containers that a manager is stopping. */
export async function awaitStop(
  { copies, clock }: { readonly copies: LocalCopies; readonly clock: Clock },
  name: string,
  hold: Hold,
): Promise<void> {
  await copies.refuseForeignUser(name, hold.signal);
  while (await errorOf(hold.excludeContainers(), hold.signal)) await clock.sleep(250, hold.signal);
}

export function usedBy(name: string, containerName: string): ShoalError {
  return refused(`container ${containerName} uses volume ${name}`);
}

/** True when the home had data, and this is not the copy that held it. */
export function isVanished(volume: HostVolume | undefined, home: Generation): boolean {
  return lacksData(home, volume && { ...volume, empty: volume.isEmpty });
}

/** @throws ShoalError `failedPrecondition` if `isVanished` */
export function requireData(volume: HostVolume, home: Generation): void {
  if (isVanished(volume, home))
    throw refused(`the data of ${volume.name} has vanished from the node`);
}

/**
 * Tells whether the copy's record already says that it is the home of this generation.
 * @throws ShoalError `failedPrecondition` if the record shows that the generation is outdated, or the data has vanished
 */
export function isLiveAt(volume: HostVolume, home: Generation): boolean {
  requireData(volume, home);
  const { name, record } = volume;
  if (record?.lineage !== home.lineage || record.generation < home.generation) return false;
  if (record.generation === home.generation && record.state === CopyState.copyLive) return true;
  const reason = {
    [CopyState.copyLive]: 'belongs to a newer home',
    [CopyState.copySealed]: 'was given up by a move',
    [CopyState.copyIncoming]: 'is incomplete, because a move or a restore has not finished',
  }[record.state];
  const generations = `the copy has generation ${record.generation}, the request ${home.generation}`;
  throw refused(`the copy of volume ${name} on this node ${reason} (${generations})`);
}

export function liveRecord({ lineage, generation }: Generation): StoredRecord {
  return { lineage, generation, state: CopyState.copyLive, sealedFingerprint: '' };
}

function preempted(name: string, activity: string): ShoalError {
  return new ShoalError('cancelled', `other work on volume ${name} took over: ${activity}`);
}
