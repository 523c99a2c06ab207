import type { VolumeUser } from '../../common/ports/engine-api.ts';
import type { CopyRecord, KeptCopy, SeenDatabase, VolumeCopy } from '../gen/objects.ts';
import type { CopyDigest } from '../gen/volumes.ts';

/** A copy's record as its node stores it. */
export interface StoredRecord extends CopyRecord {
  /** `TreeUsage.fingerprint` at the time the copy was sealed; empty for any other state. */
  readonly sealedFingerprint: string;
}

/** A named volume of the `local` driver without a `device` option, a mounted pair, or a host path. */
export interface HostVolume {
  /** The volume's name, or the absolute host path. */
  readonly name: string;
  /** The directory that holds the data. */
  readonly directory: string;
  /** The engine's labels of the volume. */
  readonly labels: Readonly<Record<string, string>>;
  readonly record: StoredRecord | undefined;
  /** Present if the directory lies in the mounted file system of this pair. */
  readonly pairId?: string;
  /** What is allocated in the pair's file system, replaced contents included. */
  readonly usedBytes?: number;
  /** False if in doubt. */
  readonly isEmpty: boolean;
  /** True when the daemon has no access to the engine's directories, so it cannot keep a record. */
  readonly isHidden?: boolean;
  /** The directory is that of a local device, outside the engine's files. */
  readonly isDevice?: boolean;
  /** The contents that restores have replaced, oldest first. Removing the volume deletes them. Absent if there are none. */
  readonly replaced?: readonly { readonly id: string; readonly directory: string }[];
}

export interface TreeUsage {
  readonly inodes?: number;
  /** Allocated bytes. A file with several links counts once. */
  readonly sizeBytes: number;
  readonly files: number;
  /** The latest ctime of any entry. */
  readonly changedAtMs: number;
  /** Differs after anything in the tree has been written, created, renamed or deleted. */
  readonly fingerprint: string;
}

export type VolumeContents = Pick<
  VolumeCopy,
  'database' | 'databaseFile' | 'hasOwnFiles' | 'isOnlyShipped' | 'isReplaceable'
> &
  Partial<Pick<VolumeCopy, 'databaseVersion'>>;

export interface DeviceVolume {
  readonly name: string;
  /** The volume gives a container a path or a device of the host, unlike a network file system. */
  readonly mapsHostPath: boolean;
  /** Absent for a plugin's volume, whose options the engine may not know. */
  readonly optionsChecksum?: string | undefined;
  /** See `VolumeInventory.localDevices`. Absent if the data is not on the node. */
  readonly localPath?: string | undefined;
}

/** Its directory has the device's files until it is disposed of. */
export interface OpenDevice extends HostVolume, AsyncDisposable {}

/** The volumes of a node's engine and the files behind them. Methods throw `ShoalError`s with a message for users. */
export interface VolumeHost {
  readonly pairs?: PairHost;
  readonly databases?: DatabaseHost;
  readonly paths?: PathHost;
  /** The engine's named volumes, and the anonymous volumes and host paths that have a record. */
  list(signal: AbortSignal): Promise<readonly HostVolume[]>;
  /** The volumes that have a `device` option or another driver, which `list` leaves out. */
  deviceVolumes(signal: AbortSignal): Promise<readonly DeviceVolume[]>;
  /** Undefined unless the volume is on a local device. The caller holds the volume. */
  openDevice?(name: string, signal: AbortSignal): Promise<OpenDevice | undefined>;
  /** See `DeviceVolume`. False if there is no such volume. */
  mapsHostPath(name: string, signal: AbortSignal): Promise<boolean>;
  /** Undefined if there is no such volume or directory. @throws ShoalError `failedPrecondition` for a volume of another kind */
  find(name: string, signal: AbortSignal): Promise<HostVolume | undefined>;
  /** Creates a volume unless it exists. Never creates a host path. `options` are the driver's. */
  create(
    name: string,
    labels: HostVolume['labels'],
    signal: AbortSignal,
    options?: HostVolume['labels'],
  ): Promise<HostVolume>;
  /** Removes a volume with its record. Of a host path it removes only the record. */
  remove(name: string, signal: AbortSignal): Promise<void>;
  /** Replaces the record atomically and durably. */
  writeRecord(volume: HostVolume, record: StoredRecord, signal: AbortSignal): Promise<void>;
  /** Every container that has a volume or bind mount, stopped ones included. */
  users(signal: AbortSignal): Promise<readonly VolumeUser[]>;
  /** Walks the volume's directory without following links. */
  measure(volume: HostVolume, signal: AbortSignal): Promise<TreeUsage>;
  /** Looks at a limited number of the volume's files. Undefined if they cannot be read. */
  contents?(volume: HostVolume, signal: AbortSignal): Promise<VolumeContents | undefined>;
  /** Identifies the content of a directory or a single file. */
  digest?(volume: HostVolume, signal: AbortSignal): Promise<CopyDigest>;
  /** Writes the dirty pages of the volume's file system to disk (`syncfs`). */
  flush(volume: HostVolume, signal: AbortSignal): Promise<void>;
  /** Describes the file system that holds the engine's volumes; see `InspectVolumesResponse`. */
  storage(signal: AbortSignal): Promise<VolumeStorage>;
  /** Calls `changed` whenever the engine creates, mounts, unmounts or removes a volume, or events may have been lost, until `signal` aborts. */
  watch(changed: () => void, signal: AbortSignal): Promise<void>;
}

