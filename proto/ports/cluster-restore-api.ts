import type { ClusterRestoreProgress, ResumeRestoreRequest } from '../http/cluster-restore.ts';
import type { RequestContext } from '../../common/ports/api-call.ts';

/** The restore from a backup location that the cluster came from. Errors are as `ClusterApi` describes them. */
export interface ClusterRestoreApi {
  progress(context: RequestContext): Promise<ClusterRestoreProgress>;
  /** Has the leader try again what has failed, and returns at once. */
  resume(context: RequestContext, request: ResumeRestoreRequest): Promise<ClusterRestoreProgress>;
}
