import { shortId } from '../../../../common/pure/ids.ts';
import { parseRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import type { Job } from '../../../../proto/http/jobs.ts';
import { humanAgo, humanDuration } from '../../../render/age.ts';
import { renderList } from '../../../render/format.ts';
import { compareNatural } from '../../../render/text.ts';
import type { TaskView } from '../../../render/views.ts';

const replacementMs = 5000;

interface ListOptions {
  /** Wall time. */
  readonly nowMs: number;
  /** The value of `--format`. */
  readonly format?: string | undefined;
}

/** The tasks of one run, newest first. */
export function tasksOfRun(tasks: readonly TaskView[], iteration: number): readonly TaskView[] {
  return tasks
    .filter((task) => task.jobIteration === iteration)
    .toSorted((left, right) => right.createdMs - left.createdMs);
}

/** Counts the slots of `tasks`; for a global job, their nodes. */
export function countSlots({ Mode }: Job, tasks: readonly TaskView[]): number {
  return new Set(tasks.map((task) => (Mode === 'global-job' ? task.nodeId : task.slot))).size;
}

/** The table of `job ls`. */
export function renderJobList(jobs: readonly Job[], { nowMs, format }: ListOptions): string {
  const rows = jobs
    .toSorted((left, right) => compareNatural(left.Name, right.Name))
    .map(({ Name, Mode, Cron, Runs }) => {
      const last = Runs.at(-1);
      return [
        Name,
        Mode === 'global-job' ? 'global job' : 'replicated job',
        Cron ? `${Cron.Schedule} (${Cron.TimeZone})` : '',
        nextRunText(msOf(Cron?.NextRunAt), nowMs),
        last === undefined ? 'never' : humanAgo(msOf(last.StartedAt), nowMs),
        last ? stateText(Runs, last, format) : '',
        Cron ? String(Cron.SkippedRuns) : '',
      ];
    });
  return renderList(
    ['Name', 'Mode', 'Schedule', 'NextRun', 'LastRun', 'State', 'Skipped'],
    rows,
    format,
  );
}

function msOf(time = ''): number {
  return parseRfc3339(time) ?? 0;
}

function nextRunText(atMs: number, nowMs: number): string {
  if (atMs === 0) return '';
  return atMs <= nowMs ? 'due' : `in ${humanDuration(atMs - nowMs).toLowerCase()}`;
}

/** The table of `job history`. Each run names the task whose log to read first: the last with an error, or else the last. */
export function renderJobHistory(
  job: Job,
  allTasks: readonly TaskView[],
  { nowMs, format }: ListOptions,
): string {
  const rows = job.Runs.toReversed().map((run) => {
    const tasks = tasksOfRun(allTasks, run.Iteration);
    const complete = tasks.filter((task) => task.state === 'complete');
    const shown = tasks.find((task) => task.error !== '') ?? tasks[0];
    return [
      String(run.Iteration),
      run.Trigger,
      stateText(job.Runs, run, format),
      humanAgo(msOf(run.StartedAt), nowMs),
      humanDuration((msOf(run.EndedAt) || nowMs) - msOf(run.StartedAt)).toLowerCase(),
      String(countSlots(job, complete)),
      shortId(shown?.id ?? ''),
      shown?.error ?? '',
    ];
  });
  const fields = ['Run', 'Trigger', 'State', 'Started', 'Duration', 'Completed', 'Task', 'Error'];
  if (format !== undefined) return renderList(fields, rows, format);
  // Docker counts runs from 0, and no command takes that number.
  return renderList(
    fields.slice(1),
    rows.map((row) => row.slice(1)),
    format,
  );
}

/** The API calls a run `replaced` also after `job stop`. A real replacement starts within moments. */
function stateText(
  runs: Job['Runs'],
  run: Job['Runs'][number],
  format: string | undefined,
): string {
  const next = runs.find(({ Iteration }) => Iteration === run.Iteration + 1);
  const isFollowed = next && msOf(next.StartedAt) - msOf(run.EndedAt) < replacementMs;
  return run.State === 'replaced' && !isFollowed && !format ? 'stopped' : run.State;
}
