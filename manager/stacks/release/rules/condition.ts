import { shortList, counted } from '../../../../common/pure/text/phrases.ts';
import { JobRunState, TaskState } from '../../../../proto/gen/objects.ts';
import { isDrainMove } from '../../../orchestrator/move/drain-order.ts';
import { Freshness } from '../../../orchestrator/slot/freshness.ts';
import {
  isOccupied,
  isWanted,
  slotsOf,
  type Slot,
  slotIdOf,
  slotIn,
} from '../../../orchestrator/slot/slot.ts';
import { isInProgress } from '../../../orchestrator/slot/update-state.ts';
import { isPaused } from '../../../orchestrator/update/update-status.ts';
import type { Evidence } from '../../../orchestrator/verdict/evidence.ts';
import { verdictOf } from '../../../orchestrator/verdict/verdict.ts';
import { volumeHoldOf } from '../../../volumes/rules/gate.ts';
import { openCanary } from '../../../specs/services/open-canary.ts';
import { isStopped, replicasOf } from '../../../store/replicas.ts';
import type { ServiceRow, TaskRow } from '../../../store/rows.ts';
import { isTerminal, taskError, isPlaced, isRestarting } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';
import { engineDoubt } from '../../../reports/timeline/engine-outage.ts';
import {
  isStoppedForReboot,
  lastExitOf,
  upSinceMs,
  wasInterrupted,
} from '../../../specs/tasks/exits.ts';
import { exitsSince } from '../../../../common/pure/docker/restart-rules.ts';
import { isInCrashLoop } from '../../../orchestrator/restart/backoff.ts';
import { withoutEnvDetails } from '../../../../common/pure/access/private-text.ts';
import {
  crashesMax,
  endedByItself,
  hasCrashed,
  hasHealthCheck,
  isKnownToWork,
  isServing,
  isWorking,
  lacksEngine,
  mustStayUp,
  repeats,
  steadyMs,
} from '../../../specs/tasks/serving.ts';
import { relapseText, hasRelapsed, unreadinessOf } from '../../../specs/tasks/readiness.ts';
import { reportedCode, taskCode } from '../../../specs/tasks/task-code.ts';
import type { ConditionCause, ServiceCondition } from '../../../../proto/http/conditions.ts';
import type { WarmUp } from './exemptions.ts';
import { frozenContainersOf, nodeIs } from '../../../store/node-status.ts';
import { mayMigrate } from '../../../lifecycle/tie.ts';
import { isParked } from '../../../lifecycle/course.ts';
import { isStillStopping } from '../../../orchestrator/restart/plan-restart.ts';
import { monitorMsOf } from '../../../orchestrator/update/update-config.ts';

/** Tasks that a verdict names. */
const tasksNamed = 5;
/** How long a new service is watched at most after an early health check. A check of the engine ends the watch sooner. */
const earlyWatchMsMax = 60_000;

/** How far a service has come with its current spec. */
export interface Condition {
  readonly state: ServiceCondition['State'];
  readonly cause: ConditionCause;
  /** Continues a sentence about the service after a colon. */
  readonly message: string;
  /** Every container has started. */
  readonly isStarted: boolean;
  /** Every task runs and has passed its health check, or has exited with 0. */
  readonly isUp: boolean;
  /** See `mayBeLoading`. */
  readonly isLoading?: boolean;
  /** The tasks that explain the state, newest first. */
  readonly taskIds: readonly string[];
  /** Cluster time at which the service becomes ready if nothing happens. */
  readonly readyAtMs?: number;
  /** The service is ready, although a task has exited with 0 during the watch. */
  readonly isRepeating?: boolean;
}

export interface Watch {
  /** Only the failures of tasks that were created after this revision count as a crash loop. */
  readonly sinceRevision: number;
  /** Older tasks count with the exits after this time that their node has restarted in place. */
  readonly sinceMs?: number;
  /** Another service depends on this one, so its tasks must stay up. */
  readonly isRequired?: boolean;
  /** A task whose engine or node is unavailable counts neither as running nor as started. */
  readonly needsEngine?: boolean;
  /** The nodes whose tasks do not count. */
  readonly skipped?: ReadonlySet<string> | undefined;
  /** Asked only about a crash loop. Without it, no exit is exempt. */
  readonly warmUp?: (() => WarmUp) | undefined;
  readonly nowMs: number;
}

