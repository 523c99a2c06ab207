import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { jobRunStateName, type ServiceJob } from '../../../proto/gen/objects.ts';

/** Describes a job as text: one line for each run, then the state of its cron schedule. */
export function describeRuns(job: ServiceJob | undefined): readonly string[] {
  if (job === undefined) return ['not a job'];
  const runs = job.runs.map(({ iteration, state, scheduledAtMs }) => {
    const time = scheduledAtMs === 0 ? '' : ` for ${formatRfc3339(scheduledAtMs)}`;
    return `run ${iteration} ${jobRunStateName(state).slice('run'.length).toLowerCase()}${time}`;
  });
  return [
    ...runs,
    ...(job.skippedRuns === 0 ? [] : [`${job.skippedRuns} skipped`]),
    ...(job.nextRunAtMs === 0 ? [] : [`next at ${formatRfc3339(job.nextRunAtMs)}`]),
  ];
}
