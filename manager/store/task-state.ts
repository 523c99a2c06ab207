import { TaskState } from '../../proto/gen/objects.ts';
import type { TaskRow } from './rows.ts';
import type { StoreView } from './view.ts';

/**
 * Derives a task's state from its facets. NEW, PENDING and ASSIGNED are not stored, because each
 * facet has a single writer.
 *
 * A state reported by the node takes precedence. Otherwise a placed task is ASSIGNED and an
 * allocated one PENDING.
 */
export function taskState(task: TaskRow): TaskState {
  if (task.reportedState > TaskState.assigned) return task.reportedState;
  if (isPlaced(task)) return TaskState.assigned;
  if (task.allocatedAtMs > 0) return TaskState.pending;
  return TaskState.new;
}

/**
 * True when the scheduler has assigned the task to a node, so its container may exist. A global
 * service's task names its node from the start, but is placed only once the scheduler confirms it.
 */
export function isPlaced(task: TaskRow): boolean {
  return task.nodeId !== '' && task.placedAtMs > 0;
}

/** True from the exit of a container that its node restarts in place until it is healthy again. */
export function isRestarting(task: TaskRow): boolean {
  return task.restart !== undefined && task.error !== '' && !isTerminal(task);
}

/** True while the task's container runs. The stored state alone does not say so, because it never goes back. */
export function isUp(task: TaskRow): boolean {
  return task.reportedState === TaskState.running && !isRestarting(task);
}

/** The state that users see. Unlike the stored one, it returns to STARTING during a restart in place. */
export function shownState(task: TaskRow): TaskState {
  return isRestarting(task) ? TaskState.starting : taskState(task);
}

/** True when the task will never run again. */
export function isTerminal(task: TaskRow): boolean {
  return task.reportedState > TaskState.running;
}

/**
 * True when the task is not running and never will: it ended, or it was shut down before being
 * assigned.
 */
export function isOver(task: TaskRow): boolean {
  return isTerminal(task) || (task.desiredState > TaskState.running && !isPlaced(task));
}

/** True when the task is desired to run and has not ended. */
export function isLive(task: TaskRow): boolean {
  return task.desiredState <= TaskState.running && !isTerminal(task);
}

/** True when the task is allocated and waiting for the scheduler to assign or confirm its node. */
export function isUnplaced(task: TaskRow): boolean {
  return task.allocatedAtMs > 0 && isLive(task) && !isPlaced(task);
}

/** Returns the error shown for a task: the node's, else the allocator's, else the scheduler's. */
export function taskError(task: TaskRow, view: StoreView): string {
  return task.error || task.networkError || (whyUnplaced(task, view)?.explanation ?? '');
}

/**
 * Returns why a task is not scheduled. The text is stored on a preassigned task, and otherwise on
 * the service, per spec version.
 */
export function whyUnplaced(
  task: TaskRow,
  view: StoreView,
): Pick<TaskRow, 'explanation' | 'explanationCode'> | undefined {
  if (!isUnplaced(task)) return undefined;
  if (task.nodeId !== '') return task;
  const unplaced = view.service(task.serviceId)?.placement?.unplaced;
  const { version } = task.revision;
  return unplaced?.find(({ specVersion }) => specVersion === version);
}

/** True for a task that is to be shut down or removed. */
export function isRetired(task: TaskRow | undefined): boolean {
  return task?.desiredState === TaskState.shutdown || task?.desiredState === TaskState.remove;
}
