// What backups need from the host. Every method throws `ShoalError`s with a message for users that holds no secret.
import type { RemappedRoot } from '../../common/pure/volumes/id-mapping.ts';
import type { Reclaimer } from '../../common/ports/disk-room.ts';
import type { HostVolume } from '../../proto/ports/volume-host.ts';
import type { ResticRepository, SnapshotEntry, SnapshotPathJob } from '../../proto/gen/backups.ts';
import type { RepositoryChecker } from './check-port.ts';
import type { LogFiles } from './rewind/port.ts';
import type { ShadowCopies } from './shadow-port.ts';
import type { CopySnapshots } from '../../proto/ports/copy-snapshots.ts';
import type { PairSpace } from '../../common/pure/standby/pair-space.ts';
import type { Wrote } from '../volumes/local-copies.ts';

export interface BackupPorts {
  /** Nothing is contacted until a method of the result is called. */
  readonly repository: (access: ResticRepository) => Repository;
  /** See `BackupResult.storageHost`. It never throws. */
  readonly storageHostOf: (location: string) => Promise<string>;
  readonly checker: (access: ResticRepository) => RepositoryChecker;
  /** Free what restic and unfinished checkpoints keep. */
  readonly caches?: readonly Reclaimer[];
  /** Creates a temporary directory. @throws ShoalError `diskFull` unless `sizeBytes` fit */
  readonly scratch: (
    sizeBytes: number,
    signal: AbortSignal,
  ) => Promise<AsyncDisposable & { readonly path: string }>;
  /** Removes the scratch space of an earlier daemon's checks. */
  readonly clearScratch: () => Promise<void>;
  readonly containers: BackupContainers;
  readonly files: BackupFiles;
  readonly logFiles: LogFiles;
  readonly archives: Archives;
  readonly shadows: ShadowCopies;
  /** Absent on a node that holds no standbys. */
  readonly copySnapshots?: CopySnapshots | undefined;
  readonly paths: PathFiles;
  /** Runs `sh -c command` in a container. Throws unless it has read all of `input` and exited with 0. */
  readonly feed: (feeding: Feeding, signal: AbortSignal) => Promise<void>;
}

export interface Feeding {
  readonly containerId: string;
  readonly command: string;
  readonly input: AsyncIterable<Uint8Array>;
  /** Gets each line of the command's error output, and may throw. */
  readonly checkError: (line: string) => void;
}

export interface PathTarget {
  readonly name: string;
  readonly operationId: string;
}

/** Restores a host path that is absent or holds no file, and refuses any other. Each step can be repeated. */
export interface PathFiles {
  /** Refuses if the path has files that are not this restore's. */
  check(target: PathTarget, signal: AbortSignal): Promise<void>;
  /** `fill` writes the new content as the only entry of `target`. */
  stage(
    path: PathTarget,
    sizeBytes: number,
    fill: (target: string) => Promise<void>,
    signal: AbortSignal,
  ): Promise<void>;
  place(path: PathTarget, signal: AbortSignal): Promise<void>;
  discard(path: PathTarget, signal: AbortSignal): Promise<void>;
}

export interface Unpacking {
  readonly volume: HostVolume;
  /** Gets the directory with the archive's files as its only entry. */
  readonly target: string;
  readonly archive: AsyncIterable<Uint8Array>;
  /** See `ImportVolumeJob`. */
  readonly keepsPrivileges: boolean;
  readonly root: RemappedRoot | undefined;
}

/** Reads and writes tar archives, and reaches nothing outside the one directory. An archive has the ids that containers see, and `root` says how they lie on the disk. */
export interface Archives {
  /** Throws unless the archive is whole and has files. Returns the name of its only top entry if that is a directory, or no text. */
  unpack(unpacking: Unpacking, signal: AbortSignal): Promise<string>;
  /** Lists a path of a directory that does not change, as `listFiles` does. @throws ShoalError `notFound` */
  entries(
    directory: string,
    job: Pick<SnapshotPathJob, 'path' | 'isRecursive'>,
    signal: AbortSignal,
  ): AsyncIterable<SnapshotEntry>;
  /** Packs the directory, or only `path` in it. Returns false if a file changed while it was read. */
  pack(
    volume: Pick<HostVolume, 'directory'> & Pick<Unpacking, 'root'> & { readonly path?: string },
    write: (bytes: Uint8Array) => Promise<void>,
    signal: AbortSignal,
  ): Promise<boolean>;
}

