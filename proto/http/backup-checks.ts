import type { ReplayInfo, VolumeSnapshot } from './volume-backups.ts';

export interface VerifyResult {
  readonly Snapshot: VolumeSnapshot;
  /** The node that restored it. */
  readonly Node: string;
  /** The entries in which the volume now differs. Absent for a command's output, and if the volume could not be read. */
  readonly Difference?:
    | { readonly Changed: number; readonly Added: number; readonly Removed: number }
    | undefined;
  /** Present if the node has also replayed the database's log on it. */
  readonly Replay?: ReplayInfo | undefined;
  /** What is damaged elsewhere in the repository, or empty. */
  readonly Damage: string;
}

export interface RepairRequest {
  /** A volume, a host path, or `:cluster`. */
  readonly Name: string;
  /** `Damaged` of an earlier result. Removes those that are still damaged, and accepts what has disappeared. */
  readonly Remove?: readonly string[] | undefined;
}

export interface RepairResult {
  /** The snapshot of the backup that the repair took, or empty. */
  readonly Snapshot: string;
  /** What is still damaged, or empty. */
  readonly Damage: string;
  /** The short ids of the snapshots that still lack data. */
  readonly Damaged: readonly string[];
  /** When they were taken, in RFC 3339, by short id. It lacks those that could not be listed. */
  readonly Times?: Readonly<Record<string, string>> | undefined;
}

/** A line of a response. Lines without a field keep the connection alive, and the last one has one field. */
export interface OutcomeLine<Result> {
  readonly Result?: Result | undefined;
  readonly Error?: string | undefined;
}
