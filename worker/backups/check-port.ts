// What the checks of a repository need from the host. Errors are as in `port.ts`.
import type { HostVolume } from '../../proto/ports/volume-host.ts';
import type { BackupSnapshot, ReadDataJob, BackupResult } from '../../proto/gen/backups.ts';
import type { Replay } from './rewind/port.ts';

/** What one `restic check` has found. */
export interface Scan {
  /** Packs that the index lists, and that are missing or have another size. The ids may be abbreviated. */
  readonly lostPacks: ReadonlySet<string>;
  /** Blobs that snapshots need and the index lacks: each such tree, and one data blob for each directory. */
  readonly lostBlobs: ReadonlySet<string>;
  /** Packs and snapshot files that seem corrupt, as paths in the repository. */
  readonly suspectFiles: ReadonlySet<string>;
  readonly hasCorruptIndex: boolean;
  /** A directory's listing cannot be decrypted. Only reading the data tells which pack holds it. */
  readonly hasCorruptTree: boolean;
  /** There are packs that the index does not list. That alone is no damage. */
  readonly hasUnlistedPacks: boolean;
}

/** Examines and repairs one restic repository. No method trusts the node's cache, and only the repairs take a lock. */
export interface RepositoryChecker {
  /** The repository's id. Empty if the storage says that there is none. */
  identify(signal: AbortSignal): Promise<string>;
  /** Checks the structure, and reads a part of the data if one is given. Throws for a failure that shows no damage. */
  scan(data: ReadDataJob | undefined, signal: AbortSignal): Promise<Scan>;
  /** Downloads the files, and returns those that exist and do not have the hash in their name. */
  corruptAmong(files: readonly string[], signal: AbortSignal): Promise<readonly string[]>;
  /** Takes corrupt files out of the repository, and keeps a copy. Throws like `rebuildIndex`, and if this restic cannot. */
  setAside(files: readonly string[], signal: AbortSignal): Promise<void>;
  /** @throws ShoalError `permissionDenied` if the storage refuses to delete a file */
  rebuildIndex(signal: AbortSignal): Promise<void>;
  /** The ids of the snapshots that need one of these objects, or a tree that cannot be read. Undefined if restic cannot tell. */
  snapshotsUsing(
    kind: 'blob' | 'pack',
    ids: readonly string[],
    signal: AbortSignal,
  ): Promise<ReadonlySet<string> | undefined>;
  /** Restores into scratch space, and throws unless each file has the snapshot's hashes. Finds how `volume` differs, and then runs `log` there. */
  testRestore(
    snapshot: BackupSnapshot,
    volume: HostVolume | undefined,
    signal: AbortSignal,
    log?: Replay,
  ): Promise<Pick<BackupResult, 'difference' | 'replay'>>;
}
