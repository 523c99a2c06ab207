import { OrderedRows } from './ordered-rows.ts';
import type { TaskRow } from './rows.ts';

/** Tasks of one service that share `Traits`, so that one verdict covers the whole group. */
export type TraitGroup<Traits> = Traits & {
  /** The group's tasks, lowest slot first. Never empty. */
  readonly tasks: Pick<OrderedRows<TaskRow>, 'rows' | 'size'>;
};

/** Tasks grouped by service and by caller-defined traits. */
export class TaskGroups<Traits extends object> {
  readonly #nameOf: (task: TaskRow) => string;
  readonly #traitsOf: (task: TaskRow) => Traits;
  readonly #services = new Map<string, Map<string, Traits & { tasks: OrderedRows<TaskRow> }>>();

  /** @param nameOf returns the group key, which must be equal for tasks with the same traits */
  constructor(nameOf: (task: TaskRow) => string, traitsOf: (task: TaskRow) => Traits) {
    this.#nameOf = nameOf;
    this.#traitsOf = traitsOf;
  }

  /** Ids of the services that have at least one group. */
  get services(): Iterable<string> {
    return this.#services.keys();
  }

  has(serviceId: string): boolean {
    return this.#services.has(serviceId);
  }

  of(serviceId: string): readonly TraitGroup<Traits>[] {
    return [...(this.#services.get(serviceId)?.values() ?? [])];
  }

  clear(): void {
    this.#services.clear();
  }

  add(task: TaskRow): void {
    const groups = this.#services.get(task.serviceId) ?? new Map<string, never>();
    this.#services.set(task.serviceId, groups);
    const name = this.#nameOf(task);
    const group = groups.get(name) ?? {
      ...this.#traitsOf(task),
      tasks: new OrderedRows<TaskRow>(bySlot),
    };
    groups.set(name, group);
    group.tasks.put(task);
  }

  /** Removes a task. Pass the same row version that was added. */
  remove(task: TaskRow): void {
    const groups = this.#services.get(task.serviceId);
    const name = this.#nameOf(task);
    const group = groups?.get(name);
    group?.tasks.remove(task);
    if (group?.tasks.size === 0) groups?.delete(name);
    if (groups?.size === 0) this.#services.delete(task.serviceId);
  }
}

/** Orders tasks by slot, then id. */
export function bySlot(left: TaskRow, right: TaskRow): number {
  if (left.slot !== right.slot) return left.slot - right.slot;
  if (left.id === right.id) return 0;
  return left.id < right.id ? -1 : 1;
}
