import type { NodeId, ServiceId } from '../../common/pure/ids.ts';
import type { FacetKey } from './ops.ts';
import type { SpecRevisionRow, TaskRow } from './rows.ts';
import type { TableView } from './table-view.ts';

/** Identifies a claim by its space and key. */
export interface ClaimKey {
  readonly space: string;
  readonly key: string;
}

/**
 * Read-only access to the store, for deciders and the API. The view is live, so what it returns is
 * consistent only within one synchronous call.
 *
 * Lists are sorted by id unless stated otherwise, so that decisions do not depend on insertion
 * order.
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
  /** Tasks whose desired state is SHUTDOWN or REMOVE. */
  retiredTasks(): Iterable<TaskRow>;
  /** Ids of services that some task names, each once; the service itself may be gone. */
  servicesWithTasks(): Iterable<ServiceId>;
  specRevision(id: ServiceId, version: number): SpecRevisionRow | undefined;
  /** The committed revisions of a service that the store keeps, oldest first. */
  specRevisions(id: ServiceId): readonly SpecRevisionRow[];
  /** Owner of a claimed key, or undefined when it is free. */
  claimOwner(space: string, key: string): string | undefined;
  /** Returns the owner's claims, sorted by space and key. */
  claimsOf(owner: string): readonly ClaimKey[];
  /** Number of keys taken in `space`. */
  claimCount(space: string): number;
  /** Revision of the last change of an index bucket such as `service/<id>`; 0 when it never changed. buckets.ts lists them. */
  bucketVersion(bucket: string): number;
  /**
   * True while a change set from this manager that writes the facet is in flight. The value seen
   * may still be rolled back.
   */
  isInFlight(facet: FacetKey): boolean;
}
