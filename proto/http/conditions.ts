/** Why a service is in its state. Later releases add causes. */
export type ConditionCause =
  | 'serving'
  | 'scaled-to-zero'
  | 'not-run'
  | 'completed'
  | 'starting'
  | 'no-node'
  | 'no-address'
  | 'extra-replica'
  | 'held'
  | 'volume'
  | 'node-down'
  | 'preparing'
  | 'health-check'
  | 'no-check-program'
  | 'not-listening'
  | 'restarting'
  | 'frozen'
  | 'monitoring'
  | 'updating'
  | 'canary'
  | 'run-active'
  | 'ended'
  | 'crash-loop'
  | 'update-paused'
  | 'run-failed'
  | 'run-stopped'
  | 'release-step';

export interface UpdateNews {
  /** The same as in the service's `UpdateStatus`. */
  readonly Message: string;
  /** `traffic` if the message tells of a canary, and `verdict` if it tells of the requests at the end. */
  readonly Code?: 'traffic' | 'verdict' | undefined;
  /** The task whose failure has paused the update or rolled it back. */
  readonly FailedTaskID?: string | undefined;
}

/** Whether a service works with its current spec. The counts are 0 for a job. */
export interface ServiceCondition {
  readonly ID: string;
  readonly Name: string;
  readonly State: 'starting' | 'ready' | 'done' | 'failed';
  readonly Cause: ConditionCause;
  /** Up to five tasks that explain the state, newest first. */
  readonly TaskIDs: readonly string[];
  /** The replicas that should work; 0 once the service is done. */
  readonly Wanted: number;
  /** The replicas that work, with any spec. */
  readonly Working: number;
  /** The replicas that work with the current spec. */
  readonly UpToDate: number;
  /** An extra replica that the scheduler refuses to start. */
  readonly RefusedTaskID?: string | undefined;
  /** Says that other nodes cannot reach some tasks. Only a request for one service gets it. */
  readonly Warning?: string | undefined;
  /** The service's last update or rollback, if it has had one. */
  readonly Update?: UpdateNews | undefined;
}
