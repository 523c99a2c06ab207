import type { NodeId, ServiceId } from '../../common/pure/ids.ts';
import type { FacetKey } from './ops.ts';
import type { SpecRevisionRow, TaskRow } from './rows.ts';
import type { TableView } from './table-view.ts';

/** A key that somebody holds; who, the caller knows. */
export interface ClaimKey {
  readonly space: string;
  readonly key: string;
}

/**
 * What deciders and the API read. Live: valid for the one synchronous call that it was given to.
 *
 * Lists are in ascending order of id unless said otherwise, so that decisions do not depend on history.
 */
export interface StoreView extends TableView {
  /** Number of change sets applied so far; the watch's resume point. */
  readonly revision: number;
  /** Cluster time, milliseconds since the Unix epoch; never decreases. */
  readonly clusterMs: number;
  readonly level: number;
  tasksOfService(id: ServiceId): readonly TaskRow[];
  /** All tasks of one slot, history included. */
  tasksOfSlot(id: ServiceId, slot: number): readonly TaskRow[];
  tasksOfNode(id: NodeId): readonly TaskRow[];
  /** Those that are to be shut down or removed. */
  retiredTasks(): Iterable<TaskRow>;
  /** Ids of services that some task names, each once; the service itself may be gone. */
  servicesWithTasks(): Iterable<ServiceId>;
  specRevision(id: ServiceId, version: number): SpecRevisionRow | undefined;
  /** Owner of a claimed key, or undefined when it is free. */
  claimOwner(space: string, key: string): string | undefined;
  /** What `owner` holds, in order of space and key. */
  claimsOf(owner: string): readonly ClaimKey[];
  /** Number of keys taken in `space`. */
  claimCount(space: string): number;
  /** Revision of the last change of an index bucket such as `service/<id>`; 0 when it never changed. buckets.ts lists them. */
  bucketVersion(bucket: string): number;
  /** True while a change of the facet by this very member is on its way: what is seen of it may come to nothing. */
  isInFlight(facet: FacetKey): boolean;
}
