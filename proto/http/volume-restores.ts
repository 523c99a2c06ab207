import type { ReplacedContentInfo } from './volumes.ts';

export interface UndoRequest {
  readonly Name: string;
  /** The id of the replaced content. Empty for what the latest restore has replaced. */
  readonly ID: string;
  /** Leaves the volumes that were restored together with this one as they are. */
  readonly Alone?: boolean | undefined;
  /** Only checks the request and describes its effect. */
  readonly DryRun: boolean;
}

export interface UndoResponse {
  readonly Node: string;
  /** The content that comes back. */
  readonly Content: ReplacedContentInfo;
  /** The other contents that the home keeps, oldest first. */
  readonly Others: readonly ReplacedContentInfo[];
  /** The volumes that were restored together with this one, and go back with it. */
  readonly With?: readonly string[] | undefined;
  readonly Consequences: readonly string[];
  /** Empty after a dry run. */
  readonly OperationID: string;
}

export interface CancelledRestore {
  /** False if the volume has had no data in this cluster, so that its services wait. */
  readonly HasHome: boolean;
}
