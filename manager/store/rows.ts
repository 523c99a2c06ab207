import type {
  AuthorityKeys,
  ClusterLifecycle,
  NetworkAllocation,
  NodeLifecycle,
  NodeStatus,
  NodeTunnel,
  ServiceEndpoint,
  ServiceJob,
  ServiceLifecycle,
  ServicePlacement,
  ServiceRebalance,
  ServiceScale,
  TaskAddress,
  TaskMove,
  TaskState,
  TaskReadiness,
  TaskRestart,
  NodeMachines,
} from '../../proto/gen/objects.ts';
import type {
  GenericResource,
  ClusterSpec,
  NetworkSpec,
  NodeSpec,
  PortConfig,
  ServiceSpec,
} from '../../proto/gen/specs.ts';
import type { ClusterId, NetworkId, NodeId, ServiceId, TaskId } from '../../common/pure/ids.ts';

/**
 * The cluster's row. These conventions apply to all rows of the store:
 *
 * Rows are immutable; a change creates a new object. `xVersion` is the revision of the change set
 * that last wrote facet x, or 0 if the facet is absent. `rowVersion` is the revision that created
 * the row; reading facet `row` at that version asserts that the row still exists. Times are cluster
 * time in milliseconds.
 */
export interface ClusterRow {
  readonly id: ClusterId;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly spec: ClusterSpec;
  readonly lifecycle: ClusterLifecycle;
  readonly specVersion: number;
  readonly lifecycleVersion: number;
  readonly rowVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export interface AuthorityRow {
  readonly id: ClusterId;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly keys: AuthorityKeys;
  readonly lifecycleVersion: number;
  readonly rowVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export interface NodeRow {
  readonly id: NodeId;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly spec: NodeSpec;
  readonly status: NodeStatus;
  readonly lifecycle: NodeLifecycle;
  /** The network facet. */
  readonly tunnel: NodeTunnel | undefined;
  /** The placement facet. */
  readonly machines: NodeMachines | undefined;
  readonly placementVersion: number;
  readonly networkVersion: number;
  readonly specVersion: number;
  readonly statusVersion: number;
  readonly lifecycleVersion: number;
  readonly rowVersion: number;
  readonly unknown: Uint8Array | undefined;
}

/** One version of a service's spec; kept while it is current, among the last few, or run by a task. */
export interface SpecRevisionRow {
  readonly serviceId: ServiceId;
  readonly version: number;
  readonly spec: ServiceSpec;
  readonly writtenAtMs: number;
}

export interface ServiceRow {
  readonly id: ServiceId;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  /** The current revision; its `version` is the version of the spec facet. */
  readonly current: SpecRevisionRow;
  /** The revision before it, if there was one. */
  readonly previous: SpecRevisionRow | undefined;
  /**
   * Set if `current` has only stopped, started or restarted the service. It is the revision that a rollback restores
   * instead of `previous`, or `current` itself if there is none.
   */
  readonly earlier: SpecRevisionRow | undefined;
  readonly endpoint: ServiceEndpoint | undefined;
  readonly lifecycle: ServiceLifecycle | undefined;
  readonly placement: ServicePlacement | undefined;
  /** The desired facet. Only jobs have it. */
  readonly job: ServiceJob | undefined;
  /** The status facet. */
  readonly rebalance: ServiceRebalance | undefined;
  /** Only autoscaled services have it. Read the count with `replicasOf`. */
  readonly scale: ServiceScale | undefined;
  readonly scaleVersion: number;
  readonly statusVersion: number;
  readonly desiredVersion: number;
  readonly networkVersion: number;
  readonly lifecycleVersion: number;
  readonly placementVersion: number;
  readonly rowVersion: number;
  readonly unknown: Uint8Array | undefined;
}

export interface NetworkRow {
  readonly id: NetworkId;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly spec: NetworkSpec;
  readonly allocation: NetworkAllocation | undefined;
  readonly specVersion: number;
  readonly networkVersion: number;
  readonly rowVersion: number;
  readonly unknown: Uint8Array | undefined;
}

/** Unknown fields of a task's parts, kept apart so that rows without any stay small. */
export interface TaskUnknown {
  readonly row: Uint8Array | undefined;
  readonly desired: Uint8Array | undefined;
  readonly placement: Uint8Array | undefined;
  readonly network: Uint8Array | undefined;
  readonly status: Uint8Array | undefined;
}

/**
 * A task. The row is flat and monomorphic and takes at most 400 bytes; nested objects cost 50% more
 * (measured with a million tasks). It references the service's spec revision instead of copying it.
 */
export interface TaskRow {
  readonly id: TaskId;
  readonly serviceId: ServiceId;
  readonly slot: number;
  /** The run of a job that the task belongs to; 0 for other tasks. */
  readonly jobIteration: number;
  readonly revision: SpecRevisionRow;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  // Start of the desired facet: the state that the orchestrator wants.
  readonly desiredState: TaskState;
  readonly delaySinceMs: number;
  readonly delayMs: number;
  readonly byUpdate: boolean;
  readonly move: TaskMove | undefined;
  // Start of the placement facet. `nodeId` is empty until a node is chosen, and `placedAtMs` is 0
  // until the task is assigned.
  readonly nodeId: NodeId;
  readonly placedAtMs: number;
  readonly explanation: string;
  readonly explanationCode: string;
  readonly genericResources: readonly GenericResource[];
  // Start of the network facet: the addresses from the allocator.
  readonly addresses: readonly TaskAddress[];
  readonly allocatedAtMs: number;
  readonly networkError: string;
  // Start of the status facet. The state is NEW until the node's first report.
  readonly reportedState: TaskState;
  readonly timestampMs: number;
  readonly message: string;
  readonly error: string;
  readonly containerId: string;
  readonly pid: number;
  readonly exitCode: number;
  readonly ports: readonly PortConfig[];
  readonly appliedAtMs: number;
  readonly localRestarts: number;
  readonly restart: TaskRestart | undefined;
  readonly output: string;
  readonly notice: string;
  readonly errorCode: string;
  readonly readiness: TaskReadiness | undefined;
  readonly runningSinceMs: number;
  // Versions of the row and its facets.
  readonly rowVersion: number;
  readonly desiredVersion: number;
  readonly placementVersion: number;
  readonly networkVersion: number;
  readonly statusVersion: number;
  readonly unknown: TaskUnknown | undefined;
}
