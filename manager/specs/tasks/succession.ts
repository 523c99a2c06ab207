/** The rules by which a slot keeps what its ended task had, until the replacement has its own. */
import { TaskState } from '../../../proto/gen/objects.ts';
import { PublishMode } from '../../../proto/gen/specs.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced, isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';

/** Identifies the task's slot among those of all services. */
export function slotKey({ serviceId, slot, nodeId }: TaskRow): string {
  return `${serviceId}/${slot === 0 ? nodeId : slot}`;
}

/** Returns all tasks of the task's slot, in no particular order. */
export function slotTasks(
  view: StoreView,
  { serviceId, slot, nodeId }: TaskRow,
): readonly TaskRow[] {
  if (slot > 0) return view.tasksOfSlot(serviceId, slot);
  return view.tasksOfNode(nodeId).filter((task) => task.serviceId === serviceId && task.slot === 0);
}

/** True for a task that has ended and to which the restart policy has not been applied yet. */
export function awaitsRestart(task: TaskRow): boolean {
  return isTerminal(task) && task.desiredState <= TaskState.running;
}

/** True for a task that should run and has no addresses yet. */
export function awaitsAddresses(task: TaskRow): boolean {
  return isLive(task) && task.allocatedAtMs === 0;
}

/** Returns the newest task that was assigned to a node. */
export function lastPlaced(tasks: readonly TaskRow[]): TaskRow | undefined {
  let last: TaskRow | undefined;
  for (const task of tasks)
    if (isPlaced(task) && task.createdAtMs >= (last?.createdAtMs ?? 0)) last = task;
  return last;
}

/** The task that last had a node in the slot before `task`. */
export function predecessorOf(view: StoreView, task: TaskRow): TaskRow | undefined {
  return lastPlaced(slotTasks(view, task).filter((one) => one.createdAtMs < task.createdAtMs));
}

/** True when the task reserves resources or a host-mode port, which other tasks compete for. */
export function needsRoom({ revision: { spec } }: TaskRow): boolean {
  const { nanoCpus = 0, memoryBytes = 0, genericResources } = spec.task?.reservations ?? {};
  if (nanoCpus > 0 || memoryBytes > 0 || (genericResources?.length ?? 0) > 0) return true;
  return spec.endpoint?.ports.some((port) => port.publishMode === PublishMode.host) === true;
}
