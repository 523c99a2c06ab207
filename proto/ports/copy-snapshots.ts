/** A read-only, point-in-time view of a standby's copy. Disposing of it removes it, and never throws. */
export interface CopySnapshot extends AsyncDisposable {
  /** The volume's directory in the snapshot. */
  readonly directory: string;
  /** An upper bound of the time for which the volume's writes waited. */
  readonly heldMs: number;
  /** Aborts with the cause when the snapshot is removed early. */
  readonly lost: AbortSignal;
  /** @throws ShoalError unless all that was read from `directory` so far is valid */
  verify(): Promise<void>;
}

/** Methods throw `ShoalError`s with a message for users. */
export interface CopySnapshots {
  /** Takes a snapshot of each copy at one instant, or none. Each must be connected and current at that instant. */
  take(copyIds: readonly string[], signal: AbortSignal): Promise<readonly CopySnapshot[]>;
  /** Removes the snapshots that are not in use, such as those of an earlier daemon. */
  removeLeftovers(): Promise<void>;
}
