import { asId, type NodeId, type ServiceId } from '../../../common/pure/ids.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

/** The empty node id, used for slots that are not tied to a node. */
export const noNode: NodeId = asId<'node'>('');

/** Identifies a slot within its service. */
export interface SlotId {
  /** Replica number, starting at 1; 0 for a global service's slot. */
  readonly number: number;
  /** The node of a global service's slot; empty for a replica. */
  readonly nodeId: NodeId;
}

/** One replica of a service: all its task rows, history included, oldest first. */
export interface Slot extends SlotId {
  /** The run of a job to which `tasks` are limited, and to which a new task belongs. Default 0. */
  readonly jobIteration?: number;
  readonly tasks: readonly TaskRow[];
}

/** Returns the id of the task's slot. */
export function slotIdOf(task: TaskRow): SlotId {
  return { number: task.slot, nodeId: task.slot === 0 ? task.nodeId : noNode };
}

/**
 * Returns a name that is unique within the service: the slot number, or the node id for a global
 * service.
 */
export function slotName({ number, nodeId }: SlotId): string {
  return number === 0 ? nodeId : String(number);
}

/** Groups the tasks of one service by slot, sorted by slot number and then node id. */
export function slotsOf(tasks: readonly TaskRow[]): Slot[] {
  const rows = Map.groupBy(tasks, (task) => slotName(slotIdOf(task)));
  const slots: Slot[] = [];
  for (const slotTasks of rows.values()) {
    const [first] = slotTasks;
    if (first !== undefined) slots.push({ ...slotIdOf(first), tasks: oldestFirst(slotTasks) });
  }
  return slots.toSorted(compareSlots);
}

function compareSlots(left: SlotId, right: SlotId): number {
  if (left.number !== right.number) return left.number - right.number;
  if (left.nodeId === right.nodeId) return 0;
  return left.nodeId < right.nodeId ? -1 : 1;
}

/** Reads one slot of a service from the view. */
export function slotIn(view: StoreView, serviceId: ServiceId, id: SlotId): Slot {
  const tasks =
    id.number > 0
      ? view.tasksOfSlot(serviceId, id.number)
      : view
          .tasksOfNode(id.nodeId)
          .filter((task) => task.serviceId === serviceId && task.slot === 0);
  return { number: id.number, nodeId: id.nodeId, tasks: oldestFirst(tasks) };
}

/** Sorts tasks by creation time, then id. */
function oldestFirst(tasks: readonly TaskRow[]): readonly TaskRow[] {
  return tasks.length < 2 ? tasks : tasks.toSorted(compareAge);
}

function compareAge(left: TaskRow, right: TaskRow): number {
  if (left.createdAtMs !== right.createdAtMs) return left.createdAtMs - right.createdAtMs;
  if (left.id === right.id) return 0;
  return left.id < right.id ? -1 : 1;
}

/**
 * True when the slot counts as a replica: it has a desired task, or its last task ended and the
 * restart policy did not replace it. A completed replica therefore keeps its slot and is not
 * recreated.
 */
export function isOccupied(slot: Slot): boolean {
  if (slot.tasks.some(isWanted)) return true;
  return slot.tasks.at(-1)?.desiredState === TaskState.shutdown;
}

/** True when the task's desired state is RUNNING or earlier, regardless of its reported state. */
export function isWanted(task: TaskRow): boolean {
  return task.desiredState <= TaskState.running;
}

/** The slots of a global service: one per node, plus those whose node has left the cluster. */
export function slotsOfNodes(view: StoreView, tasks: readonly TaskRow[]): readonly Slot[] {
  const slots = new Map<string, Slot>(slotsOf(tasks).map((slot) => [slot.nodeId, slot]));
  for (const { id } of view.nodes()) {
    if (!slots.has(id)) slots.set(id, { number: 0, nodeId: id, tasks: [] });
  }
  return [...slots.values()];
}