export interface StoredSnapshot {
  readonly id: string;
  /** The id that it had before its tags were changed, or empty. */
  readonly originalId: string;
  readonly timeMs: number;
  readonly hostname: string;
  readonly tags: readonly string[];
}

export interface SavedSnapshot {
  /** May be a prefix of the full id. */
  readonly id: string;
  readonly sizeBytes: number;
  /** What restic said about the files that it could not read. Empty if the snapshot is complete. */
  readonly gaps: string;
}

export interface TreeSource {
  readonly directory: string;
  readonly tag: string;
  /** Files whose metadata equals that in this snapshot are not read. Empty to read all. */
  readonly parentId: string;
  /** Compares only size and mtime with the parent, because the files of a copy have new inodes and ctimes. */
  readonly isCopy?: boolean;
  readonly progress: (doneBytes: number, totalBytes: number) => void;
  /** As in `LockWait`. Without it, another restic's exclusive lock fails the call. */
  readonly waiting?: ((text: string) => void) | undefined;
}

/** How a backup waits while another restic has an exclusive lock. */
export interface LockWait {
  /** Gets a text for users that names the holder. */
  readonly waiting?: (text: string) => void;
  /** By default an hour. */
  readonly waitMaxMs?: number;
}

export interface FileSource extends LockWait {
  readonly fileName: string;
  readonly tag: string;
  /** Must end when `signal` aborts. If it throws, so does the call. */
  readonly content: (signal: AbortSignal) => AsyncIterable<Uint8Array>;
}

/**
 * One restic repository. `setTags`, `remove` and `prune` throw `tooBusy` while another restic has a
 * lock. On append-only storage, `setTags` leaves the old snapshot, and the others throw `notImplemented`.
 */
export interface Repository {
  /** All snapshots, oldest first. Undefined only if the storage says that there is no repository. */
  snapshots(signal: AbortSignal): Promise<readonly StoredSnapshot[] | undefined>;
  /** Reads the snapshot with this full id, which is faster than a listing. Undefined if that fails. */
  snapshot?(id: string, signal: AbortSignal): Promise<StoredSnapshot | undefined>;
  create(signal: AbortSignal): Promise<void>;
  saveTree(source: TreeSource, signal: AbortSignal): Promise<SavedSnapshot>;
  saveFile(source: FileSource, signal: AbortSignal): Promise<SavedSnapshot>;
  /** Replaces the snapshot with one that has these tags and a new id. */
  setTags(id: string, tags: readonly string[], signal: AbortSignal): Promise<void>;
  /** Removes snapshots but not their data. */
  remove(ids: readonly string[], signal: AbortSignal): Promise<void>;
  /** Removes the data that no snapshot needs. */
  prune(signal: AbortSignal): Promise<void>;
  /** Writes the directory that `saveTree` stored into `target`, as its only entry, or `only` one path of `entries`. @throws ShoalError `corrupt` if the snapshot is damaged */
  restore(id: string, target: string, signal: AbortSignal, more?: RestoreOptions): Promise<void>;
  /** The disk space that `restore` needs, which is less than `sizeBytes` for sparse files. */
  restoredBytes(part: SnapshotPart, signal: AbortSignal): Promise<number>;
  /** Lists a path and what it holds. Paths start with a slash and the name of the directory that `saveTree` stored. */
  entries(job: SnapshotPathJob, signal: AbortSignal): AsyncIterable<SnapshotEntry>;
  dump(id: string, fileName: string, signal: AbortSignal): AsyncIterable<Uint8Array>;
}

