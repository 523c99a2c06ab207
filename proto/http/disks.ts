import type { MissingNode } from './usage.ts';

/** What uses the file systems that Shoal writes to. */
export interface DisksUse {
  readonly Disks: readonly DiskUse[];
  /** The nodes without a measurement. Ask again for those with the code `measuring`. */
  readonly Missing: readonly MissingNode[];
}

export interface DiskUse {
  readonly NodeID: string;
  readonly Hostname: string;
  /** A directory on the file system. */
  readonly Path: string;
  readonly MeasuredAt: string;
  readonly Bytes: number;
  readonly UsedBytes: number;
  /** 0 if their number is not fixed, as on Btrfs. */
  readonly Inodes: number;
  readonly UsedInodes: number;
  readonly Users: readonly DiskUser[];
}

export interface DiskUser {
  /** `volumes`, `old-copies`, `checkpoints`, `images`, `containers`, `build-cache`, `logs` or `other`. */
  readonly Kind: string;
  /** Set for one of the largest volumes, which is a part of the preceding entry without a name. */
  readonly Name?: string;
  readonly Bytes: number;
  /** Those of `containers` and `build-cache` count under `images`. */
  readonly Inodes: number;
  /** An estimate of what Shoal frees by itself when it needs the space. */
  readonly FreeableBytes: number;
  /** How to free space, and what that deletes. */
  readonly Remedy?: string | undefined;
}
