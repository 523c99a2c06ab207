import type { DisksUse } from '../http/disks.ts';
import type { History, HostsUse } from '../http/history.ts';
import type { ClusterUsage } from '../http/usage.ts';
import type { HistoryRange } from '../../common/pure/time/history-ranges.ts';
import type { RequestContext } from '../../common/ports/api-call.ts';

/** Names or ids that restrict a measurement. An empty list means all. */
export interface UsageScope {
  readonly services: readonly string[];
  readonly nodes: readonly string[];
}

/** The CPU and memory that tasks use, and what uses the disks. Lookups and errors are as `ClusterApi` describes them. */
export interface UsageApi {
  /** Asks the nodes. A node that does not report in time is listed as missing and is no error. */
  measure(context: RequestContext, scope: UsageScope): Promise<ClusterUsage>;
  disks(context: RequestContext, nodes: readonly string[], maxAgeMs: number): Promise<DisksUse>;
}

/** What the nodes have recorded. A node that does not report in time is listed as missing and is no error. */
export interface HistoryApi {
  ofService(context: RequestContext, ref: string, range: HistoryRange): Promise<History>;
  ofNode(context: RequestContext, ref: string, range: HistoryRange): Promise<History>;
  /** The newest sample of every host. */
  hosts(context: RequestContext): Promise<HostsUse>;
}
