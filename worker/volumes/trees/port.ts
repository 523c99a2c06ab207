import type { Reclaimer } from '../../../common/ports/disk-room.ts';
import type { HostVolume } from '../../../proto/ports/volume-host.ts';
import type { TreeEntry } from '../../../common/pure/stacks/file-tree.ts';
import type { Ownership } from '../../../common/pure/volumes/mount-owners.ts';

export interface FileWork {
  readonly signal: AbortSignal;
  readonly progress?: ((message: string) => void) | undefined;
}

/**
 * What an update of a writable copy does with a path that a container has changed too.
 * - `start`: it leaves the path, and reports a conflict.
 * - `deploy`: it moves an ordinary file aside, and places the project's version.
 * - `rollback`: it does the same, but places the container's version that the undone deploy has kept.
 * - `accepted`: it does what `deploy` does, also to a database, an open file or a directory.
 */
export type CopyMode = 'start' | 'rollback' | 'deploy' | 'accepted';

/** One variant of a tree. Its entries are loaded only if the node lacks it. */
export interface TreeSource extends Pick<FileWork, 'progress'> {
  /** Equal for equal entries. */
  readonly version: string;
  /** Versions that are probably cached and similar, the best first. */
  readonly earlier?: readonly string[];
  readonly mode?: CopyMode;
  /** Is recorded with the versions that the update moves aside. */
  readonly deployId?: string;
  /** The versions that this failed deploy has moved aside return first, whatever is in their place. */
  readonly undoneDeployId?: string;
  /** Gets the paths that only the mode `accepted` replaces, before a copy changes. It may throw. */
  readonly checkGuarded?: (paths: readonly string[]) => void;
  /** Fetches only what differs from `present`. */
  readonly load: (present?: readonly TreeEntry[]) => Promise<readonly TreeEntry[]>;
}

export interface CopyUpdate {
  /** The paths that were left alone because a container has changed them or, as a remark then says, holds them open. */
  readonly conflicts: readonly string[];
  /** The paths to which a container's versions were moved. */
  readonly kept: readonly string[];
  /** For a tree that is one file: the host path to mount. */
  readonly file: string | undefined;
}

/**
 * The files behind a node's file trees. Owners are a container's ids. Only one call at a time may
 * work on a volume. Methods throw `ShoalError`s with a message for users.
 */
export interface TreeHost {
  sha256(bytes: Uint8Array): Promise<string>;
  /** True if the host path exists and is not a directory. */
  isFile(path: string): Promise<boolean>;
  /** Returns the cached copy, which it first writes if necessary. */
  cached(source: TreeSource, signal: AbortSignal): Promise<{ path: string; isFile: boolean }>;
  /** Removes the cached copies that `mounted` does not list and that were not asked for within `idleMs`. */
  sweep(
    mounted: () => Promise<readonly string[]>,
    idleMs: number,
    signal: AbortSignal,
  ): Promise<void>;
  /** Removes them sooner when the disk is short. */
  reclaimer?(mounted: (signal: AbortSignal) => Promise<readonly string[]>): Reclaimer;
  /** Unlike `HostVolume.isEmpty`, it throws if the volume cannot be read. */
  isEmpty(volume: HostVolume): Promise<boolean>;
  /** Fills an empty volume atomically and durably. No container may run on it. */
  seed(volume: HostVolume, entries: readonly TreeEntry[], work: FileWork): Promise<void>;
  /** Does the slow part of `updateCopy` in advance, and changes nothing in the volume. */
  prepareCopy(volume: HostVolume, source: TreeSource, signal: AbortSignal): Promise<void>;
  /** Brings a writable copy to this version, and deletes nothing that a container has written. */
  updateCopy(volume: HostVolume, source: TreeSource, signal: AbortSignal): Promise<CopyUpdate>;
  /** Gives the directory at a relative path an owner and a mode, if it is empty and no container has chosen others. */
  own(volume: HostVolume, path: string, wanted: Ownership, signal: AbortSignal): Promise<void>;
  /** Creates the missing directories of a relative path. It stops at anything else, such as a link. */
  makeDirectories(volume: HostVolume, path: string, signal: AbortSignal): Promise<void>;
}
