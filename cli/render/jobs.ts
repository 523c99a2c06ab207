import { parseRfc3339 } from '../../common/pure/rfc3339.ts';
import { humanAgo, humanDuration } from './age.ts';
import { renderList } from './format.ts';
import { type Json, listAt, numberAt, textAt } from './json-fields.ts';
import { compareNatural, shortId } from './text.ts';
import type { TaskView } from './views.ts';

/** A job as `/shoal/jobs` returns it. Times are milliseconds since the Unix epoch, or 0 if absent. */
export interface JobView {
  readonly id: string;
  readonly name: string;
  readonly isGlobal: boolean;
  /** Empty for a job without a schedule. */
  readonly schedule: string;
  readonly timeZone: string;
  readonly nextRunMs: number;
  readonly skippedRuns: number;
  /** Oldest first. */
  readonly runs: readonly RunView[];
}

interface RunView {
  readonly iteration: number;
  readonly trigger: string;
  readonly state: string;
  readonly startedMs: number;
  readonly endedMs: number;
}

interface ListOptions {
  /** Wall time. */
  readonly nowMs: number;
  /** The value of `--format`. */
  readonly format?: string | undefined;
}

export function readJob(value: Json): JobView {
  return {
    id: textAt(value, 'ID'),
    name: textAt(value, 'Name'),
    isGlobal: textAt(value, 'Mode') === 'global-job',
    schedule: textAt(value, 'Cron', 'Schedule'),
    timeZone: textAt(value, 'Cron', 'TimeZone'),
    nextRunMs: parseRfc3339(textAt(value, 'Cron', 'NextRunAt')) ?? 0,
    skippedRuns: numberAt(value, 'Cron', 'SkippedRuns') ?? 0,
    runs: listAt(value, 'Runs').map((run) => ({
      iteration: numberAt(run, 'Iteration') ?? 0,
      trigger: textAt(run, 'Trigger'),
      state: textAt(run, 'State'),
      startedMs: parseRfc3339(textAt(run, 'StartedAt')) ?? 0,
      endedMs: parseRfc3339(textAt(run, 'EndedAt')) ?? 0,
    })),
  };
}

/** The tasks of one run, newest first. */
export function tasksOfRun(tasks: readonly TaskView[], iteration: number): readonly TaskView[] {
  return tasks
    .filter((task) => task.jobIteration === iteration)
    .toSorted((left, right) => right.createdMs - left.createdMs);
}

/** Counts the slots of `tasks`; for a global job, their nodes. */
export function countSlots({ isGlobal }: JobView, tasks: readonly TaskView[]): number {
  return new Set(tasks.map((task) => (isGlobal ? task.nodeId : task.slot))).size;
}

/** The table of `job ls`. */
export function renderJobList(jobs: readonly JobView[], { nowMs, format }: ListOptions): string {
  const rows = jobs
    .toSorted((left, right) => compareNatural(left.name, right.name))
    .map((job) => {
      const last = job.runs.at(-1);
      const isCron = job.schedule !== '';
      return [
        job.name,
        job.isGlobal ? 'global job' : 'replicated job',
        isCron ? `${job.schedule} (${job.timeZone})` : '',
        nextRunText(job.nextRunMs, nowMs),
        last === undefined ? 'never' : humanAgo(last.startedMs, nowMs),
        last?.state ?? '',
        isCron ? String(job.skippedRuns) : '',
      ];
    });
  return renderList(
    ['Name', 'Mode', 'Schedule', 'NextRun', 'LastRun', 'State', 'Skipped'],
    rows,
    format,
  );
}

function nextRunText(atMs: number, nowMs: number): string {
  if (atMs === 0) return '';
  return atMs <= nowMs ? 'due' : `in ${humanDuration(atMs - nowMs).toLowerCase()}`;
}

/** The table of `job history`. Each run names the task whose log to read first: the last with an error, or else the last. */
export function renderJobHistory(
  job: JobView,
  allTasks: readonly TaskView[],
  { nowMs, format }: ListOptions,
): string {
  const rows = job.runs.toReversed().map((run) => {
    const tasks = tasksOfRun(allTasks, run.iteration);
    const complete = tasks.filter((task) => task.state === 'complete');
    const shown = tasks.find((task) => task.error !== '') ?? tasks[0];
    return [
      String(run.iteration),
      run.trigger,
      run.state,
      humanAgo(run.startedMs, nowMs),
      humanDuration((run.endedMs || nowMs) - run.startedMs).toLowerCase(),
      String(countSlots(job, complete)),
      shortId(shown?.id ?? ''),
      shown?.error ?? '',
    ];
  });
  const fields = ['Run', 'Trigger', 'State', 'Started', 'Duration', 'Completed', 'Task', 'Error'];
  return renderList(fields, rows, format);
}
