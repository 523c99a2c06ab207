import type { VolumeUser } from '../../common/ports/engine-api.ts';
import type { CopyRecord, VolumeCopy } from '../gen/objects.ts';
import type { CopyDigest } from '../gen/volumes.ts';

/** A copy's record as its node stores it. */
export interface StoredRecord extends CopyRecord {
  /** `TreeUsage.fingerprint` at the time the copy was sealed; empty for any other state. */
  readonly sealedFingerprint: string;
}

/** A named volume of the `local` driver without a `device` option, or a host path. */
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
  /** False if in doubt. */
  readonly isEmpty: boolean;
  /** True when the daemon has no access to the engine's directories, so it cannot keep a record. */
  readonly isHidden?: boolean;
  /** The contents that restores have replaced, oldest first. Removing the volume deletes them. Absent if there are none. */
  readonly replaced?: readonly { readonly id: string; readonly directory: string }[];
}

export interface TreeUsage {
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
>;

export interface DeviceVolume {
  readonly name: string;
  /** The volume gives a container a path or a device of the host, unlike a network file system. */
  readonly mapsHostPath: boolean;
}

/** The volumes of a node's engine and the files behind them. Methods throw `ShoalError`s with a message for users. */
export interface VolumeHost {
  /** The engine's named volumes, and the anonymous volumes and host paths that have a record. */
  list(signal: AbortSignal): Promise<readonly HostVolume[]>;
  /** The volumes that have a `device` option or another driver, which `list` leaves out. */
  deviceVolumes(signal: AbortSignal): Promise<readonly DeviceVolume[]>;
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
  storage(signal: AbortSignal): Promise<{ readonly freeBytes: number; readonly idMapping: string }>;
  /** Calls `changed` whenever the engine creates, mounts, unmounts or removes a volume, or events may have been lost, until `signal` aborts. */
  watch(changed: () => void, signal: AbortSignal): Promise<void>;
}

export interface VolumeRemovals {
  /** Tells the managers that a user has removed this node's copy by name. */
  reportRemoval(name: string, signal: AbortSignal): Promise<void>;
}
