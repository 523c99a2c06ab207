/** What a release or a request does to one volume's standby. */
export interface PlannedStandby {
  readonly Volume: string;
  /** `create` is for a new volume. `convert` and `remove` copy the data, and `promote` is an admin's override. */
  readonly Action: 'create' | 'convert' | 'grow' | 'keep' | 'remove' | 'promote' | 'verify';
  /** The names of the two nodes. After `promote`, `Standby` is the node whose copy was given up. */
  readonly Home: string;
  readonly Standby: string;
  /** Bytes reserved on each of them. */
  readonly Size: number;
  /** The services that stop for the last pass of the copy. */
  readonly Stops: readonly string[];
  /** For `keep`: the standby's state, as `shoal volume ls` shows it. */
  readonly State?: string | undefined;
}

export interface StandbyRequest {
  readonly Names: readonly string[];
  /** To add or grow: the bytes to reserve for each volume on each node. */
  readonly Size?: number | undefined;
  /** To add: the standby's node, which Shoal picks by default. To promote: the node whose copy is to count. */
  readonly Node?: string | undefined;
  /** Check the request and describe it, but change nothing. */
  readonly DryRun?: boolean | undefined;
  /** To promote: the `Token` of a dry run. The request is refused if the pair has changed since. */
  readonly Token?: string | undefined;
}

export interface StandbyChange {
  readonly Volumes: readonly PlannedStandby[];
  /** Matches `Operation.ID` of the volumes that are copied. Otherwise empty. */
  readonly OperationID: string;
  /** What the user should know first, such as the writes that a promotion may lose. */
  readonly Warnings: readonly string[];
  readonly Token?: string | undefined;
  /** To grow: true once the file systems have the size. Repeating the request changes nothing. */
  readonly Grown?: boolean | undefined;
}
