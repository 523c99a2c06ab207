import { cronOf } from '../../../manager/specs/services/cron-labels.ts';
import type { StoreEvent } from '../../../manager/store/events.ts';
import { isActiveRun } from '../../../manager/store/job.ts';
import type { ServiceRow, TaskRow } from '../../../manager/store/rows.ts';
import { isLive } from '../../../manager/store/task-state.ts';
import {
  JobRunState,
  JobTrigger,
  Table,
  TaskState,
  type JobRun,
} from '../../../proto/gen/objects.ts';
import type { Complain } from './task-rules.ts';

/**
 * Checks invariants J1 and J2 after every change set: each scheduled time is handled once, and a
 * job run keeps to its concurrency and completion counts. Simulated users never change a job's
 * schedule or counts.
 */
export class JobRules {
  readonly #complain: Complain;
  readonly #seen: (name: string) => void;
  /** The tasks of all job services, by task id. */
  readonly #tasks = new Map<string, TaskRow>();
  /** The last scheduled time for which each cron job was started or skipped, by service id. */
  readonly #handledMs = new Map<string, number>();
  /**
   * The slots that have completed in each job run, keyed by service and run. Their tasks may
   * already be deleted.
   */
  readonly #completed = new Map<string, Set<number | string>>();

  #hasSteppedBack = false;

  constructor(complain: Complain, seen: (name: string) => void) {
    this.#complain = complain;
    this.#seen = seen;
  }

  /** From now on, a schedule may return to an earlier time. */
  steppedBack(): void {
    this.#hasSteppedBack = true;
  }

  note(events: readonly StoreEvent[]): void {
    for (const { table, key, before, after } of events) {
      if (table === Table.services && before?.job !== undefined && after !== undefined) {
        this.#checkSchedule(before, after);
        this.#checkResults(before, after);
      }
      if (table !== Table.tasks) continue;
      if (after === undefined) this.#tasks.delete(key);
      else if (after.revision.spec.mode?.mode?.kind.endsWith('Job') === true) this.#noteTask(after);
    }
  }

  #checkSchedule(before: ServiceRow, after: ServiceRow): void {
    const { name } = after.current.spec;
    const { runs = [], nextRunAtMs = 0, skippedRuns = 0 } = after.job ?? {};
    const dueMs = before.job?.nextRunAtMs ?? 0;
    const last = before.job?.runs.at(-1)?.iteration ?? -1;
    const fired = runs.filter(
      (run) => run.iteration > last && run.trigger === JobTrigger.bySchedule,
    );
    const skipped = skippedRuns - (before.job?.skippedRuns ?? 0);
    const isReset = nextRunAtMs < dueMs && this.#hasSteppedBack;
    if (isReset) this.#handledMs.delete(after.id);
    const isHandled = dueMs > 0 && nextRunAtMs !== dueMs && !isReset;
    if (fired.length + skipped !== Number(isHandled))
      this.#complain('J1', `${name} has ${fired.length} runs and ${skipped} skips for ${dueMs}`);
    if (runs.filter(isActiveRun).length > 1) {
      if (cronOf(after.current.spec)?.overlap === 'allow') this.#seen('cron runs overlapped');
      else this.#complain('J1', `runs of ${name} overlap`);
    }
    if (!isHandled) return;
    if (dueMs <= (this.#handledMs.get(after.id) ?? 0))
      this.#complain('J1', `${name} fires for ${dueMs} again`);
    this.#handledMs.set(after.id, dueMs);
    this.#seen(skipped > 0 ? 'a cron run was skipped' : 'a cron run fired');
    if (fired.some((run) => run.startedAtMs - dueMs > 10_000)) this.#seen('a cron run was made up');
  }

  #checkResults(before: ServiceRow, after: ServiceRow): void {
    const stateBefore = (run: JobRun): JobRunState | undefined =>
      before.job?.runs.find(({ iteration }) => iteration === run.iteration)?.state;
    const { name, mode } = after.current.spec;
    for (const run of after.job?.runs.filter((one) => one.state !== stateBefore(one)) ?? []) {
      if (run.state === JobRunState.runFailed) this.#seen('a run of a job failed');
      if (run.state === JobRunState.runReplaced) this.#seen('a run of a job was replaced');
      if (run.state !== JobRunState.runComplete) continue;
      this.#seen(`a ${mode?.mode?.kind} completed`);
      const needed = mode?.mode?.kind === 'replicatedJob' ? mode.mode.value.totalCompletions : 1;
      const completed = this.#completed.get(`${after.id}/${run.iteration}`)?.size ?? 0;
      if (completed < needed || this.#live(after.id, run.iteration) > 0)
        this.#complain(
          'J2',
          `run ${run.iteration} of ${name} is complete after ${completed} tasks`,
        );
    }
  }

  #noteTask(task: TaskRow): void {
    const { serviceId, jobIteration, revision } = task;
    this.#tasks.set(task.id, task);
    if (task.reportedState === TaskState.complete) {
      const key = `${serviceId}/${jobIteration}`;
      const slots = this.#completed.get(key) ?? new Set();
      this.#completed.set(key, slots.add(task.slot || task.nodeId));
    }
    const mode = revision.spec.mode?.mode;
    const live = this.#live(serviceId, jobIteration);
    if (mode?.kind === 'replicatedJob' && live > mode.value.maxConcurrent)
      this.#complain(
        'J2',
        `run ${jobIteration} of ${revision.spec.name} has ${live} tasks at once`,
      );
  }

  #live(serviceId: string, iteration: number): number {
    return [...this.#tasks.values()].filter(
      (task) => task.serviceId === serviceId && task.jobIteration === iteration && isLive(task),
    ).length;
  }
}
