import type { TaskRow } from '../store/rows.ts';
import { isLive, isPlaced } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { ServiceCounts } from './service-counts.ts';

/**
 * Counts the tasks that run only until their replacement has started, as in a start-first update.
 * The scheduler ignores them when spreading.
 */
export class ReplacedTasks {
  readonly counts: ServiceCounts = new ServiceCounts();
  /** Tasks being replaced, by service id and then slot. Other slots have no entry. */
  readonly #services = new Map<string, Map<number, readonly TaskRow[]>>();

  clear(): void {
    this.counts.clear();
    this.#services.clear();
  }

  /**
   * Recounts the slot of a task that was created, changed or deleted. Skips slots that no update
   * or move has touched.
   */
  note({ serviceId, slot, byUpdate, move }: TaskRow, view: StoreView): void {
    const known = this.#services.get(serviceId)?.get(slot);
    if (slot === 0 || (known === undefined && !byUpdate && move === undefined)) return;
    const live = view.tasksOfSlot(serviceId, slot).filter(isLive);
    const replaced = live.filter(
      (old) =>
        old.move !== undefined ||
        live.some((task) => task.byUpdate && task.createdAtMs > old.createdAtMs),
    );
    if (known === undefined && replaced.length === 0) return;
    for (const task of (known ?? []).filter(isPlaced)) this.counts.add(task, -1);
    for (const task of replaced.filter(isPlaced)) this.counts.add(task, 1);
    const slots = this.#services.get(serviceId) ?? new Map<number, readonly TaskRow[]>();
    if (replaced.length === 0) slots.delete(slot);
    else slots.set(slot, replaced);
    if (slots.size === 0) this.#services.delete(serviceId);
    else this.#services.set(serviceId, slots);
  }
}
