/** The backup repository, with neither a password nor the values of the environment. */
export interface BackupRepositoryInfo {
  /** A password in the location is replaced by `***`. */
  readonly Location: string;
  /** The names of the variables. */
  readonly Environment: readonly string[];
  /** Absent without a default schedule. */
  readonly Default?: DefaultSchedule | undefined;
  /** The backups of the cluster's own state. */
  readonly Cluster: BackupStatus;
  /** Whether a part of the stored data is read each day. */
  readonly ReadData?: boolean | undefined;
}

/** A field that is absent keeps its stored value. */
export interface SetRepositoryRequest {
  readonly Location?: string | undefined;
  /** The master password. One is generated if none is stored. */
  readonly Password?: string | undefined;
  /** Allows a `Password` that differs from the stored one. */
  readonly ReplacePassword?: boolean | undefined;
  /** Takes the location from another cluster, which then stops writing there. */
  readonly TakeOver?: boolean | undefined;
  /** False turns off the reading of the stored data, daily and after a requested backup. */
  readonly ReadData?: boolean | undefined;
  /** The stored one is kept only for the same location. */
  readonly Environment?: Readonly<Record<string, string>> | undefined;
  /** A cron pattern in UTC, or empty for none. */
  readonly ClusterSchedule?: string | undefined;
  /** The same for every volume without a schedule of its own, and for the cluster unless it has another one. */
  readonly Schedule?: string | undefined;
  /** The retention of those volumes, as a value of `shoal.backup.keep`. */
  readonly Keep?: string | undefined;
}

export interface SetRepositoryResponse {
  readonly Location: string;
  /** Why the cluster only reads the location, with the remedy. Absent if it also writes there. */
  readonly ReadOnly?: string | undefined;
  /** Present only in the response to the request that generated it. */
  readonly GeneratedPassword?: string | undefined;
  readonly Warnings: readonly string[];
  /** Names the PostgreSQL services that could have `shoal.backup.rewind`. */
  readonly RewindHint?: string | undefined;
  /** Absent without a default schedule. */
  readonly Default?: DefaultSchedule | undefined;
}

/** The schedule of the volumes without their own. */
export interface DefaultSchedule {
  readonly Schedule: string;
  readonly Keep: string;
  readonly ClusterSchedule: string;
  readonly Volumes: readonly ScheduledVolume[];
}

export interface ScheduledVolume {
  readonly Name: string;
  readonly Mode: 'pause' | 'stop' | 'command';
  /** The services that mount it. */
  readonly Services: readonly string[];
  /** Why the schedule does not back it up. Absent if it does. */
  readonly LeftOut?: string | undefined;
}

/** Times are RFC 3339. */
export interface BackupStatus {
  /** A cron pattern in UTC, or empty. */
  readonly Schedule: string;
  /** The earliest scheduled time that no backup has covered. */
  readonly DueAt?: string | undefined;
  /** The retention in force, as a value of `shoal.backup.keep`. Absent from the cluster's status. */
  readonly Keep?: string | undefined;
  /** The number of the latest request for a backup. It has ended once `Served` has reached that number. */
  readonly Requested: number;
  readonly Served: number;
  /** In the response to a request: the other volumes that the backup takes at the same moment. */
  readonly With?: readonly string[] | undefined;
  /** In the response to a request for a volume with a copy on each node: `Requested` of each, by `VOLUME@NODE`. */
  readonly Requests?: Readonly<Record<string, number>> | undefined;
  /** The latest backup that succeeded. */
  readonly Last?:
    | {
        readonly Snapshot: string;
        readonly Time: string;
        readonly Size: number;
        readonly Pause?: BackupPauseInfo | undefined;
        /** Why Shoal stopped the tasks instead of pausing them. */
        readonly StopReason?: string | undefined;
      }
    | undefined;
  /** The current unbroken log of a PostgreSQL. Its end may be a minute further. */
  readonly Log?: RewindRange | undefined;
  /** Why old snapshots and unused data were not removed after the latest backup. */
  readonly NotPruned?: string | undefined;
  /** Set if the latest backup may lack writes that a Redis or Valkey held only in memory. It says why. */
  readonly Unsaved?: string | undefined;
  /** True while a backup of the cluster is pending, because its stored state is older than a release or a volume's backup. Always false for a stack token. */
  readonly StateBehind?: boolean | undefined;
  /** True if each backup stores the output of `shoal.backup.command` in addition to the files. */
  readonly ExtraDump?: boolean | undefined;
  /** True if checks do not read the stored data, because `ReadData` is off. */
  readonly Unread?: boolean | undefined;
  /** True if the latest attempt did not store all of its snapshots, or failed their check. */
  readonly Failed: boolean;
  /** Absent before the first check. */
  readonly Verification?: BackupVerification | undefined;
  /** What went wrong in the latest attempt, or empty. */
  readonly Error: string;
}

