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
  /** It does not affect `State`. Absent for a tag without a version, such as `latest`, and before the first listing. */
  readonly NewerTags?: NewerImageTags | undefined;
}

/** The registry's newest tags with as many numbers as the running one, and the same prefix and suffix. */
export interface NewerImageTags {
  /** `unknown` if the registry's list has failed or was cut short. */
  readonly State: 'found' | 'none' | 'unknown';
  /** The newest within the major version, such as `5.130.2`. */
  readonly SameMajor?: string | undefined;
  /** The newest beyond it. */
  readonly LaterMajor?: string | undefined;
  /** Why the state is unknown. */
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

/** A schedule has found a newer tag. */
export interface TagNotice {
  readonly Stack: string;
  /** The running tag, such as `ghost:5.82.1`. */
  readonly Tag: string;
  /** Such as `ghost:6.0.3`. */
  readonly Newer: string;
  readonly Text: string;
}

/** A tag names an image that no schedule has applied. */
export interface ImageNotice {
  readonly Stack: string;
  readonly Tag: string;
  readonly Digest: string;
  readonly Text: string;
}
