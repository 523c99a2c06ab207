import { bareMessage, withHealthNote } from '../../../common/pure/docker/health-note.ts';
import { asId } from '../../../common/pure/ids.ts';
import { RestartPhase, TaskState, taskStateName } from '../../../proto/gen/objects.ts';
import type { WaitingTasks } from '../../../proto/http/explanation.ts';
import { nodeNameOf } from '../../specs/nodes/names.ts';
import { volumeHoldOf } from '../../volumes/rules/gate.ts';
import { holdText } from '../../volumes/rules/holds.ts';
import { backoffReason, isInCrashLoop } from '../../orchestrator/restart/backoff.ts';
import { isStillStopping } from '../../orchestrator/restart/plan-restart.ts';
import { remainingMs } from '../../orchestrator/slot/decision-time.ts';
import type { Hold } from '../../specs/services/dependencies.ts';
import type { ServiceRow, SpecRevisionRow, TaskRow } from '../../store/rows.ts';
import {
  isPlaced,
  isTerminal,
  isUnplaced,
  taskState,
  isRestarting,
} from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { awaitsRestart, isStoppedForReboot, lastExitOf } from '../../specs/tasks/exits.ts';
import { courseOf, isSuspended } from '../../lifecycle/course.ts';
import { oneOffBeforeResume } from '../../volumes/rules/databases/one-offs.ts';
import { unreadinessOf } from '../../specs/tasks/readiness.ts';
import { lacksEngine } from '../../specs/tasks/serving.ts';
import { engineDoubt } from '../timeline/engine-outage.ts';
import { isDown } from '../../store/node-status.ts';
import { describeImpairment } from '../../lifecycle/node-health.ts';
import { startHold } from '../../operations/turns.ts';

export type Wait = Pick<WaitingTasks, 'Cause' | 'Blocked' | 'Message'>;

export interface WaitScope {
  readonly view: StoreView;
  readonly service: ServiceRow;
  readonly clusterMs: number;
  /** What keeps the scheduler from assigning the service's unassigned tasks, by their revision. */
  readonly holds: ReadonlyMap<SpecRevisionRow, Hold | undefined>;
}

export function waitScope(view: StoreView, service: ServiceRow, clusterMs: number): WaitScope {
  const unplaced = view.tasksOfService(service.id).filter(isUnplaced);
  const revisions = new Set(unplaced.map(({ revision }) => revision));
  const holds = new Map(
    revisions.values().map((one) => [one, startHold(view, service, one, clusterMs)]),
  );
  return { view, service, clusterMs, holds };
}

/**
 * Returns what a task that should run waits for, or undefined if it waits for a node.
 *
 * @param slot all tasks of its slot, oldest first.
 */
export function waitOf(
  scope: WaitScope,
  task: TaskRow,
  slot: readonly TaskRow[],
): Wait | undefined {
  if (isTerminal(task)) {
    // A task that ends during its own restart delay, as after a failed pull, stays until the delay is over.
    const Message = `${endOf(scope.view, task)}; the restart policy applies next`;
    return { Cause: 'restart', Blocked: false, Message };
  }
  if (task.allocatedAtMs === 0) return allocationWait(scope, task);
  const { view, clusterMs } = scope;
  const hold = scope.holds.get(task.revision);
  const forVolume = volumeWait(view, task);
  if (forVolume !== undefined) return forVolume;
  if (!isPlaced(task)) return hold && { Cause: 'dependency', Blocked: false, Message: hold.reason };
  const inPlace = nodeWait(view, task) ?? readinessWait(task) ?? inPlaceWait(view, task);
  if (inPlace !== undefined) return inPlace;
  const earlier = slot.filter((other) => other !== task);
  if (task.desiredState === TaskState.ready) {
    const delay = { sinceMs: task.delaySinceMs, delayMs: task.delayMs };
    const restMs = remainingMs(delay, { nowMs: 0, clusterMs });
    if (restMs > 0) return restartWait(view, { task, restMs }, earlier);
    if (earlier.some((other) => isStillStopping(view, other)))
      return { Cause: 'predecessor', Blocked: false, Message: 'waits for the old task to stop' };
  }
  const state = taskStateName(taskState(task));
  const impairment = describeImpairment(view.node(task.nodeId));
  const ofNode = impairment && `node ${nodeNameOf(view, task.nodeId)} is impaired (${impairment})`;
  const remark = withHealthNote(task.error || ofNode || (startingRemarks[state] ?? ''), task);
  const Message = remark === '' ? `is ${state}` : `is ${state}: ${remark}`;
  return { Cause: 'starting', Blocked: false, Message };
}

/** Describes a task that a volume keeps from being placed, or that is stuck on its volume's lost home. */
export function volumeWait(view: StoreView, task: TaskRow): Wait | undefined {
  const hold = volumeHoldOf(view, task);
  if (hold === undefined) return undefined;
  return {
    Cause: 'volume',
    Blocked: hold.kind !== 'transient',
    Message: `waits: ${holdText(hold)}`,
  };
}

