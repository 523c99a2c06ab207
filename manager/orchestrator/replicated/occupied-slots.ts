import type { ServiceId } from '../../../common/pure/ids.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { DerivedIndex } from '../../store/decider.ts';
import { taskOf, type StoreEvent } from '../../store/events.ts';
import type { StoreView } from '../../store/view.ts';
import { noNode, slotIn } from '../slot/slot.ts';
import { ServiceSlots } from './service-slots.ts';

/**
 * Derived index of each service's occupied slots. It loads a service on first use and then updates
 * one slot per task event.
 */
export class OccupiedSlots implements DerivedIndex {
  #view: StoreView | undefined;
  readonly #services = new Map<string, ServiceSlots>();

  /** True when the index was built from `view` and tracks its changes. */
  covers(view: StoreView): boolean {
    return this.#view === view;
  }

  /** Clears the index. Services are loaded lazily by `of`. */
  *restart(view: StoreView): Generator<undefined, undefined> {
    this.#view = view;
    this.#services.clear();
    yield undefined;
    return undefined;
  }

  follow(event: StoreEvent): void {
    const view = this.#view;
    if (view === undefined) return;
    if (event.table === Table.services && event.kind === 'delete') this.#services.delete(event.key);
    const task = taskOf(event);
    if (task === undefined || task.slot === 0) return;
    const slots = this.#services.get(task.serviceId);
    slots?.note(slotIn(view, task.serviceId, { number: task.slot, nodeId: noNode }));
  }

  /** Returns the occupied slots of a service. The result is valid until the view changes. */
  of(view: StoreView, serviceId: ServiceId): ServiceSlots {
    const known = this.covers(view) ? this.#services.get(serviceId) : undefined;
    if (known !== undefined) return known;
    const tasks = view.tasksOfService(serviceId);
    const slots = ServiceSlots.of(tasks);
    // Services without tasks are not cached: most are never queried again.
    if (this.covers(view) && tasks.length > 0) this.#services.set(serviceId, slots);
    return slots;
  }
}
