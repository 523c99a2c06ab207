/** A job with its schedule and its runs. Times are RFC 3339. */
export interface Job {
  readonly ID: string;
  readonly Name: string;
  readonly Mode: 'replicated-job' | 'global-job';
  readonly Cron?: JobSchedule | undefined;
  /** Oldest first. */
  readonly Runs: readonly JobRunInfo[];
}

interface JobSchedule {
  readonly Schedule: string;
  readonly TimeZone: string;
  readonly Overlap: string;
  readonly NextRunAt?: string | undefined;
  readonly SkippedRuns: number;
  readonly LastSkippedAt?: string | undefined;
}

export interface JobRunInfo {
  readonly Iteration: number;
  readonly Trigger: 'deploy' | 'schedule' | 'manual';
  readonly State: 'active' | 'complete' | 'failed' | 'replaced';
  readonly ScheduledAt?: string | undefined;
  readonly StartedAt?: string | undefined;
  readonly EndedAt?: string | undefined;
}
