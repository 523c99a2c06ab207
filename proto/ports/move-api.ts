import type { DrainedTask, RebalanceMove, RebalanceReport } from '../http/moves.ts';
import type { RequestContext } from '../../common/ports/api-call.ts';

/** Drains and rebalances. Lookups and errors are as `ClusterApi` describes them. */
export interface MoveApi {
  /** Lists the node's tasks, ended ones included, with the progress of their replacements. */
  drainProgress(context: RequestContext, nodeRef: string): Promise<readonly DrainedTask[]>;
  /** Plans a rebalance of the services, or of all if none is named, and changes nothing. */
  planRebalance(context: RequestContext, serviceRefs: readonly string[]): Promise<RebalanceReport>;
  /** Stores the same plan, which the leader then carries out. */
  rebalance(context: RequestContext, serviceRefs: readonly string[]): Promise<RebalanceReport>;
  /** Lists the moves of each service's latest rebalance. */
  rebalanceProgress(context: RequestContext): Promise<readonly RebalanceMove[]>;
}
