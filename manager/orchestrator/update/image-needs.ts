// The images that nodes must have before a running task is stopped for them.
import type { NodeId } from '../../../common/pure/ids.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import type { ImagePaths } from '../../../proto/gen/objects.ts';

/** The pause between two polls for a node's response. It starts short, because nodes usually have the image already. */
export function pollPauseMs(waitedMs: number): number {
  return waitedMs < 1000 ? 20 : 200;
}

/** One node's need for the image of `spec`. */
export interface ImageNeed {
  /** Differs between releases and between updates, so that each tries a failed pull again. */
  readonly key: string;
  readonly nodeId: NodeId;
  readonly spec: ServiceSpec;
  /** False if a failure on this node stops no release, update or takeover. */
  readonly isRequired: boolean;
  /** The image that the service last ran on this node. Its volumes are compared with the new ones. */
  readonly formerImage?: string | undefined;
  /** The node uses its copy of a tag, if it has one, as the task will. */
  readonly keepsCopy?: boolean;
  /** A standby's fetch ignores Docker Hub's limit, because an earlier failure bars the takeover. */
  readonly isUrgent?: boolean;
  /** Set to the service's id if the need is for the file trees of `spec`, and not for its image. */
  readonly filesOf?: string;
  /** Set if the need is for an archive of the pushed image, with the longest wait for it. */
  readonly archive?: { readonly sizeBytes: number; readonly waitMs: number };
}

/** A service's image is not on all of its nodes. */
export interface MissingImage {
  readonly hasFailed: boolean;
  /** A node is receiving the image. */
  readonly isAdvancing?: boolean;
  /** The node's last progress message. */
  readonly progress?: string | undefined;
  /** The image and the node; after a failure, a clause with the cause. */
  readonly text: string;
}

/** The leader's knowledge of the fetches. It is not stored: a new leader asks the nodes again. */
export interface ImageFetches {
  /** What the service's update must wait for. */
  ofUpdate(view: StoreView, service: ServiceRow): MissingImage | undefined;
  /** The first of `needs` that has failed, or else the first that is not met yet. */
  missing(view: StoreView, needs: readonly ImageNeed[]): MissingImage | undefined;
  /** The paths that the images of `needs` declare as a `VOLUME`, by image, as far as nodes have reported them. */
  declaredPaths(needs: readonly ImageNeed[]): ReadonlyMap<string, ImagePaths>;
}
