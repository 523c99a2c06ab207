// How work asks the owner of the node's disks for room, and how that owner frees it.
import type { Amount } from '../pure/host/disk-amount.ts';

/** A file system as `df` counts it: blocks that are reserved for root are neither used nor free. */
export interface DiskReading {
  readonly device: number;
  /** A file system without a fixed number of inodes, such as Btrfs, has 0. */
  readonly size: Amount;
  readonly free: Amount;
}

/** Undefined if this process cannot see the path, as beside an engine in a virtual machine. */
export type ReadDisk = (path: string) => Promise<DiskReading | undefined>;

/**
 * Sizes by relative path, down to `depth` levels. The deepest entries include their contents, and a file with several names counts once.
 * Other file systems and files that vanish are left out.
 */
export type WalkDirectory = (
  path: string,
  depth: number,
  signal: AbortSignal,
) => Promise<ReadonlyMap<string, Amount>>;

/** `worker/disk/room-rules.ts` says what each kind of work is, and how full it may make a disk. */
export type Work =
  | 'spare'
  | 'archive'
  | 'copy'
  | 'checkpoint'
  | 'scratch'
  | 'demanded'
  | 'image'
  | 'data';

export interface Want extends Partial<Amount> {
  /** An existing directory on the disk. */
  readonly path: string;
}

export interface RoomRequest {
  readonly work: Work;
  /** The subject of the refusal, such as `a local copy`. */
  readonly what: string;
  readonly wants: readonly Want[];
  /** An attempt has failed for lack of room, so the need is no guess, and every kind of garbage may go. */
  readonly hasFailed?: boolean;
}

export interface DiskRoom {
  /**
   * Frees what is missing, and keeps the room from other work until the result is disposed of. Dispose of it once the data is written.
   * @throws ShoalError `diskFull`, but never for an `image`
   */
  claim(request: RoomRequest, signal: AbortSignal): Promise<Disposable>;
  /** Why `claim` would refuse. It frees nothing. */
  refusal(request: RoomRequest, signal: AbortSignal): Promise<string | undefined>;
  /** What the work may still write as the disk is now, whatever has been claimed. Negative beyond its limit. */
  spare(work: Work, path: string): Promise<Amount>;
}

/** What the owner may delete, in the order in which it does. */
export const garbageKinds = [
  'buildCache',
  'images',
  'caches',
  'spares',
  'logs',
  'checkpoints',
] as const;
export type GarbageKind = (typeof garbageKinds)[number];

/** True for what cannot be fetched or built again. It goes only down to the threshold, but also if that is off. */
export function isIrreplaceable(kind: GarbageKind): boolean {
  return kind === 'logs' || kind === 'checkpoints';
}

export interface TargetDisk {
  holds(path: string): Promise<boolean>;
}

export interface CleanUp extends TargetDisk {
  /** Reads the disk again. Undefined once enough is free. */
  missing(): Promise<Amount | undefined>;
}

/** Deletes one kind of garbage. The owner logs a `ShoalError`, and goes on. */
export interface Reclaimer {
  readonly kind: GarbageKind;
  /** Directories whose disks the node must watch too. */
  paths?(): readonly string[];
  /** Estimates what `free` could free. It may walk directories. `inodes` is `Infinity` if there are some, but their number is unknown. */
  measure(disk: TargetDisk, signal: AbortSignal): Promise<Amount>;
  /** Deletes, oldest first, until nothing is missing. It runs every minute on a full disk, so it must be cheap if there is no garbage. */
  free(cleanUp: CleanUp, signal: AbortSignal): Promise<void>;
}