/** Evidence, with the condition if the verdict is to fail, and the words if it is to wait. */
type Symptom = Evidence & { readonly failure: Condition; readonly note?: string };

const settled = { message: '', isStarted: true, isUp: true, taskIds: [] };
export const ready: Condition = { ...settled, state: 'ready', cause: 'serving' };
export const done: Condition = { ...settled, state: 'done', cause: 'completed' };

export function failed(
  cause: ConditionCause,
  message: string,
  tasks: readonly TaskRow[] = [],
): Condition {
  return { ...starting(cause, message, tasks), state: 'failed' };
}

function starting(cause: ConditionCause, message: string, tasks: readonly TaskRow[]): Condition {
  const taskIds = [...new Set(newestFirst(tasks).map(({ id }) => id))];
  const flags = { isStarted: false, isUp: false };
  return { ...flags, state: 'starting', cause, message, taskIds: taskIds.slice(0, tasksNamed) };
}

/** True if a dependent with this `depends_on` condition, `started` or `healthy`, may start. */
export function satisfies({ isStarted, isUp, isLoading }: Condition, wanted: string): boolean {
  return wanted === 'started' ? isStarted : isUp && isLoading !== true;
}

/** True for a task that writes data and has passed only an early health check, as `redis-cli ping` does while Redis loads. */
export function mayBeLoading(view: StoreView, task: TaskRow): boolean {
  return Boolean(task.readiness?.earlyCheck) && isWanted(task) && mayMigrate(view, task);
}

/** Judges a job by its latest run, and any other service by its tasks. */
export function conditionOf(view: StoreView, service: ServiceRow, watch: Watch): Condition {
  const tasks = view.tasksOfService(service.id).filter(({ nodeId }) => !watch.skipped?.has(nodeId));
  if (service.job !== undefined) return runCondition(view, service, tasks);
  if (isStopped(service.current.spec)) return { ...ready, cause: 'scaled-to-zero' };
  const freshness = new Freshness(view, service);
  const isFresh = (task: TaskRow): boolean => !freshness.isStale(task);
  const slots = slotsOf(tasks).filter(
    (slot) => holdsReplica(slot) && !slot.tasks.some((task) => isParked(view, task)),
  );
  // The task that serves may be older than one that failed before a rollback, or than its replacement in a drain.
  const heads = slots.flatMap((slot) => {
    const current = slot.tasks.filter((task) => isWanted(task) && isFresh(task));
    const draining = current.find(
      (task) => isDrainMove(task) && isKnownToWork(view, task, watch.nowMs),
    );
    return draining ?? current.at(-1) ?? slot.tasks.slice(-1);
  });
  const stale = tasks.filter((task) => isWanted(task) && !isFresh(task));
  // A version that was rolled back may be tried again. Its earlier tasks say nothing about that,
  // and nor does a task that a running update has stopped itself.
  const isRetried = (task: TaskRow): boolean =>
    stale.length > 0 &&
    (task.revision.version < service.current.version ||
      (task.reportedState === TaskState.shutdown && isInProgress(service.lifecycle)));
  const ended = heads.filter((task) => isFresh(task) && !isWanted(task) && !isRetried(task));
  const wanted = replicasOf(service) ?? Math.max(1, slots.length);
  const completed = ended.filter(({ reportedState }) => reportedState === TaskState.complete);
  if (wanted > 0 && completed.length >= wanted && stale.length === 0) return done;
  const crashes = tasks.filter(isFresh).flatMap((task) => crashesOf(task, watch));
  const dead = ended.filter((task) => isTerminal(task) && !completed.includes(task));
  const fatal =
    lastingObstacle(service, tasks.filter(isFresh)) ??
    endedForGood(service, dead, { watch, isNew: stale.length > 0 }) ??
    (isPaused(service.lifecycle) ? paused(service, crashes, tasks.filter(isFresh)) : undefined);
  const verdict = verdictOf<Symptom>(
    fatal ? [{ kind: 'fatal', failure: fatal }] : crashLoopOf(service, crashes, watch),
    watch.nowMs,
  );
  if (verdict.outcome === 'fail') return verdict.cause.failure;
  const note = verdict.outcome === 'wait' ? verdict.cause.note : '';
  if (service.lifecycle !== undefined && (openCanary(service.lifecycle)?.sinceMs ?? 0) > 0)
    return starting('canary', service.lifecycle.message, []);
  const fresh = heads.filter((task) => isFresh(task) && !completed.includes(task));
  const frozen = fresh.filter((task) =>
    frozenContainersOf(view.node(task.nodeId)).includes(task.containerId),
  );
  if (frozen.length > 0) return starting('frozen', 'its container is frozen after a pause', frozen);
  const known = fresh.filter((task) => !(watch.needsEngine && isUnconfirmed(view, task)));
  const running = known.filter((task) =>
    watch.isRequired ? isServing(view, task) : isWorking(view, task, watch.nowMs),
  );
  const missing = wanted - completed.length;
  if (running.length >= missing && stale.length === 0) {
    const steady = steadiness(service, running, watch);
    return running.some((task) => mayBeLoading(view, task))
      ? { ...steady, isLoading: true }
      : steady;
  }
  const others = [...new Set(fresh).difference(new Set(running))];
  const count = `${running.length} of ${counted(missing, 'task')} running`;
  const isStarted =
    stale.length === 0 &&
    known.filter((task) => hasStarted(task) && !isStoppedForReboot(task)).length >= missing;
  const [cause, obstacle]: Obstacle =
    others.length === 0 && stale.length > 0 ? ['updating', ''] : obstacleOf(view, others);
  const why = crashes.length > 0 ? `the last one ${endingOf(crashes)}` : obstacle;
  return {
    ...starting(cause, [count, why, note].filter(Boolean).join('; '), [...others, ...crashes]),
    isStarted,
  };
}

