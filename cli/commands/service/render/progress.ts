import { groupBySlot, type SlotView } from './slots.ts';
import type { ServiceView, TaskView } from '../../../render/views.ts';
import type { ServiceCondition, UpdateNews } from '../../../../proto/http/conditions.ts';

/** How long tasks must stay up before a service counts as converged, unless its spec says otherwise. Docker's default. */
const monitorMsDefault = 5000;

/**
 * How long a slot must have no live task before the CLI concludes that none will be started. The
 * orchestrator creates replacements immediately.
 */
const givenUpMs = 3000;

/** Services with more tasks than this do not get a progress line for each task. */
export const reportedSlotsMax = 20;

/** Maximum number of per-task lines, including errors, that one wait prints. */
const taskLinesMax = 200;

/** The state that the CLI keeps between polls while it waits for a service to converge. */
export interface Progress {
  /** The last result of `trafficNews`. */
  readonly news?: string;
  readonly hasSeenUpdate?: boolean;
  /** The task whose failure has paused the update or rolled it back. */
  readonly failedTaskId?: string | undefined;
  readonly overall: string;
  readonly taskLines: ReadonlySet<string>;
  /** The time since which all tasks have been running, on the caller's clock. */
  readonly runningSinceMs: number | undefined;
  /** The time since which a slot has had no task and no replacement. */
  readonly givenUpSinceMs: number | undefined;
  /** Why the service was rolled back; `undefined` if it was not. */
  readonly rollbackCause: string | undefined;
  /** The last task error seen before a rollback; empty if there was none. */
  readonly taskError: string;
  /** The `verify:` message that is shown once all tasks run; empty until then. */
  readonly note: string;
}

export const startProgress: Progress = {
  overall: '',
  taskLines: new Set(),
  runningSinceMs: undefined,
  givenUpSinceMs: undefined,
  rollbackCause: undefined,
  taskError: '',
  note: '',
};

/** The outcome of waiting for a service. `message` is the complete text for the user. */
export type Ending =
  | { readonly kind: 'converged' }
  /** The service cannot converge without intervention. */
  | { readonly kind: 'failed'; readonly message: string }
  /** The update was rolled back, and the service converged to its previous spec. */
  | { readonly kind: 'rolledBack'; readonly message: string }
  /** An update or rollback is paused, so tasks of both specs exist. */
  | { readonly kind: 'stoppedHalfway'; readonly message: string };

export type ProgressOutcome = { readonly kind: 'waiting' } | Ending;

export interface ProgressStep {
  readonly progress: Progress;
  /** The new lines to print, without line feeds. Control characters are not escaped yet. */
  readonly lines: readonly string[];
  /** The service's current slots, for the terminal progress display. */
  readonly slots: readonly SlotView[];
  /** The desired number of slots. */
  readonly wanted: number;
  readonly verdict: ProgressOutcome;
}

export interface Observation {
  readonly service: ServiceView;
  /** The manager's judgement. Without it, the states of the tasks count. */
  readonly condition?: ServiceCondition | undefined;
  /** The tasks of the service's current spec, including finished ones. */
  readonly tasks: readonly TaskView[];
  /** The current monotonic time, in milliseconds. */
  readonly nowMs: number;
  /** Whether the user requested the rollback, so that it does not count as a failure. */
  readonly isRollbackWanted: boolean;
}

/**
 * Processes one poll of a service: returns the new lines to print and whether the wait is over.
 *
 * The service has converged when no update is in progress and every slot's task has run
 * continuously for the monitor period, or when the daemon reports a completed update. It has failed
 * when a task ended and its restart policy allows no replacement.
 */
