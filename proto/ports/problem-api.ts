import type { Problem } from '../http/problems.ts';
import type { RequestContext } from '../../common/ports/api-call.ts';
import type { ServiceCondition } from '../http/conditions.ts';

export interface ProblemApi {
  /** The cluster's problems, most urgent first. Without a leader, they come from this manager's own store. */
  list(context: RequestContext): Promise<readonly Problem[]>;
  /** The condition of one service, or of all. */
  conditions(context: RequestContext, ref?: string): Promise<readonly ServiceCondition[]>;
}
