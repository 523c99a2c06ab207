import type { ClusterVolume } from '../../proto/http/volumes.ts';
import type { RequestContext } from './api-call.ts';

/** Whether the nodes walk their copies for size and last change, which takes time. */
export interface VolumeQuery {
  readonly measure: boolean;
}

/** The local volumes of all nodes. Errors are as `ClusterApi` describes them. */
export interface VolumeApi {
  /** Asks the nodes. A node that does not respond in time contributes its last report, and is no error. */
  list(context: RequestContext, query: VolumeQuery): Promise<readonly ClusterVolume[]>;
  /** Like `list`, for the volume or host path with exactly this name. */
  inspect(context: RequestContext, name: string, query: VolumeQuery): Promise<ClusterVolume>;
}