export function stepProgress(before: Progress, seen: Observation): ProgressStep {
  const slots = groupBySlot(seen.tasks);
  const wanted = countWanted(seen, slots);
  const isDone = seen.condition?.State === 'done';
  const running = isDone
    ? wanted
    : (seen.condition?.UpToDate ?? slots.filter((slot) => slot.isRunning).length);
  const overall = overallText(seen.service, running, wanted);
  const added = newTaskLines(before.taskLines, slots, seen.service);
  const rollback = stepRollback(before, seen);
  const isComplete = running === wanted && isServiceSettled(seen.service, wanted);
  const stability = stepStability(before, seen, isComplete);
  const abandoned = isUpdating(seen.service) ? undefined : findAbandoned(slots, wanted);
  const givenUpSinceMs =
    abandoned === undefined ? undefined : (before.givenUpSinceMs ?? seen.nowMs);
  const update = seen.condition?.Update;
  const news = trafficNews(before, update);
  const progress: Progress = {
    overall,
    news,
    failedTaskId: update?.FailedTaskID ?? before.failedTaskId,
    hasSeenUpdate: before.hasSeenUpdate === true || isUpdating(seen.service),
    taskLines: new Set([...before.taskLines, ...added.lines]),
    runningSinceMs: stability.runningSinceMs,
    givenUpSinceMs,
    rollbackCause: rollback.cause,
    taskError:
      before.rollbackCause === undefined ? (added.error ?? before.taskError) : before.taskError,
    note: stability.note,
  };
  return {
    progress,
    lines: [
      ...(overall === before.overall ? [] : [overall]),
      ...added.lines,
      ...rollback.lines,
      ...(news === '' || news === before.news || news === rollback.cause ? [] : [news]),
      ...stability.lines,
    ],
    slots,
    wanted,
    verdict:
      (isDone && !isUpdating(seen.service) ? endOf(progress, seen) : undefined) ??
      findStop(seen.service) ??
      findGivenUp(seen, abandoned, givenUpSinceMs) ??
      (stability.isConverged ? endOf(progress, seen) : { kind: 'waiting' }),
  };
}

/**
 * The desired number of tasks. For a global service only the cluster knows the eligible nodes, so
 * the live tasks that it has created are counted.
 */
function countWanted({ service, condition }: Observation, slots: readonly SlotView[]): number {
  if (service.mode !== 'global') return service.replicas ?? 0;
  if (condition?.State === 'done') return slots.length;
  return Math.min(
    slots.filter((slot) => slot.live !== undefined).length,
    condition?.Wanted ?? Infinity,
  );
}

function overallText(service: ServiceView, running: number, wanted: number): string {
  if (service.mode === 'global' && wanted === 0) return 'overall progress: waiting for new tasks';
  return `overall progress: ${String(running)} out of ${String(wanted)} tasks`;
}

export function isUpdating(service: ServiceView): boolean {
  return service.updateState === 'updating' || service.updateState === 'rollback_started';
}

/**
 * True when no update is in progress. A global service without tasks is not settled, because its
 * tasks may not have been created yet.
 */
function isServiceSettled(service: ServiceView, wanted: number): boolean {
  return !isUpdating(service) && (service.mode !== 'global' || wanted > 0);
}

interface NewTaskLines {
  readonly lines: readonly string[];
  /** The last of the new lines that reports a task error. */
  readonly error: string | undefined;
}

/**
 * Returns the task lines that were not printed yet. Each is printed once, so that a crash-looping
 * task does not fill the screen.
 */
function newTaskLines(
  printed: ReadonlySet<string>,
  slots: readonly SlotView[],
  service: ServiceView,
): NewTaskLines {
  const isReported = Math.max(service.replicas ?? 0, slots.length) <= reportedSlotsMax;
  const lines = new Set<string>();
  let error: string | undefined;
  for (const slot of slots) {
    const name = `${service.name}.${slot.key}`;
    for (const task of slot.tasks.toReversed()) {
      const line = `${name}: ${task.state}${task.error === '' ? '' : `: ${task.error}`}`;
      const isShown = task.error !== '' || (isReported && task === slot.live);
      if (!isShown || printed.has(line)) continue;
      lines.add(line);
      if (task.error !== '') error = line;
    }
  }
  return { lines: [...lines].slice(0, Math.max(0, taskLinesMax - printed.size)), error };
}

/** The update's message if it tells of a canary, or of the requests during an update that this command has watched. */
function trafficNews({ hasSeenUpdate }: Progress, update: UpdateNews | undefined): string {
  const { Code, Message = '' } = update ?? {};
  return Code === 'traffic' || (Code === 'verdict' && hasSeenUpdate === true) ? Message : '';
}

