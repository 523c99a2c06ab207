import type { ServiceId } from '../../../common/pure/ids.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { DerivedIndex } from '../../store/decider.ts';
import { taskOf, type StoreEvent } from '../../store/events.ts';
import type { StoreView } from '../../store/view.ts';
import { noNode, slotIn } from '../slot/slot.ts';
import { ServiceSlots } from './service-slots.ts';

/** The slots of each service that count as replicas, once it was asked about. Follows slot by slot. */
export class OccupiedSlots implements DerivedIndex {
  #view: StoreView | undefined;
  readonly #services = new Map<string, ServiceSlots>();

  /** True when the index follows this very view. */
  covers(view: StoreView): boolean {
    return this.#view === view;
  }

  /** Services are read when they are asked about. */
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

  /** Those of one service. Holds until the view changes. */
  of(view: StoreView, serviceId: ServiceId): ServiceSlots {
    const known = this.covers(view) ? this.#services.get(serviceId) : undefined;
    if (known !== undefined) return known;
    const tasks = view.tasksOfService(serviceId);
    const slots = ServiceSlots.of(tasks);
    // Most of what is asked about without any tasks is never asked about again.
    if (this.covers(view) && tasks.length > 0) this.#services.set(serviceId, slots);
    return slots;
  }
}