/** A snapshot, or `only` one of its paths, with the sum of its files' sizes. */
export type SnapshotPart = Readonly<{ id: string; sizeBytes: number; only?: string | undefined }>;

export type RestoreOptions = Readonly<{ only?: string; wrote?: Wrote }>;

/** A container that the engine has not resumed after its pause. The kernel may have thawed it. */
export interface LeftoverPause {
  readonly id: string;
  readonly isFrozen: boolean;
}

/** The engine calls that only backups make. */
export interface BackupContainers {
  /** Pauses running containers until the result is disposed of. They also resume if the daemon dies, or soon after `limitMs`. */
  pause(ids: readonly string[], limitMs: number, signal: AbortSignal): Promise<AsyncDisposable>;
  /** Lists the leftovers, also those of an earlier daemon, and resumes them in the background. */
  resumeLeftovers(): Promise<readonly LeftoverPause[]>;
  /** Whether this daemon's pause holds a container, whatever the engine shows. False for a leftover, and undefined if only the engine knows. */
  isHeld(id: string): boolean | undefined;
  /** True if the engine has mounted the named volume since that wall time, also for a container that is gone. */
  wasMounted(name: string, sinceMs: number, signal: AbortSignal): Promise<boolean>;
  /** Runs `sh -c command` in a container and streams its output. Throws at the end unless it exits with 0. */
  output(containerId: string, command: string, signal: AbortSignal): AsyncIterable<Uint8Array>;
}

/** The `snapshotId` of files that come from no snapshot. */
export const noSnapshot: string = '0'.repeat(64);

/** A restore that has filled its directory. */
export interface StagedRestore {
  readonly operationId: string;
  readonly snapshotId: string;
  /** See `RestoreVolumeJob`. */
  readonly keepAs?: string | undefined;
}

/** The file operations of backups and restores. A restore works in a directory beside the volume's. */
export interface BackupFiles {
  /** Creates an empty directory as the only entry of `target`, and returns its path. */
  fillEmpty(target: string, owner: RemappedRoot | undefined): Promise<string>;
  /** Measures the file system that holds the volume. */
  space(volume: HostVolume): Promise<PairSpace>;
  /** Gives each file whose ctime is at least `sinceMs` a new one, and returns false if it may have missed any. */
  renewChangeTimes(volume: HostVolume, sinceMs: number, signal: AbortSignal): Promise<boolean>;
  /** Also after its swap, until `discard`. */
  staged(
    volume: HostVolume,
  ): Promise<(StagedRestore & { readonly isSwapped: boolean }) | undefined>;
  /** Lets `fill` write the new content durably. A failure leaves nothing behind. Call `discard` first. With `replacesPartial`, the old content is not kept. */
  stage(
    volume: HostVolume,
    restore: StagedRestore & { readonly replacesPartial?: boolean },
    fill: (target: string) => Promise<void>,
  ): Promise<void>;
  /** Stages one of `volume.replaced`, which stays where it is until the swap. Call `discard` first. */
  stageReplaced(
    volume: HostVolume,
    operationId: string,
    id: string,
    keepAs?: string,
  ): Promise<void>;
  /** Deletes one of `volume.replaced`. */
  removeReplaced(volume: HostVolume, id: string): Promise<void>;
  /** Makes the staged content the volume's. */
  swap(volume: HostVolume): Promise<void>;
  /** True from the beginning of a swap until `settle`. */
  isUnsettled(volume: HostVolume): Promise<boolean>;
  /** Undoes half a swap, or after a whole one adds the old content to `volume.replaced`, unless it is empty. */
  settle(volume: HostVolume): Promise<void>;
  /** True if a restore was interrupted at a step that has left files behind. */
  hasLeftovers(volume: HostVolume): Promise<boolean>;
  /** Settles, and removes whatever a restore has left beside the volume, except `volume.replaced`. */
  discard(volume: HostVolume): Promise<void>;
}
