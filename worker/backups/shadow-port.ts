// A shadow copy is a local copy of a volume at one point in time. restic reads it while the service runs again.
import type { Amount } from '../../common/pure/host/disk-amount.ts';
import type { CheckpointCopy } from '../../proto/gen/objects.ts';
import type { HostVolume } from '../../proto/ports/volume-host.ts';
import type { Wrote } from '../volumes/local-copies.ts';

export interface TreeSize {
  readonly entries: number;
  /** The disk space that the files take. */
  readonly sizeBytes: number;
}

export interface TreeSurvey extends TreeSize {
  /** The part of `sizeBytes` in files that have changed since the given time. */
  readonly changedBytes: number;
}

export interface EstimateOptions {
  readonly sinceMs: number;
  /** The counts of a tree with more entries are incomplete. */
  readonly entriesMax: number;
}

/** What the next checkpoint of a volume has to do. */
export interface CopyEstimate extends TreeSurvey {
  /** What neither the last checkpoint nor an unfinished copy holds. */
  readonly missing: TreeSize;
  readonly isClone: boolean;
  /** A directory on the copy's disk. */
  readonly work: string;
}

/** A backup's copy begins empty. A checkpoint's continues an unfinished one, or shares the unchanged files of the last checkpoint. */
export type ShadowUse = 'backup' | 'checkpoint';

export interface ShadowCopies {
  /** An estimate, which leaves out the files that cannot be read. */
  survey(volume: HostVolume, sinceMs: number, signal: AbortSignal): Promise<TreeSurvey>;
  estimate(
    volume: HostVolume,
    options: EstimateOptions,
    signal: AbortSignal,
  ): Promise<CopyEstimate>;
  /** Begins a copy, by default for a backup. The caller must hold the volume. @throws why the volume can have none */
  open(volume: HostVolume, signal: AbortSignal, use?: ShadowUse): Promise<ShadowCopy>;
  /** Removes the copies that an earlier daemon has left. */
  removeLeftovers(): Promise<void>;
  /** The copies that `ShadowCopy.keep` has left. */
  kept(): Promise<readonly KeptCopy[]>;
  /** What the removal of these copies, which are on one disk, frees. */
  freedBy(copies: readonly KeptCopy[], signal: AbortSignal): Promise<Amount>;
  /** The directory with a copy's files. Undefined as soon as its removal has begun. */
  keptTree(copy: KeptName): Promise<string | undefined>;
  /** Copies a directory into `target`, as its only entry. */
  copyTree(tree: string, target: string, signal: AbortSignal, wrote?: Wrote): Promise<void>;
  /** A copy that is already gone is no error. */
  removeKept(copy: KeptName): Promise<void>;
}

export type KeptName = Pick<CheckpointCopy, 'id' | 'name'>;
export type KeptCopy = KeptName & { readonly isLost: boolean; readonly path: string };

/** Disposing of the copy removes it, unless a later checkpoint can continue it. */
export interface ShadowCopy extends AsyncDisposable {
  /** Has the same last element as the volume's real path. */
  readonly path: string;
  /** True if the copy shares its data with the volume through reflinks. */
  readonly isClone: boolean;
  /** Aborts with the cause when a step has failed, or when the disk runs low. */
  readonly lost: AbortSignal;
  /** A directory on the copy's disk. */
  readonly work: string;
  /** Gets the progress of `update` and `finish`. */
  wrote?: Wrote;
  /** From now on, the copy is lost if the disk's reserve is in use. A clone grows too, as the service overwrites its files. */
  watchDisk(): void;
  /** Aborts `lost`, so that disposing of the copy removes it. */
  giveUp(cause: unknown): void;
  /** Copies while containers write. The volume must have been flushed since `flushedMs`. */
  update(flushedMs: number, signal: AbortSignal): Promise<void>;
  /** Makes the copy equal to the volume, to which nothing may write meanwhile. */
  finish(signal: AbortSignal): Promise<void>;
  /** Flushes the finished copy and makes it part of a checkpoint, so that it outlasts its disposal. */
  keep(checkpointId: string): Promise<void>;
  /** True if each file with the same path, size and mtime as in that snapshot is known to have the same content. */
  continues(snapshotId: string, signal: AbortSignal): Promise<boolean>;
  /** Records that the snapshot holds this copy, for `continues` of the next one. Never throws. */
  remember(snapshotId: string): Promise<void>;
}
