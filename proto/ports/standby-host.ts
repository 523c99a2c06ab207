import type { ChecksumCopyRequest } from '../gen/volumes.ts';

/** Why a copy does not serve or replicate, although no step has failed. */
export type StandbyWait =
  | 'peer'
  | 'managers'
  | 'not-current'
  | 'copy-missing'
  | 'split-brain'
  | 'barred';

/** One copy of a pair. The host stores it beside the reserved file. */
export interface CopySpec {
  /** The volume's name. */
  readonly name: string;
  readonly pairId: string;
  readonly copyId: string;
  readonly sizeBytes: number;
  readonly minor: number;
  readonly port: number;
}

/** The two nodes' addresses inside WireGuard. */
export interface PairLink {
  readonly address: string;
  readonly peerAddress: string;
}

/** `Changing` stands for DRBD's passing states. */
export type DiskState =
  | 'UpToDate'
  | 'Consistent'
  | 'Outdated'
  | 'Inconsistent'
  | 'Diskless'
  | 'DUnknown'
  | 'Changing';

/** A DRBD resource that is up, as one atomic reading. */
export interface ResourceState {
  readonly isPrimary: boolean;
  readonly isPeerPrimary: boolean;
  readonly connection:
    | 'StandAlone'
    | 'Connecting'
    | 'Connected'
    | 'SyncSource'
    | 'SyncTarget'
    | 'Changing';
  readonly disk: DiskState;
  readonly peerDisk: DiskState;
  /** DRBD holds all writes. */
  readonly isSuspended: boolean;
  readonly resyncPercent: number;
  readonly deviceBytes: number;
  /** The addresses of the latest `connect`. */
  readonly link: PairLink | undefined;
}

export interface LocalCopy extends CopySpec {
  /** Undefined while the resource is down. */
  readonly resource: ResourceState | undefined;
  /** Undefined while the file system is not mounted. `sizeBytes` is the part of the device that it covers. */
  readonly mount:
    | { readonly sizeBytes: number; readonly usedPercent: number; readonly isReadOnly: boolean }
    | undefined;
  /** `format` has finished on this copy. */
  readonly isFormatted: boolean;
  /**
   * The copy is `UpToDate` by a resync that is not durable yet. If it loses power now or during
   * the resync, it attaches as `Inconsistent`, and its next resync compares every block.
   */
  readonly isUnflushed: boolean;
  /** The copy runs with the handlers of an earlier release. */
  readonly hasOldHandlers: boolean;
  /** The fence-peer handler releases writes. A reboot clears it. */
  readonly mayWriteAlone: boolean;
}

/**
 * Each step can be repeated, also after it was interrupted.
 *
 * - `create` reserves the files and writes DRBD's metadata. It never touches an existing copy.
 * - `up` sets up the devices and attaches the disk, without connecting. It also attaches a detached disk.
 * - `flush` makes a finished resync durable, and `reconfigure` gives a running copy this release's handlers.
 * - `skip-sync` declares two new, connected copies equal.
 * - `disconnect` and `detach` are forced.
 * - `kill-users` kills every container and process that uses the file system, and does not wait.
 * - `reserve` enlarges the files and devices, `resize` the DRBD device, and `grow` the file system.
 * - `down` releases all devices, and keeps the files.
 */
export type CopyStep =
  | { readonly kind: 'connect'; readonly link: PairLink; readonly discardsData: boolean }
  | { readonly kind: 'primary'; readonly isForced: boolean }
  | {
      readonly kind:
        | 'create'
        | 'up'
        | 'flush'
        | 'reconfigure'
        | 'skip-sync'
        | 'format'
        | 'mount'
        | 'permit-alone'
        | 'forbid-alone'
        | 'disconnect'
        | 'kill-users'
        | 'detach'
        | 'resume-io'
        | 'unmount'
        | 'secondary'
        | 'reserve'
        | 'resize'
        | 'grow'
        | 'down';
    };

export interface StandbySupport {
  /** Why the host can hold no copy, with the remedy, or empty. */
  readonly error: string;
  readonly foreignMinors: readonly number[];
  readonly foreignPorts: readonly number[];
  readonly freeBytes: number;
  /** See `StandbyReport`. */
  readonly kernelWithoutDrbd?: string;
}

/** A node's DRBD devices. It decides nothing. Methods throw `ShoalError`s with a message for users. */
export interface StandbyHost {
  support(signal: AbortSignal): Promise<StandbySupport>;
  /** Every copy on this node. It never waits for a device that holds writes, or for the engine once it has answered. */
  copies(signal: AbortSignal): Promise<readonly LocalCopy[]>;
  run(copy: CopySpec, step: CopyStep, signal: AbortSignal): Promise<void>;
  /** As `drbdadm get-gi` prints them. */
  generationIds(copy: CopySpec, signal: AbortSignal): Promise<string>;
  /** Reads the disk, past every cache of the host. It waits while the disk's writes are stalled. */
  checksums(range: ChecksumCopyRequest, signal: AbortSignal): Promise<Uint8Array>;
  /** The copy's reserved file, and the volume's directory in its file system. */
  paths(
    copyId: string,
    signal: AbortSignal,
  ): Promise<{ readonly image: string; readonly directory: string }>;
  /** Deletes a copy. @throws ShoalError `failedPrecondition` unless it is down */
  remove(copyId: string, signal: AbortSignal): Promise<void>;
  /** Calls `changed` at every event of DRBD, until `signal` aborts. */
  watch(changed: () => void, signal: AbortSignal): Promise<void>;
}

/** The tunnels that carry the replication. */
export interface StandbyLinks {
  /** Why the node cannot have such tunnels, with the remedy, or empty. */
  error(): string;
  /** Opens the way to the peer's `port`, for the two kernels alone. It outlives the daemon. */
  open(peerNodeId: string, port: number, signal: AbortSignal): Promise<PairLink>;
  /** Closes the ways of all other ports. */
  retain(ports: readonly number[], signal: AbortSignal): Promise<void>;
}
