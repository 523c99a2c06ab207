// Defines when a task serves and when it has crashed, for endpoints, dependencies and the condition of a service.
import { policyDelayMs } from '../../../common/pure/docker/restart-rules.ts';
import { NodeState, TaskState, type TaskRestart } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { awaitsEngine } from '../../store/node-status.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { isStoppedForReboot, lastExitOf } from './exits.ts';

/** How long a node may take to start a container again, after the restart delay. */
const restartMs = 5000;
/** A container that exits sooner has done no work, like a bare shell or a program that daemonizes. */
const runMsMin = 1000;
/** How long a task without a health check must run to count as working. */
export const steadyMs = 5000;
/** Failures in one slot that make a crash loop. The default task history holds as many. */
export const crashesMax = 4;

/** True for a running task without an error. It has one while it is stopped as unhealthy, or restarted in place. */
export function isWell({ reportedState, error }: TaskRow): boolean {
  return reportedState === TaskState.running && error === '';
}

/** True if the task may receive new connections, judged by its row alone. */
export function servesTraffic(task: TaskRow | undefined): boolean {
  return task?.desiredState === TaskState.running && isWell(task);
}

/** Like `servesTraffic`, but false on a node that is down, whose last report is outdated. */
export function isServing(view: StoreView, task: TaskRow): boolean {
  return servesTraffic(task) && hasLiveNode(view, task);
}

/** True for a task that serves, or that repeats and is between two runs. */
export function isWorking(view: StoreView, task: TaskRow, nowMs: number): boolean {
  return isServing(view, task) || (isBetweenRuns(task, nowMs) && hasLiveNode(view, task));
}

/**
 * True for a task that ran when its engine became unavailable. Reports do not count it, but it keeps
 * its traffic and its slot, because its container may have outlived the engine.
 */
export function lacksEngine(view: StoreView, { reportedState, nodeId }: TaskRow): boolean {
  return reportedState === TaskState.running && awaitsEngine(view.node(nodeId)?.status);
}

/** `isWorking` for reports. */
export function isKnownToWork(view: StoreView, task: TaskRow, nowMs: number): boolean {
  return isWorking(view, task, nowMs) && !lacksEngine(view, task);
}

/** A task that exits with 0 has not crashed: some services use the restart delay as a timer. */
export function hasCrashed({ reportedState }: TaskRow): boolean {
  return reportedState === TaskState.failed || reportedState === TaskState.rejected;
}

/** True when the task has ended without being told to, with any exit code. */
export function endedByItself(task: TaskRow): boolean {
  if (task.desiredState === TaskState.remove) return false;
  return hasCrashed(task) || task.reportedState === TaskState.complete;
}

/** True for a service with a route or a published port, whose clients notice every exit. */
export function mustStayUp({ route, endpoint }: ServiceSpec): boolean {
  return route !== undefined || (endpoint?.ports.length ?? 0) > 0;
}

/** True for a task that need not stay up, and that its node restarts in place after a run that ended with 0. */
export function repeats({ restart, reportedState, revision }: TaskRow): boolean {
  if (restart === undefined || restart.exits === 0 || restart.error !== '') return false;
  return reportedState === TaskState.running && !mustStayUp(revision.spec) && !exitsAtOnce(restart);
}

/** True when the latest runs of a task that does not repeat were short, and ended with 0. No backoff shows this loop. */
export function keepsExiting(task: TaskRow): boolean {
  const { restart } = task;
  if (restart === undefined || restart.error !== '' || restart.exits < crashesMax) return false;
  return !repeats(task) && meanRunMs(restart) < steadyMs;
}

/** A restart delay above the default is a timer, whose runs may be short. */
function exitsAtOnce(restart: TaskRestart): boolean {
  if (restart.delayMs > policyDelayMs(undefined)) return false;
  // The shortest run may be long past.
  return restart.shortestRunMs < runMsMin && meanRunMs(restart) < 2 * runMsMin;
}

/** The mean length of the latest runs, with the time that their starts took; 0 before the second exit. */
function meanRunMs({ latest, delayMs }: TaskRestart): number {
  const spanMs = (latest.at(-1)?.atMs ?? 0) - (latest[0]?.atMs ?? 0);
  return latest.length < 2 ? 0 : spanMs / (latest.length - 1) - delayMs;
}

export function hasHealthCheck({ task }: ServiceSpec): boolean {
  const [kind = 'NONE'] = task?.container?.healthcheck?.test ?? [];
  return kind !== 'NONE';
}

/** A task with a health check works only while it passes the check. */
function isBetweenRuns(task: TaskRow, nowMs: number): boolean {
  const { restart, desiredState, revision } = task;
  if (restart === undefined || !repeats(task) || desiredState !== TaskState.running) return false;
  if (restart.isBlocked || isStoppedForReboot(task) || hasHealthCheck(revision.spec)) return false;
  return nowMs < (lastExitOf(task)?.appliedAtMs ?? 0) + restart.delayMs + restartMs;
}

function hasLiveNode(view: StoreView, { nodeId }: TaskRow): boolean {
  return (view.node(nodeId)?.status.state ?? NodeState.nodeDown) !== NodeState.nodeDown;
}
