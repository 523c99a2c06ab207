import type { ServiceCondition } from './conditions.ts';

/** The response of `GET /shoal/summary`: every node and service, with counts instead of tasks. */
export interface ClusterSummary {
  /** The warnings of the manager that responds. */
  readonly Warnings: readonly string[];
  readonly Nodes: readonly NodeSummary[];
  readonly Services: readonly ServiceSummary[];
}

export interface Resources {
  readonly NanoCPUs: number;
  readonly MemoryBytes: number;
}

/** The tasks of one service on one node. `service` is an index into `ClusterSummary.Services`. */
export type PlacedTasks = readonly [service: number, running: number, starting: number];

export interface NodeSummary {
  readonly ID: string;
  readonly Hostname: string;
  readonly Address: string;
  readonly Role: string;
  readonly Availability: string;
  readonly State: string;
  readonly Message: string;
  /** Absent for a worker. */
  readonly Manager?: 'leader' | 'reachable' | 'unreachable' | undefined;
  readonly EngineVersion: string;
  readonly Warnings: readonly string[];
  readonly Capacity: Resources;
  /** The sum of the reservations of `Tasks`. */
  readonly Reserved: Resources;
  /** The tasks that are assigned to the node and have not ended. Empty while the node is down. */
  readonly Tasks: readonly PlacedTasks[];
}

export interface ServiceSummary {
  readonly ID: string;
  readonly Name: string;
  /** Empty for a service outside any stack. */
  readonly Stack: string;
  readonly Mode: 'replicated' | 'global' | 'replicated job' | 'global job';
  readonly Image: string;
  /** The images of the running tasks. Absent unless one differs from `Image`, as during an update. */
  readonly RunningImages?: readonly string[] | undefined;
  /** Published ports, such as `8080:80/tcp`. */
  readonly Ports: readonly string[];
  /** True when the service has an HTTP route. */
  readonly HasRoute: boolean;
  readonly Running: number;
  readonly Desired: number;
  readonly Condition?: Pick<ServiceCondition, 'State' | 'Cause'> | undefined;
  /** `UpdateStatus.State` and `UpdateStatus.Message` of the Docker API. */
  readonly Update?: { readonly State: string; readonly Message: string } | undefined;
  /** True while the update waits for its canary to be promoted. */
  readonly HasCanary?: boolean | undefined;
  /** True while the service is scaled to zero until a request comes. */
  readonly IsAsleep?: boolean | undefined;
  /** True while the service has the label `shoal.stopped`. */
  readonly IsStopped?: boolean | undefined;
  /** The state of a job's newest run. */
  readonly LastRun?: 'active' | 'complete' | 'failed' | 'replaced' | undefined;
  /** While tasks are missing or a job has failed: the newest error in a slot without a running task. */
  readonly Error?: string | undefined;
}