function isUnconfirmed(view: StoreView, task: TaskRow): boolean {
  return lacksEngine(view, task) || nodeIs(view.node(task.nodeId), 'suspect', 'down');
}

/** A task that will not become ready is shut down when it has paused its update. */
function lastingObstacle(service: ServiceRow, fresh: readonly TaskRow[]): Condition | undefined {
  const tasks = fresh.filter(
    (task) => unreadinessOf(task)?.isLasting && (isWanted(task) || isPaused(service.lifecycle)),
  );
  const why = tasks[0] && unreadinessOf(tasks[0]);
  return why && failed(why.cause, why.text, tasks);
}

function endedForGood(
  { lifecycle }: ServiceRow,
  dead: readonly TaskRow[],
  { watch, isNew }: { readonly watch: Watch; readonly isNew: boolean },
): Condition | undefined {
  // A canary that its traffic has failed is stopped, so its ending is not the cause.
  if (dead.length === 0 || (isPaused(lifecycle) && lifecycle?.traffic?.fault)) return undefined;
  // A task whose crash has paused the update is shut down, so the crash is the cause.
  const ending = endingOf(dead.map((task) => crashesOf(task, watch)[0] ?? task));
  return failed('ended', `${isNew ? 'a new' : 'its'} task ${ending}`, dead);
}

function crashLoopOf(service: ServiceRow, crashes: readonly TaskRow[], watch: Watch): Symptom[] {
  const [last] = crashes.toSorted((left, right) => right.appliedAtMs - left.appliedAtMs);
  if (last === undefined || !isCrashLoop(crashes)) return [];
  const { untilMs: warmUpUntilMs, names = [] } = watch.warmUp?.() ?? {};
  const lastExit =
    reportedCode(last) === 'exited' ? { code: last.exitCode, atMs: last.appliedAtMs } : undefined;
  const failure = failed('crash-loop', `its task keeps ending, and ${endingOf(crashes)}`, crashes);
  const note = `it is tried again while ${shortList(names)} may still be starting: see "shoal service logs ${service.current.spec.name}"`;
  return [{ kind: 'crash-loop', lastExit, warmUpUntilMs, failure, note }];
}

