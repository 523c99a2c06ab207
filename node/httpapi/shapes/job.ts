import { optionalTime } from '../../../common/pure/time/rfc3339.ts';
import type { ServiceView } from '../../../proto/ports/cluster-api.ts';
import { JobRunState, JobTrigger, type JobRun } from '../../../proto/gen/objects.ts';
import type { Job, JobRunInfo } from '../../../proto/http/jobs.ts';

const triggerNames: Readonly<Record<JobTrigger, JobRunInfo['Trigger']>> = {
  [JobTrigger.byDeploy]: 'deploy',
  [JobTrigger.bySchedule]: 'schedule',
  [JobTrigger.byUser]: 'manual',
};

export const runStateNames: Readonly<Record<JobRunState, JobRunInfo['State']>> = {
  [JobRunState.runActive]: 'active',
  [JobRunState.runComplete]: 'complete',
  [JobRunState.runFailed]: 'failed',
  [JobRunState.runReplaced]: 'replaced',
};

export function writeJob({ meta, spec, job, cron }: ServiceView): Job {
  return {
    ID: meta.id,
    Name: spec.name,
    Mode: spec.mode?.mode?.kind === 'globalJob' ? 'global-job' : 'replicated-job',
    Cron: cron && {
      Schedule: cron.pattern,
      TimeZone: cron.timeZone,
      Overlap: cron.overlap,
      NextRunAt: optionalTime(job?.nextRunAtMs),
      SkippedRuns: job?.skippedRuns ?? 0,
      LastSkippedAt: optionalTime(job?.lastSkippedAtMs),
    },
    Runs: (job?.runs ?? []).map(writeRun),
  };
}

function writeRun(run: JobRun): JobRunInfo {
  return {
    Iteration: run.iteration,
    Trigger: triggerNames[run.trigger],
    State: runStateNames[run.state],
    ScheduledAt: optionalTime(run.scheduledAtMs),
    StartedAt: optionalTime(run.startedAtMs),
    EndedAt: optionalTime(run.endedAtMs),
  };
}
