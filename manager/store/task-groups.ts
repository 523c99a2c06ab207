import { OrderedRows } from './ordered-rows.ts';
import type { TaskRow } from './rows.ts';

/** Tasks of one service that have `Traits` in common: what is known of one is known of all, however many there are. */
export type TraitGroup<Traits> = Traits & {
  /** Never none; the lower slots first. */
  readonly tasks: Pick<OrderedRows<TaskRow>, 'rows' | 'size'>;
};

/** Tasks by service and by what they have in common. */
export class TaskGroups<Traits extends object> {
  readonly #nameOf: (task: TaskRow) => string;
  readonly #traitsOf: (task: TaskRow) => Traits;
  readonly #services = new Map<string, Map<string, Traits & { tasks: OrderedRows<TaskRow> }>>();

  /** @param nameOf the same text for tasks with the same traits */
  constructor(nameOf: (task: TaskRow) => string, traitsOf: (task: TaskRow) => Traits) {
    this.#nameOf = nameOf;
    this.#traitsOf = traitsOf;
  }

  /** Ids of services with such tasks. */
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

  /** Takes away a task as it was added. */
  remove(task: TaskRow): void {
    const groups = this.#services.get(task.serviceId);
    const name = this.#nameOf(task);
    const group = groups?.get(name);
    group?.tasks.remove(task);
    if (group?.tasks.size === 0) groups?.delete(name);
    if (groups?.size === 0) this.#services.delete(task.serviceId);
  }
}

/** The lower slots first, then the lower ids. */
export function bySlot(left: TaskRow, right: TaskRow): number {
  if (left.slot !== right.slot) return left.slot - right.slot;
  if (left.id === right.id) return 0;
  return left.id < right.id ? -1 : 1;
}
