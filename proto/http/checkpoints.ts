/** `required`: the release changes nothing without a checkpoint. `auto`: the same if it runs a job or takes a one-way step; if only code changes, it takes one if time and room allow. */
export type CheckpointMode = 'required' | 'auto' | 'off';

/** `external` includes volumes of other drivers. A `shared` volume has a user outside the stack. */
export type OmissionKind = 'external' | 'shared' | 'host-path' | 'per-node';

/** A copy of a stack's data from just before a release. */
export interface CheckpointSummary {
  readonly State: 'planned' | 'taking' | 'kept' | 'incomplete' | 'skipped' | 'deleted';
  /** The release changes nothing without it. */
  readonly Required: boolean;
  /** In a plan: whether the nodes expect to have the time and room. Absent if one of them cannot tell. */
  readonly Expected?: boolean | undefined;
  /** Why it is `incomplete`, `skipped`, `deleted` or not expected. */
  readonly Reason?: string | undefined;
  readonly Volumes: readonly { readonly Name: string; readonly Node: string }[];
  /** The writable data that it leaves out. */
  readonly Omitted: readonly { readonly Name: string; readonly Kind: OmissionKind }[];
  /** This and the following fields are present while it is `kept` or `incomplete`. */
  readonly TakenAt?: string | undefined;
  readonly ExpiresAt?: string | undefined;
  /** The last release that had succeeded by then, if there is one. */
  readonly Release?: number | undefined;
  /** In bytes. Reflinks, and files that it shares with another checkpoint, take less space. */
  readonly Size?: number | undefined;
  readonly PauseSeconds?: number | undefined;
}
