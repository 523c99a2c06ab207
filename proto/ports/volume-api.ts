import type { VolumeProblem } from '../http/volume-problem.ts';
import type {
  ClusterVolume,
  CopyRemoval,
  DrainedVolume,
  HomeChange,
  VolumeRemoval,
} from '../http/volumes.ts';
import type { RequestContext } from '../../common/ports/api-call.ts';
import type { CancelledRestore, UndoRequest, UndoResponse } from '../http/volume-restores.ts';

/** Whether the nodes walk their copies for size and last change, which takes time. */
export interface VolumeQuery {
  readonly measure: boolean;
}

/** A request that can destroy data. */
export interface VolumeRequest {
  readonly name: string;
  /** A node's name or id. */
  readonly node: string;
  /** Checks and reports, but changes nothing. */
  readonly dryRun: boolean;
  /** The `Token` of the dry run that the user confirmed, or empty. The request fails with `conflict` if it no longer matches. */
  readonly token: string;
  /** Refuses a removal that would delete the home and leave a stale or partial copy. */
  readonly needsLeftovers?: boolean;
}

/** The local volumes of all nodes. Errors are as `ClusterApi` describes them. */
export interface VolumeApi {
  /** Begins the operation that brings back replaced content, and returns at once. */
  undoRestore(context: RequestContext, request: UndoRequest): Promise<UndoResponse>;
  cancel(
    context: RequestContext,
    name: string,
    kind: 'restore' | 'backup',
  ): Promise<CancelledRestore>;
  /**
   * Lists all volumes, or those that `service` mounts. A node that does not respond in time
   * contributes its last report, and is no error.
   */
  list(
    context: RequestContext,
    query: VolumeQuery & { readonly service?: string | undefined },
  ): Promise<readonly ClusterVolume[]>;
  /** Like `list`, for the volume or host path with exactly this name. */
  inspect(context: RequestContext, name: string, query: VolumeQuery): Promise<ClusterVolume>;
  /** Says what is wrong with the volumes. With `measure` it asks the nodes about copies that a person must choose from. */
  problems(context: RequestContext, query: VolumeQuery): Promise<readonly VolumeProblem[]>;
  /** Says what a drain does with the node's volumes. `keep` overrides the node's label `shoal.keep-volumes`. */
  drainProgress(
    context: RequestContext,
    nodeRef: string,
    keep: boolean | undefined,
  ): Promise<readonly DrainedVolume[]>;
  /** Removes the copy on `node`. Without a node it removes the home, the stale and partial copies and the volume's row. */
  remove(context: RequestContext, request: VolumeRequest): Promise<VolumeRemoval>;
  /** Removes the stale and partial copies of the named volumes, or of all if `names` is empty. */
  prune(
    context: RequestContext,
    request: { readonly names: readonly string[]; readonly dryRun: boolean },
  ): Promise<CopyRemoval>;
  /** Makes the copy on `node` the home. */
  adopt(context: RequestContext, request: VolumeRequest): Promise<HomeChange>;
  /** Gives up a lost home for the stale copy on `node`, or for an empty volume there. */
  recover(
    context: RequestContext,
    request: VolumeRequest & { readonly from: 'stale' | 'empty' },
  ): Promise<HomeChange>;
}
