export interface VolumeMoveRequest {
  readonly Name: string;
  /** The destination's name or id. */
  readonly Node?: string;
  /** Replace a copy on the destination that is not stale. Needs the admin role. */
  readonly Overwrite?: boolean;
  /** Check the move and describe it, but do not begin it. */
  readonly DryRun?: boolean;
  /** Cancel the volume's move instead. */
  readonly Cancel?: boolean;
}

export interface VolumeMove {
  /** Matches `Operation.ID` of each volume. Empty for a dry run. */
  readonly OperationID: string;
  /** The named volume and those that services tie to it. */
  readonly Volumes: readonly string[];
  /** The names of the two nodes. */
  readonly From: string;
  readonly To: string;
  /** The volumes of which the destination last reported a copy that is not empty. */
  readonly Replaces: readonly string[];
}