/** Describes a task that keeps its container on a node that is down or without its engine. */
export function nodeWait(view: StoreView, task: TaskRow): Wait | undefined {
  if (lacksEngine(view, task))
    return { Cause: 'restart', Blocked: true, Message: engineDoubt(view, task) };
  const { action, cause } = courseOf(view, task);
  if (!isDown(view.node(task.nodeId)) || action === 'replace') return undefined;
  const Message = `waits for its node ${nodeNameOf(view, task.nodeId)}, which is down${cause === 'suspect' ? ' and may only have paused' : ''}`;
  return { Cause: 'restart', Blocked: true, Message };
}

function readinessWait(task: TaskRow): Wait | undefined {
  const why = unreadinessOf(task);
  return why && { Cause: 'starting', Blocked: why.isLasting, Message: `is not ready: ${why.text}` };
}

/** True between the end of a stop and the moment at which the kept container is ready. */
export function isResuming(view: StoreView, task: TaskRow): boolean {
  if (task.errorCode !== 'reboot' || task.restart?.isBlocked !== false) return false;
  return !isSuspended(view, task) && oneOffBeforeResume(view, task) === undefined;
}

function inPlaceWait(view: StoreView, task: TaskRow): Wait | undefined {
  if (!isRestarting(task)) return undefined;
  if (isResuming(view, task)) {
    // Until then, the node says what keeps the container stopped.
    const hasStarted = task.restart?.phase === RestartPhase.restartStarting;
    const Message = hasStarted ? withHealthNote('starts again', task) : `is ${task.error}`;
    return { Cause: 'starting', Blocked: false, Message };
  }
  if (isStoppedForReboot(task))
    return { Cause: 'restart', Blocked: true, Message: `is ${task.error}` };
  if (awaitsRestart(task) && task.restart?.isBlocked === true)
    return { Cause: 'restart', Blocked: true, Message: `cannot restart: ${task.message}` };
  const text = `is restarting (${bareMessage(task)}): ${task.error}`;
  return { Cause: 'restart', Blocked: false, Message: withHealthNote(text, task) };
}

/** A task in a crash loop runs for a moment each time. Undefined for any other running task. */
export function crashLoopWait(
  { view, clusterMs }: WaitScope,
  task: TaskRow,
  slot: readonly TaskRow[],
): Wait | undefined {
  if (!isInCrashLoop(task, clusterMs)) return undefined;
  const exit = lastExitOf(task);
  const end = exit === undefined ? lastEnd(view, slot) : `; it last ${endOf(view, exit)}`;
  const Message = `has just been restarted in a crash loop${end}`;
  return { Cause: 'restart', Blocked: false, Message };
}

/** Describes the last task of a slot in which nothing should run any more. */
export function endedWait(view: StoreView, task: TaskRow): Wait {
  const Message = `${endOf(view, task)}; the restart policy does not replace it`;
  return { Cause: 'ended', Blocked: true, Message };
}

const startingRemarks: Readonly<Record<string, string>> = {
  assigned: 'its node has not reported yet',
  preparing: 'its node pulls the image and creates the container',
  starting: 'the container starts, or has not passed its health check yet',
};

function allocationWait({ view, service }: WaitScope, task: TaskRow): Wait {
  const ofNetworks = (task.revision.spec.task?.networks ?? []).map(
    ({ target }) => view.network(asId<'network'>(target))?.allocation?.error ?? '',
  );
  const error = [task.networkError, service.endpoint?.error ?? '', ...ofNetworks].find(Boolean);
  const Message = `waits for the allocator${error === undefined ? '' : `: ${error}`}`;
  return { Cause: 'allocation', Blocked: error !== undefined, Message };
}

function restartWait(
  view: StoreView,
  { task, restMs }: { readonly task: TaskRow; readonly restMs: number },
  slot: readonly TaskRow[],
): Wait {
  const delay = backoffReason(task) ?? `restart delay ${task.delayMs / 1000}s`;
  const Message = `starts in ${Math.ceil(restMs / 1000)}s (${delay})${lastEnd(view, slot)}`;
  return { Cause: 'restart', Blocked: false, Message };
}

function lastEnd(view: StoreView, slot: readonly TaskRow[]): string {
  const last = slot.findLast(isTerminal);
  return last === undefined ? '' : `; the last task ${endOf(view, last)}`;
}

/** Says how a task ended, such as `failed on n1: ...`. */
export function endOf(view: StoreView, task: TaskRow): string {
  const { reportedState, nodeId } = task;
  const error = withHealthNote(task.error, task);
  const verbs: Partial<Record<TaskState, string>> = {
    [TaskState.complete]: 'exited with 0',
    [TaskState.failed]: 'failed',
    [TaskState.rejected]: 'was rejected',
  };
  const where = nodeId === '' ? '' : ` on ${nodeNameOf(view, nodeId)}`;
  return `${verbs[reportedState] ?? 'stopped'}${where}${error === '' ? '' : `: ${error}`}`;
}