function paused(
  service: ServiceRow,
  crashes: readonly TaskRow[],
  fresh: readonly TaskRow[],
): Condition {
  const fault = service.lifecycle?.imageFault || (service.lifecycle?.traffic?.fault ?? '');
  // An unhealthy task pauses the update before its container has stopped.
  const failing =
    crashes.length > 0
      ? crashes
      : fresh.filter((task) => task.reportedState === TaskState.running && task.error !== '');
  const why = failing.length > 0 ? `a new task ${endingOf(failing)}` : 'its update is paused';
  return failed('update-paused', fault || why, fault === '' ? failing : fresh);
}

/** The slot of a global service also ends with its node, which leaves a task that was shut down. */
function holdsReplica(slot: Slot): boolean {
  if (slot.nodeId === '' || slot.tasks.some(isWanted)) return isOccupied(slot);
  return slot.tasks.slice(-1).some(endedByItself);
}

function steadiness(service: ServiceRow, running: readonly TaskRow[], watch: Watch): Condition {
  const { nowMs } = watch;
  const relapsed = running.filter(hasRelapsed);
  if (relapsed.length > 0)
    return { ...starting('health-check', relapseText, relapsed), isStarted: true };
  const sinceMs = running.reduce(
    (last, task) => Math.max(last, mayRepeat(task, watch) ? task.runningSinceMs : upSinceMs(task)),
    0,
  );
  // A container in a crash loop is up for a moment each time, and may even pass its check.
  const isShaky = running.some((task) => task.restart !== undefined && isInCrashLoop(task, nowMs));
  const { spec } = service.current;
  const isEarly = running.some(({ readiness }) => readiness?.earlyCheck);
  const readyAtMs = Math.max(
    hasHealthCheck(spec) && !isShaky ? 0 : sinceMs + steadyMs,
    isEarly ? sinceMs + Math.min(monitorMsOf(spec.update), earlyWatchMsMax) : 0,
  );
  const watched = {
    ...starting('monitoring', 'running; watching for a crash', running),
    isStarted: true,
    isUp: true,
  };
  if (nowMs < readyAtMs) return { ...watched, isUp: !isShaky, readyAtMs };
  if (isInProgress(service.lifecycle)) return watched;
  if (running.length === 0) return { ...ready, cause: 'scaled-to-zero' };
  const isRepeating = running.some((task) => repeats(task) && watchedExits(task, watch) > 0);
  return { ...ready, isRepeating };
}

function mayRepeat(task: TaskRow, { isRequired = false }: Watch): boolean {
  return !isRequired && repeats(task);
}

function watchedExits(task: TaskRow, { sinceRevision, sinceMs = Infinity }: Watch): number {
  return exitsSince(task.restart, task.rowVersion > sinceRevision ? 0 : sinceMs);
}

function runCondition(view: StoreView, { job }: ServiceRow, all: readonly TaskRow[]): Condition {
  const run = job?.runs.at(-1);
  if (run === undefined) return failed('not-run', 'it has not run');
  if (run.state === JobRunState.runComplete) return done;
  if (run.state === JobRunState.runReplaced) return failed('run-stopped', 'its run was stopped');
  const tasks = all.filter(({ jobIteration }) => jobIteration === run.iteration);
  const crashes = tasks.filter((task) => hasCrashed(task) && endedByItself(task));
  if (run.state === JobRunState.runFailed || isCrashLoop(crashes))
    return failed(
      run.state === JobRunState.runFailed ? 'run-failed' : 'crash-loop',
      crashes.length > 0 ? `its task ${endingOf(crashes)}` : 'its run failed',
      crashes,
    );
  const live = tasks.filter(isWanted);
  const isStarted = tasks.some(hasStarted);
  const [cause, message]: Obstacle = isStarted ? ['run-active', 'running'] : obstacleOf(view, live);
  return {
    ...starting(cause, message, [...live, ...crashes]),
    isStarted,
    isUp: live.some((task) => isServing(view, task)),
  };
}

