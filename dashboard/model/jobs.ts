import type { JobRunInfo } from '../../proto/http/jobs.ts';
import type { Health } from './health.ts';

const runs: Readonly<Record<JobRunInfo['State'], Health>> = {
  active: { tone: 'busy', label: 'Running' },
  complete: { tone: 'good', label: 'Complete' },
  failed: { tone: 'bad', label: 'Failed' },
  replaced: { tone: 'idle', label: 'Replaced' },
};

/** The time of the next run changes without an event when a run is skipped. */
export const jobPollMs = 15_000;

export function runHealth(run: JobRunInfo | undefined): Health {
  return run === undefined ? { tone: 'idle', label: 'Not run yet' } : runs[run.State];
}

/** Empty until the run has ended. */
export function runDuration({ StartedAt, EndedAt }: JobRunInfo): string {
  if (StartedAt === undefined || EndedAt === undefined) return '';
  const seconds = Math.round((Date.parse(EndedAt) - Date.parse(StartedAt)) / 1000);
  if (seconds < 60) return seconds < 1 ? 'under 1 s' : `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  return minutes < 60
    ? `${minutes} min ${seconds % 60} s`
    : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}
