import type { RequestContext } from '../../common/ports/api-call.ts';
import type { NodeRemoval } from '../http/node-removal.ts';

/** The managers' part of `shoal cluster rm`. */
export interface RemovalApi {
  plan(context: RequestContext, nodeRef: string): Promise<NodeRemoval>;
  /** Copies the plan's images to other nodes. @throws ShoalError `failedPrecondition` that names those that failed */
  copyImages(context: RequestContext, nodeRef: string): Promise<void>;
}