interface Rollback {
  readonly cause: string | undefined;
  readonly lines: readonly string[];
}

/**
 * Detects a rollback and reports it once. Only the first update message contains the cause; later
 * ones describe the rollback's progress.
 */
function stepRollback(before: Progress, seen: Observation): Rollback {
  const { updateState, updateMessage } = seen.service;
  if (before.rollbackCause !== undefined) return { cause: before.rollbackCause, lines: [] };
  if (seen.isRollbackWanted || !updateState.startsWith('rollback_')) {
    return { cause: undefined, lines: [] };
  }
  return { cause: updateMessage, lines: [`service rolled back: ${updateMessage}`] };
}

interface Stability {
  readonly runningSinceMs: number | undefined;
  readonly note: string;
  readonly lines: readonly string[];
  readonly isConverged: boolean;
}

function stepStability(before: Progress, seen: Observation, isComplete: boolean): Stability {
  const { service, nowMs } = seen;
  if (!isComplete) {
    const broke = before.runningSinceMs !== undefined;
    const lines = broke ? ['verify: a task stopped running, waiting again'] : [];
    return { runningSinceMs: undefined, note: '', lines, isConverged: false };
  }
  const monitorMs = monitorMsOf(service);
  const runningSinceMs = before.runningSinceMs ?? nowMs;
  const isConverged = nowMs - runningSinceMs >= monitorMs;
  const seconds = String(Math.ceil(monitorMs / 1000));
  const note = isConverged
    ? `verify: service ${service.name} converged`
    : `verify: waiting ${seconds} seconds to verify that tasks are stable`;
  return { runningSinceMs, note, lines: note === before.note ? [] : [note], isConverged };
}

/**
 * How long the CLI must see all tasks running. It is 0 after a completed update, because the daemon
 * has already monitored each task for that period.
 */
function monitorMsOf(service: ServiceView): number {
  const isWatched = ['completed', 'rollback_completed'].includes(service.updateState);
  if (service.replicas === 0 || isWatched) return 0;
  return service.monitorMs ?? monitorMsDefault;
}

function endOf(progress: Progress, seen: Observation): Ending {
  if (progress.rollbackCause === undefined) return { kind: 'converged' };
  const why = progress.taskError === '' ? '' : ` (${progress.taskError})`;
  const cause = `${progress.rollbackCause}${why}`;
  return { kind: 'rolledBack', message: `service ${seen.service.name} was rolled back: ${cause}` };
}

function findStop(service: ServiceView): Ending | undefined {
  const words = { paused: 'update', rollback_paused: 'rollback' };
  const state = service.updateState;
  if (state !== 'paused' && state !== 'rollback_paused') return undefined;
  const message = `service ${words[state]} paused: ${service.updateMessage}`;
  return { kind: 'stoppedHalfway', message };
}

/**
 * Finds a task that ended by itself and has no replacement in its slot, while the service has too
 * few live slots.
 */
function findAbandoned(slots: readonly SlotView[], wanted: number): TaskView | undefined {
  const liveSlots = slots.filter((slot) => slot.live !== undefined).length;
  if (liveSlots >= wanted) return undefined;
  const ended = slots.filter((slot) => slot.live === undefined).map((slot) => slot.tasks[0]);
  return ended.find((task) => task !== undefined && hasEndedByItself(task));
}

function hasEndedByItself(task: TaskView): boolean {
  return task.desiredState !== 'remove' && ['complete', 'failed', 'rejected'].includes(task.state);
}

function findGivenUp(
  seen: Observation,
  task: TaskView | undefined,
  sinceMs: number | undefined,
): Ending | undefined {
  if (task === undefined || sinceMs === undefined) return undefined;
  if (seen.nowMs - sinceMs < givenUpMs) return undefined;
  const why = task.error === '' ? '' : `: ${task.error}`;
  const name = `${seen.service.name}.${String(task.slot)}`;
  return {
    kind: 'failed',
    message: `service ${seen.service.name} cannot converge: task ${name} ended (${task.state}) and will not be restarted${why}`,
  };
}
