/** Where the backups of a lost cluster are, and how to bring it back. */
export interface ClusterRestoreRequest {
  readonly Location: string;
  /** The master password. */
  readonly Password: string;
  /** The storage's credentials, as restic's environment variables. */
  readonly Environment?: Readonly<Record<string, string>> | undefined;
  /** The id of a snapshot of the state, or a unique prefix. The default is the newest. */
  readonly Snapshot?: string | undefined;
  /** How many nodes the restore waits for, this one included. The default is 1. */
  readonly Nodes?: number | undefined;
  readonly Rehearse?: boolean | undefined;
  readonly ListenAddr?: string | undefined;
  readonly AdvertiseAddr?: string | undefined;
  readonly DataPathAddr?: string | undefined;
  readonly Availability?: string | undefined;
}

/** One line of the plan of a restore. */
export interface RestorePart {
  readonly Kind: 'state' | 'secrets' | 'certificates' | 'files' | 'image' | 'volume';
  /** The name of an image or a volume, or else a summary such as `3 services`. */
  readonly Name: string;
  /** Absent, like `Time` and `Size`, if the location lacks the part. */
  readonly Snapshot?: string | undefined;
  /** RFC 3339. */
  readonly Time?: string | undefined;
  readonly Size?: number | undefined;
}

export interface ClusterRestorePlan {
  /** A password in the location is replaced by `***`. */
  readonly Location: string;
  /** The snapshot of the state. */
  readonly Snapshot: string;
  readonly Parts: readonly RestorePart[];
  /** What does not come back, each with the command that continues. */
  readonly Missing: readonly string[];
  /** What else the user should know first. */
  readonly Warnings: readonly string[];
  /** Why the restore would be refused. */
  readonly Refusals: readonly string[];
}

/** Continues the restore that the cluster came from, and tries again what has failed. */
export interface ResumeRestoreRequest {
  /** Must be the location of that restore. */
  readonly Location: string;
  /** If given, it must name the snapshot of that restore. */
  readonly Snapshot?: string | undefined;
  readonly Rehearse?: boolean | undefined;
  /** Replaces the number of nodes that the restore waits for. */
  readonly Nodes?: number | undefined;
}

export interface RestoreStep {
  /** Such as `nodes`, `volume pgdata` or `service web`. */
  readonly Name: string;
  /** A `failed` step needs a person. */
  readonly State: 'working' | 'done' | 'failed';
  /** What happens, or the cause and the remedy. */
  readonly Detail: string;
}

export interface ClusterRestoreProgress {
  /** When the state was backed up, and when the restore began. RFC 3339. */
  readonly TakenAt: string;
  readonly StartedAt: string;
  readonly Rehearsal: boolean;
  /** The leader has nothing left to do. Services may still be starting. */
  readonly Ended: boolean;
  readonly Steps: readonly RestoreStep[];
}
