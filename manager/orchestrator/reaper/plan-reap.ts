import { TaskState } from '../../../proto/gen/objects.ts';
import { awaitsAddresses, lastPlaced } from '../../specs/tasks/succession.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced, isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { isWanted, type Slot } from '../slot/slot.ts';
import { isInProgress } from '../slot/update-state.ts';

/** Task history limit per slot, used when the store has no cluster spec. */
const defaultHistoryLimit = 5;

/**
 * True when a task can be deleted: its desired state is REMOVE, and it is not running or its node
 * has left the cluster.
 *
 * An ORPHANED task of a deleted service can be deleted too.
 */
export function isReapable(view: StoreView, task: TaskRow): boolean {
  if (task.desiredState === TaskState.remove) {
    return isAtRest(view, task);
  }
  return task.reportedState === TaskState.orphaned && view.service(task.serviceId) === undefined;
}

/**
 * True for a task that was told to shut down but whose node left the cluster before reporting a
 * final state.
 */
export function isOrphan(view: StoreView, task: TaskRow): boolean {
  const isGivenUp = task.desiredState === TaskState.shutdown;
  const isGone = isPlaced(task) && view.node(task.nodeId) === undefined;
  return isGivenUp && isGone && !isTerminal(task);
}

/**
 * True when the task has ended, was never assigned, or is assigned to a node that has left the
 * cluster.
 */
function isAtRest(view: StoreView, task: TaskRow): boolean {
  return isTerminal(task) || !isPlaced(task) || view.node(task.nodeId) === undefined;
}

/**
 * Returns the slot's tasks that exceed the history limit, oldest first.
 *
 * Only tasks that are neither desired nor running are returned. The newest task is always kept,
 * because it marks the slot as occupied after the replica has ended permanently.
 */
export function planHistory(view: StoreView, slot: Slot, limit: number): readonly TaskRow[] {
  const surplus = slot.tasks.length - limit;
  if (limit < 0 || surplus <= 0) return [];
  const counted = countedRows(slot);
  return slot.tasks
    .slice(0, -1)
    .filter((task) => !isWanted(task) && isAtRest(view, task) && !counted.has(task))
    .filter((task) => !isKeptForReplacement(view, slot, task))
    .slice(0, surplus);
}

/**
 * True while the slot's replacement may need the task's addresses, or has no node yet. The task
 * then shows where the slot has room, and that its spec has run.
 */
function isKeptForReplacement(view: StoreView, { tasks }: Slot, task: TaskRow): boolean {
  if (tasks.some(awaitsAddresses) && view.claimsOf(task.id).length > 0) return true;
  return tasks.some((other) => isLive(other) && !isPlaced(other)) && task === lastPlaced(tasks);
}

/**
 * Returns the tasks used to count restart attempts: those of the newest spec, and of one that a
 * start-first update has left running. They are kept even if an undeletable task of another spec
 * fills the history. A task that was moved is not an attempt.
 */
function countedRows({ tasks }: Slot): ReadonlySet<TaskRow> {
  const attemptsOf = ({ revision }: TaskRow): readonly TaskRow[] => {
    const attemptsMax = revision.spec.task?.restart?.maxAttempts ?? 0;
    const isAttempt = (task: TaskRow): boolean =>
      task.revision.version === revision.version && task.move === undefined;
    return attemptsMax === 0 ? [] : tasks.filter(isAttempt).slice(-attemptsMax - 1);
  };
  return new Set(
    tasks.filter((task) => isWanted(task) || task === tasks.at(-1)).flatMap(attemptsOf),
  );
}

/**
 * Returns how many tasks to keep per slot, including live ones; negative means unlimited. The limit
 * is raised when restart attempts or an update's failures are counted from the history.
 */
export function historyLimit(view: StoreView, slot: Pick<Slot, 'tasks'>): number {
  const newest = slot.tasks.at(-1);
  const attemptsMax = newest?.revision.spec.task?.restart?.maxAttempts ?? 0;
  if (attemptsMax > 0) return attemptsMax + 1;
  const limit = view.cluster()?.spec.taskHistoryRetentionLimit ?? defaultHistoryLimit;
  const isUpdating =
    newest !== undefined && isInProgress(view.service(newest.serviceId)?.lifecycle);
  return isUpdating && limit >= 0 ? Math.max(limit, defaultHistoryLimit) : limit;
}
