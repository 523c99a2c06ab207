import type { CheckpointMode } from './checkpoints.ts';
import type { ReleaseOptions } from './stacks.ts';

/** A service whose image comes from a registry's tag. */
export interface ServiceImage {
  readonly Stack: string;
  readonly Service: string;
  readonly Tag: string;
  readonly State: 'up-to-date' | 'outdated' | 'unknown';
  /** The running image's digest. Empty while it is not pinned. */
  readonly Running: string;
  /** The digest that the tag names. Absent if the state is unknown. */
  readonly Latest?: string | undefined;
  /** When the running image was built. Absent if it or its node does not say. */
  readonly BuiltAt?: string | undefined;
  readonly CheckedAt?: string | undefined;
  /** The value of `x-shoal.updates` that decides for this tag. */
  readonly Schedule?: string | undefined;
  /** Why the state is unknown, or why the schedule has not applied the image. */
  readonly Reason?: string | undefined;
}

export interface UpdateRequest extends ReleaseOptions {
  /** The default is all. Others with the same tag move too. */
  readonly Services?: readonly string[] | undefined;
  /** The default is the project's setting. */
  readonly Checkpoint?: CheckpointMode | undefined;
  /** The `Lookups` of the accepted plan, so that the release runs the digests that it has shown. */
  readonly Lookups?: string | undefined;
  readonly PlanOnly?: boolean | undefined;
}

/** A tag names an image that no schedule has applied. */
export interface ImageNotice {
  readonly Stack: string;
  readonly Tag: string;
  readonly Digest: string;
  readonly Text: string;
}
