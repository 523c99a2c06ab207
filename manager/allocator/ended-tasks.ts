import { awaitsAddresses, awaitsRestart, slotKey, slotTasks } from '../specs/tasks/succession.ts';
import type { TaskRow } from '../store/rows.ts';
import { bySlot } from '../store/task-groups.ts';
import { isOver } from '../store/task-state.ts';
import type { ClaimKey, StoreView } from '../store/view.ts';
import { bareAddress } from './address-source.ts';
import { addressSpace } from './spaces.ts';

/** A task that waits for addresses, and the ended tasks of its slot that hold some. It may hold some itself. */
export interface Heir {
  readonly task: TaskRow;
  readonly ended: readonly TaskRow[];
}

/**
 * Index of the tasks that ended, or will never run, and still hold addresses. A slot keeps those
 * addresses while its replacement is undecided or has none, so that no other slot can take them.
 * A replacement that is refused an address takes over those that it needs.
 */
export class EndedTasks {
  /** Ids of the tasks whose addresses no replacement needs. */
  readonly releasable: Set<string> = new Set();
  readonly #slots = new Map<string, readonly TaskRow[]>();
  /** Heirs by service id, then by slot. */
  readonly #heirs = new Map<string, Map<string, Heir>>();

  clear(): void {
    this.#heirs.clear();
    this.releasable.clear();
    this.#slots.clear();
  }

  /** Returns the ended and waiting tasks that hold addresses in the slot of `task`. */
  inSlotOf(task: TaskRow): readonly TaskRow[] {
    return (this.#slots.size === 0 ? undefined : this.#slots.get(slotKey(task))) ?? [];
  }

  /** Returns the service's heirs, lowest slot first. */
  heirsOf(serviceId: string): readonly Heir[] {
    const heirs = [...(this.#heirs.get(serviceId)?.values() ?? [])];
    return heirs.toSorted((left, right) => bySlot(left.task, right.task));
  }

  /** Re-indexes the slot of a task that was created, changed or deleted. */
  note(task: TaskRow, view: StoreView): void {
    const holds = (one: TaskRow): boolean =>
      (isOver(one) || awaitsAddresses(one)) && heldAddresses(view, one).length > 0;
    const known = this.inSlotOf(task);
    if (known.length === 0 && !holds(view.task(task.id) ?? task)) return;
    for (const { id } of known) this.releasable.delete(id);
    const tasks = slotTasks(view, task);
    const holders = tasks.filter(holds);
    const ended = holders.filter(isOver);
    const key = slotKey(task);
    if (holders.length === 0) this.#slots.delete(key);
    else this.#slots.set(key, holders);
    const heir = holders.length === 0 ? undefined : [...holders, ...tasks].find(awaitsAddresses);
    const heirs = this.#heirs.get(task.serviceId) ?? new Map<string, Heir>();
    if (heir === undefined) heirs.delete(key);
    else heirs.set(key, { task: heir, ended });
    if (heirs.size === 0) this.#heirs.delete(task.serviceId);
    else this.#heirs.set(task.serviceId, heirs);
    if (heir !== undefined) return;
    for (const one of ended) if (!awaitsRestart(one)) this.releasable.add(one.id);
  }
}

/** Returns the claim keys of the task's addresses that the task has not yet released. */
export function heldAddresses(view: StoreView, task: TaskRow): readonly ClaimKey[] {
  return task.addresses
    .map(({ networkId, address }) => ({
      space: addressSpace(networkId),
      key: bareAddress(address),
    }))
    .filter(({ space, key }) => view.claimOwner(space, key) === task.id);
}