/** `path` leads to one directory or file until this is disposed of, whatever containers rename. */
export interface PinnedPath extends AsyncDisposable {
  readonly path: string;
}

/** Keeps the daemon from following a link out of the mount in which a container has made it. */
export interface PathHost {
  /** @throws ShoalError `failedPrecondition` if the host path has such a link */
  pin(name: string, signal: AbortSignal): Promise<PinnedPath>;
  /** Describes such links in the mounts of the node's running tasks. */
  refusals(nodeId: string, signal: AbortSignal): Promise<readonly string[]>;
}

export type FoundDatabase = Pick<SeenDatabase, 'database' | 'path' | 'isServer'>;

export interface SaveOutcome {
  /** Why the server's files lack its latest writes, or empty. */
  readonly why: string;
  /** Set if the server cannot be asked to save: why a stop would not save either, or empty. */
  readonly stopObstacle?: string;
}

/** The databases in a node's containers. SQLite keeps commits in `FILE-wal`, which stays in a container that mounts only `FILE`. */
export interface DatabaseHost {
  /** Looks at a limited number of a running container's processes and files. */
  find(pid: number, signal: AbortSignal): Promise<readonly FoundDatabase[]>;
  /** The container's path of such a log that is not empty, for a file of the volume. */
  pendingWal(
    containerId: string,
    volume: HostVolume,
    signal: AbortSignal,
  ): Promise<string | undefined>;
  /** Has the container's Redis or Valkey save, if it does so to that volume. Has an outcome also when `signal` ends the wait. */
  save?(
    containerId: string,
    volume: string,
    signal: AbortSignal,
    isDryRun: boolean,
  ): Promise<SaveOutcome | undefined>;
  /** When the volume's newest complete dump of a Redis or Valkey was begun, by the wall clock. */
  dumpedAtMs?(volume: HostVolume, signal: AbortSignal): Promise<number | undefined>;
  /** Keeps hold of the files that a running container mounts, so that `checkpoint` still has one that is replaced on the host. */
  hold?(containerId: string, pid: number, signal: AbortSignal): Promise<Disposable>;
  /** Writes an exited container's logs to their files. If another process has used or replaced a file, it sets a copy of both aside instead. */
  checkpoint(containerId: string, finishedAtMs: number, signal: AbortSignal): Promise<void>;
  /** The host paths of those copies, and of the logs whose file was out of reach, which end in `.log`. */
  setAside(signal: AbortSignal): Promise<readonly string[]>;
}

export interface VolumeRemovals {
  /** True if the engine's volume leads to a pair, so that removing it would delete no data. */
  hasStandby(name: string, signal: AbortSignal): Promise<boolean>;
  /** Tells the managers that a user has removed this node's copy by name. */
  reportRemoval(name: string, signal: AbortSignal): Promise<void>;
  /** Asks the managers which of this node's volumes a service mounts, even one without a task. */
  declaredAmong(names: readonly string[], signal: AbortSignal): Promise<readonly string[]>;
}

/** The home's copy of a pair. */
export interface MountedPair {
  readonly name: string;
  readonly pairId: string;
  readonly copyId: string;
  /** The volume's directory in the pair's file system. */
  readonly directory: string;
}

/** The directory that a conversion fills. */
export interface ConversionTarget {
  readonly volume: HostVolume;
  readonly freeBytes: number;
}

type Labels = HostVolume['labels'];
type Named = Pick<KeptCopy, 'name' | 'copyId'>;

/** The engine's volumes that lead to pairs, and the plain directories beside them. Every method can be repeated after a crash. */
export interface PairHost {
  /** See `PairVolumes.expose`. Removes the stopped containers of the node's tasks if they refer to a plain volume. */
  expose(
    pair: MountedPair,
    home: { readonly nodeId: string; readonly lineage: string; readonly generation: number },
    signal: AbortSignal,
  ): Promise<void>;
  withdraw(copy: Named, signal: AbortSignal): Promise<void>;
  /** True from `expose` until `withdraw`, also after a reboot. */
  isExposed(name: string, signal: AbortSignal): Promise<boolean>;
  /** Creates the engine's volumes of exposed pairs again, as after a prune. Returns true if one was missing. */
  rebind(nodeId: string, signal: AbortSignal): Promise<boolean>;
  /** Gives the labels of its first task to a pair that has replaced no volume. */
  label(volume: HostVolume, labels: Labels, signal: AbortSignal): Promise<void>;
  /**
   * Removes the engine's volume if it led to a pair that was withdrawn.
   * @throws ShoalError `unavailable` while the name belongs to a pair, or a container keeps that volume
   */
  release(name: string, signal: AbortSignal): Promise<void>;
  /** Prepares a pair for its first data. `labels` is undefined for a new volume. */
  claim(
    pair: MountedPair,
    labels: Labels | undefined,
    signal: AbortSignal,
  ): Promise<ConversionTarget>;
  /** Prepares the kept directory that is to replace a pair. */
  stage(copy: Named, labels: Labels, signal: AbortSignal): Promise<ConversionTarget>;
  /** Makes the staged directory the engine's volume. */
  leave(copy: Named, record: StoredRecord, signal: AbortSignal): Promise<void>;
  kept(signal: AbortSignal): Promise<readonly KeptCopy[]>;
  /** @throws ShoalError `failedPrecondition` if it must be stale and was written to. It then gets another id. */
  removeKept(copy: Named, onlyStale: boolean, signal: AbortSignal): Promise<void>;
}

export interface VolumeStorage {
  readonly directory: string;
  readonly freeBytes: number;
  readonly idMapping: string;
}
