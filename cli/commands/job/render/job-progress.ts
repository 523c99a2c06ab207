import { shortId } from '../../../../common/pure/ids.ts';
import type { Job } from '../../../../proto/http/jobs.ts';
import { countSlots, tasksOfRun } from './jobs.ts';
import { reportedSlotsMax, type ProgressOutcome } from '../../service/render/progress.ts';
import type { TaskView } from '../../../render/views.ts';

export interface RunObservation {
  readonly job: Job;
  readonly iteration: number;
  /** The tasks of all runs. */
  readonly tasks: readonly TaskView[];
  /** The completions that a replicated job needs. */
  readonly total: number | undefined;
}

/** Describes the present state of a run, and says whether the wait for it is over. */
export function runProgress(seen: RunObservation): {
  readonly lines: readonly string[];
  readonly verdict: ProgressOutcome;
} {
  const { job, iteration } = seen;
  const tasks = tasksOfRun(seen.tasks, iteration);
  const complete = tasks.filter((task) => task.state === 'complete');
  const total = seen.total ?? countSlots(job, tasks);
  const errors = tasks.filter((task) => task.error !== '').slice(0, reportedSlotsMax);
  const lines = [
    ...errors.toReversed().map((task) => `task ${shortId(task.id)}: ${task.state}: ${task.error}`),
    `job progress: ${String(countSlots(job, complete))} out of ${String(total)} complete`,
  ];
  // A run that is no longer listed was pushed out by newer ones.
  const state = job.Runs.find((run) => run.Iteration === iteration)?.State ?? 'replaced';
  if (state === 'active') return { lines, verdict: { kind: 'waiting' } };
  if (state === 'complete')
    return { lines: [...lines, 'job complete'], verdict: { kind: 'converged' } };
  const isLast = job.Runs.at(-1)?.Iteration === iteration;
  const cause = errors[0] === undefined ? '' : `: ${errors[0].error}`;
  const outcome =
    state === 'failed' ? `failed${cause}` : isLast ? 'was stopped' : 'was replaced by a newer run';
  const message = `the run of job ${job.Name} ${outcome}`;
  return { lines, verdict: { kind: 'failed', message } };
}