/** How long a backup kept the volume's containers paused. */
export interface BackupPauseInfo {
  readonly Seconds: number;
  /** What the node did meanwhile. With `clone` and `copy`, the upload came after the pause. */
  readonly Method: 'clone' | 'copy' | 'upload' | 'standby';
  /** Such as `0.3 s to clone the files`. For `upload`, it says why the node used no local copy. */
  readonly Text: string;
}

export interface BackupVerification {
  /** Of the latest backup. It is `pending` until a check has covered that backup. */
  readonly State: 'verified' | 'pending' | 'damaged';
  /** When a check last found the backup intact that was the latest then. */
  readonly Time?: string | undefined;
  /** What is damaged, also in older snapshots, or empty. */
  readonly Damage: string;
  /** Why the latest check had no result, or empty. */
  readonly Error: string;
}

export interface VolumeSnapshot {
  readonly ID: string;
  readonly Time: string;
  /** The host name of the node that made it. */
  readonly Node: string;
  readonly Size: number;
  /** `files` is the volume's content, and `command` the output of `shoal.backup.command`. */
  readonly Content: 'files' | 'command';
  /** True for a dump that is stored in addition to the volume's files. */
  readonly Extra?: boolean | undefined;
  /** In a list, set on the newest snapshot if that is far smaller than the one before, or if the volume was created again after an earlier one. */
  readonly Warning?: string | undefined;
  /** True if a check has found that the snapshot lacks data. */
  readonly Damaged?: boolean | undefined;
  /** True if a replay of the database's log can start from it. */
  readonly Base?: boolean | undefined;
  /** In a list, true if another volume of its services lacks the snapshot of the same moment. */
  readonly Incomplete?: boolean | undefined;
}

export interface RestoreRequest {
  readonly Name: string;
  /** An id or a unique prefix. Empty or `latest` for the newest snapshot of files. */
  readonly Snapshot: string;
  /** The node that replaces a lost home. Empty to restore at the home. */
  readonly To: string;
  /**
   * For a PostgreSQL with `shoal.backup.rewind`: a time with a zone or such as `10m ago`, or `latest` for the end of its log.
   * A time chooses the snapshot itself. Without `Snapshot`, a volume whose data is lost gets `latest`.
   */
  readonly At?: string | undefined;
  /** Leaves the other volumes of its services as they are, although they were backed up together. */
  readonly Alone?: boolean | undefined;
  /** The stack whose label a new volume gets. */
  readonly Stack?: string | undefined;
  /** Only checks the request and describes its effect. */
  readonly DryRun: boolean;
}

export interface RestoreResponse {
  readonly Name: string;
  /** The node that gets the data. */
  readonly Node: string;
  readonly Snapshot: VolumeSnapshot;
  /** Present if the restore replays the database's log after the snapshot. */
  readonly Replay?: ReplayInfo | undefined;
  /** The other volumes of its services, which get their snapshots of the same moment. */
  readonly With?: readonly { readonly Name: string; readonly Snapshot: string }[] | undefined;
  /** What will be lost, and what else the user should know first. */
  readonly Consequences: readonly string[];
  /** True if the restore replaces data, and the node keeps that until a prune. */
  readonly KeepsReplaced?: boolean | undefined;
  /** Empty after a dry run, and for a node's copy, whose restore has ended with the response. */
  readonly OperationID: string;
}

export interface ReplayInfo {
  /** The time, or `latest`. */
  readonly At: string;
  /** The moment whose data the volume gets. Absent until it is known. */
  readonly Until?: string | undefined;
  /** Absent if there was no commit between the snapshot and that moment. */
  readonly LastCommit?: string | undefined;
}

/** A stretch of time to any moment of which a database can be restored. */
export interface RewindRange {
  readonly From: string;
  readonly To: string;
}

export interface SnapshotFile {
  /** Relative to the top of the volume. */
  readonly Path: string;
  /** Such as `file`, `dir` or `symlink`. */
  readonly Type: string;
  readonly Size: number;
  readonly Modified: string;
}