/** A task stays STARTING until its health check passes and its ports are open. */
function hasStarted({ reportedState, revision, readiness }: TaskRow): boolean {
  if (readiness?.obstacle === 'hook' || readiness?.obstacle === 'share') return false;
  const first =
    hasHealthCheck(revision.spec) || readiness?.obstacle ? TaskState.starting : TaskState.running;
  return reportedState >= first && reportedState <= TaskState.complete;
}

/** One ended task for each time that the task's container has ended during the watch, the latest first. */
function crashesOf(task: TaskRow, watch: Watch): TaskRow[] {
  const isNew = task.rowVersion > watch.sinceRevision;
  const final = isNew && endedByItself(task) ? [task] : [];
  const exit = lastExitOf(task);
  if (exit === undefined || !endedByItself(exit) || mayRepeat(task, watch)) return final;
  // The exits with 0 before a crash were normal runs.
  const failures =
    hasCrashed(exit) && !mustStayUp(task.revision.spec) ? task.restart?.failures : undefined;
  const length = Math.min(watchedExits(task, watch), failures ?? Infinity, crashesMax);
  return [...final, ...Array.from({ length }, () => exit)];
}

function isCrashLoop(crashes: readonly TaskRow[]): boolean {
  return slotsOf(crashes).some(({ tasks }) => tasks.length >= crashesMax);
}

/** How the newest of the tasks ended, as a predicate. */
function endingOf(tasks: readonly TaskRow[]): string {
  const [task] = newestFirst(tasks);
  const { reportedState, error = '', exitCode = 0 } = task ?? {};
  if (reportedState === TaskState.rejected) return `could not start (${withoutEnvDetails(error)})`;
  if (reportedState === TaskState.shutdown) return 'was stopped';
  const code = task && reportedCode(task);
  const isPlainExit = error === '' || code === 'exited' || (code === 'unhealthy' && exitCode !== 0);
  if (!isPlainExit) return `failed (${withoutEnvDetails(error)})`;
  return `exited with code ${exitCode}${task && wasInterrupted(task) ? ' when its engine stopped' : ''}`;
}

type Obstacle = readonly [cause: ConditionCause, text: string];

/** What keeps the first of the tasks from running. The text may be empty. */
function obstacleOf(view: StoreView, [task]: readonly TaskRow[]): Obstacle {
  if (task === undefined) return ['starting', ''];
  if (isPlaced(task) && nodeIs(view.node(task.nodeId), 'suspect', 'down'))
    return ['node-down', 'its node is down'];
  if (lacksEngine(view, task)) return ['node-down', `a task ${engineDoubt(view, task)}`];
  const hold = volumeHoldOf(view, task);
  if (hold?.kind === 'vanished') return ['volume', hold.reason];
  const unready = unreadinessOf(task);
  if (unready !== undefined) return [unready.cause, unready.text];
  if (isRestarting(task))
    return ['restarting', `it is restarting (${withoutEnvDetails(task.error)})`];
  if (task.reportedState === TaskState.starting && hasHealthCheck(task.revision.spec))
    return [
      'health-check',
      ['its health check has not passed', task.error].filter(Boolean).join(': '),
    ];
  if (awaitsPredecessor(view, task)) return ['starting', 'waiting for its old task to stop'];
  if (task.reportedState === TaskState.preparing) return ['preparing', task.message || 'preparing'];
  const code = taskCode(task, view) ?? 'starting';
  const text = taskError(task, view);
  if (hold && code !== 'extra-replica') return ['volume', text || 'waiting for its volume'];
  const hasEnded =
    code === 'unhealthy' || code === 'exited' || code === 'reboot' || code === 'failed';
  return [hasEnded ? 'restarting' : code, text];
}

function awaitsPredecessor(view: StoreView, task: TaskRow): boolean {
  if (task.desiredState !== TaskState.ready || !isPlaced(task)) return false;
  return slotIn(view, task.serviceId, slotIdOf(task)).tasks.some((one) =>
    isStillStopping(view, one),
  );
}

function newestFirst(tasks: readonly TaskRow[]): readonly TaskRow[] {
  return tasks.toSorted((left, right) => right.rowVersion - left.rowVersion);
}
