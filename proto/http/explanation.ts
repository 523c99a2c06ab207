export interface ServiceExplanation {
  readonly ID: string;
  readonly Name: string;
  /** `blocked` needs a change to the service or the cluster. `converging` may get there without one. */
  readonly State: 'converged' | 'converging' | 'blocked';
  /** One sentence, such as `web is blocked: 2 of 3 tasks are running`. */
  readonly Summary: string;
  /** Facts about the whole service, such as a paused update. */
  readonly Notes: readonly string[];
  /** The tasks that do not run, grouped by cause. Blocked groups come first. */
  readonly Waiting: readonly WaitingTasks[];
}

/**
 * What tasks wait for: a node, an address, another service, a volume, the restart delay, the stop of the task
 * that they replace, or their container. `ended` tasks are not replaced.
 */
export type WaitCause =
  | 'placement'
  | 'allocation'
  | 'dependency'
  | 'volume'
  | 'restart'
  | 'predecessor'
  | 'starting'
  | 'ended';

export interface WaitingTasks {
  readonly Cause: WaitCause;
  /** True when waiting does not help. */
  readonly Blocked: boolean;
  /** Such as `fits on 0 of 4 nodes`. */
  readonly Message: string;
  /** The size of the group. It is 0 for a global service that has no eligible node. */
  readonly TaskCount: number;
  /** The first tasks of the group, by slot. */
  readonly Tasks: readonly WaitingTask[];
  /** For `placement`: every node that the tasks could be assigned to, by name. */
  readonly Nodes: readonly NodeVerdict[];
  /** For `placement`: alternatives that each make room for at least one task, smallest first. */
  readonly Changes: readonly SuggestedChange[];
}

export interface WaitingTask {
  readonly ID: string;
  /** Such as `web.3`; for a global service `web.NODE`. */
  readonly Name: string;
  /** RFC 3339 */
  readonly CreatedAt: string;
}

export interface NodeVerdict {
  readonly ID: string;
  readonly Name: string;
  /** Everything that keeps the task off the node. The task fits if this is empty. */
  readonly Problems: readonly NodeProblem[];
}

export interface NodeProblem {
  /** Such as `not enough memory`. */
  readonly Verdict: string;
  /** Such as `wants 512MiB, 180MiB of 4GiB unreserved (db 2GiB, cache 1.824GiB)`. */
  readonly Detail: string;
}

export interface SuggestedChange {
  /** Such as `lower the memory reservation to 180MiB`. */
  readonly Description: string;
  /** Shell commands that make the change. A step such as starting a host has none. */
  readonly Commands: readonly string[];
  /** Names of the nodes on which a task fits after the change. */
  readonly Nodes: readonly string[];
}
