/** The expiry of a stack that the leader removes some time after its last deploy. */
export interface StackPreview {
  /** A `suspended` preview does not expire, because the cluster was restored or recovered since. */
  readonly State: 'active' | 'suspended' | 'removing';
  readonly ExpiresSeconds: number;
  /** RFC 3339. */
  readonly ExpiresAt: string;
}

export interface PlannedPreview extends StackPreview {
  /** The volumes that are deleted with the stack, besides those that its images declare. */
  readonly Volumes: readonly string[];
  readonly KeptVolumes: readonly { readonly Name: string; readonly Reason: string }[];
}
