import { formatRfc3339 } from '../../../common/pure/rfc3339.ts';
import type { ServiceView } from '../../../common/ports/cluster-api.ts';
import { JobRunState, JobTrigger, type JobRun } from '../../../proto/gen/objects.ts';
import type { JsonRecord } from '../../../proto/http/json.ts';

const triggerNames: Readonly<Record<JobTrigger, string>> = {
  [JobTrigger.byDeploy]: 'deploy',
  [JobTrigger.bySchedule]: 'schedule',
  [JobTrigger.byUser]: 'manual',
};

const stateNames: Readonly<Record<JobRunState, string>> = {
  [JobRunState.runActive]: 'active',
  [JobRunState.runComplete]: 'complete',
  [JobRunState.runFailed]: 'failed',
  [JobRunState.runReplaced]: 'replaced',
};

/** A job with its schedule and its runs, as `/shoal/jobs` returns it. docs/guides/jobs.md describes the fields. */
export function writeJob({ meta, spec, job, cron }: ServiceView): JsonRecord {
  return {
    ID: meta.id,
    Name: spec.name,
    Mode: spec.mode?.mode?.kind === 'globalJob' ? 'global-job' : 'replicated-job',
    Cron: cron && {
      Schedule: cron.pattern,
      TimeZone: cron.timeZone,
      Overlap: cron.overlap,
      NextRunAt: writeTime(job?.nextRunAtMs),
      SkippedRuns: job?.skippedRuns ?? 0,
      LastSkippedAt: writeTime(job?.lastSkippedAtMs),
    },
    Runs: (job?.runs ?? []).map(writeRun),
  };
}

function writeRun(run: JobRun): JsonRecord {
  return {
    Iteration: run.iteration,
    Trigger: triggerNames[run.trigger],
    State: stateNames[run.state],
    ScheduledAt: writeTime(run.scheduledAtMs),
    StartedAt: writeTime(run.startedAtMs),
    EndedAt: writeTime(run.endedAtMs),
  };
}

function writeTime(atMs = 0): string | undefined {
  return atMs === 0 ? undefined : formatRfc3339(atMs);
}
