import { TaskState } from '../../proto/gen/objects.ts';
import {
  awaitsRestart,
  lastPlaced,
  needsRoom,
  slotKey,
  slotTasks,
} from '../specs/tasks/succession.ts';
import type { TaskRow } from '../store/rows.ts';
import { isLive, isPlaced, isTerminal } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';

/** The resources and host ports that an ended task left on its node, while its slot has no task on a node. */
export interface Vacancy {
  readonly ended: TaskRow;
  /** The unassigned replacement, or `ended` itself until the restart policy has been applied. */
  readonly heir: TaskRow;
}

/** Index of the vacancies on each node. */
export class Vacancies {
  /** Vacancies by node id, then by slot. */
  readonly #nodes = new Map<string, Map<string, Vacancy>>();
  readonly #nodeOfSlot = new Map<string, string>();

  clear(): void {
    this.#nodes.clear();
    this.#nodeOfSlot.clear();
  }

  /** Returns the node's vacancies, newest first. */
  on(nodeId: string): readonly Vacancy[] {
    const vacancies = this.#nodes.get(nodeId);
    if (vacancies === undefined) return [];
    return [...vacancies.values()].toSorted(
      ({ ended: left }, { ended: right }) =>
        right.appliedAtMs - left.appliedAtMs || (left.id < right.id ? -1 : 1),
    );
  }

  /** Re-indexes the slot of a task that was created, changed or deleted. */
  note(task: TaskRow, view: StoreView): void {
    if (this.#nodeOfSlot.size === 0 && !needsRoom(task)) return;
    const key = slotKey(task);
    const known = this.#nodeOfSlot.get(key);
    if (known !== undefined) {
      this.#nodeOfSlot.delete(key);
      this.#nodes.get(known)?.delete(key);
      if (this.#nodes.get(known)?.size === 0) this.#nodes.delete(known);
    } else if (!needsRoom(task)) return;
    const vacancy = vacancyIn(slotTasks(view, task));
    if (vacancy === undefined) return;
    const { nodeId } = vacancy.ended;
    this.#nodeOfSlot.set(key, nodeId);
    this.#nodes.set(
      nodeId,
      (this.#nodes.get(nodeId) ?? new Map<string, Vacancy>()).set(key, vacancy),
    );
  }
}

/** True when the task may be the heir of a vacancy, which ends once the task is assigned or given up. */
export function mayBeHeir(task: TaskRow, view: StoreView): boolean {
  return (
    needsRoom(task) &&
    slotTasks(view, task).some((other) => other.id !== task.id && isTerminal(other))
  );
}

function vacancyIn(tasks: readonly TaskRow[]): Vacancy | undefined {
  const ended = lastPlaced(tasks);
  if (ended === undefined || !isTerminal(ended) || !needsRoom(ended)) return undefined;
  // A slot that was scaled away has given its room up.
  if (ended.desiredState === TaskState.remove) return undefined;
  const heir = awaitsRestart(ended) ? ended : tasks.find((task) => isLive(task) && !isPlaced(task));
  return heir !== undefined && needsRoom(heir) ? { ended, heir } : undefined;
}
