import { isReadyAndActive, isStalled } from '../../lifecycle/node-health.ts';
import { isDeployed } from '../../stacks/rules/deployed.ts';
import { asId, type ServiceId } from '../../../common/pure/ids.ts';
import { Table, type ServiceLifecycle } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import type { DerivedIndex } from '../../store/decider.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { ServiceRow, SpecRevisionRow } from '../../store/rows.ts';
import { isUnplaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { Freshness } from '../slot/freshness.ts';
import { GlobalServices } from '../slot/global-services.ts';
import { slotIdOf, slotIn, slotName, slotsOf, type Slot, type SlotId } from '../slot/slot.ts';
import { isInProgress } from '../slot/update-state.ts';
import { progressOf, type SlotProgress } from './slot-progress.ts';

/**
 * Cached progress of one service, valid for the spec revision `current` and the update that began
 * at version `since`.
 */
interface Known {
  readonly current: SpecRevisionRow;
  readonly since: number | undefined;
  readonly slots: SlotProgress[];
  /** Maps a slot name to its index in `slots`. */
  readonly places: ReadonlyMap<string, number>;
  /** Slots whose tasks have changed since they were cached. */
  readonly changed: Map<string, SlotId>;
}

/**
 * Cache of per-slot progress for services that are being updated. A task change recomputes only
 * that task's slot.
 *
 * Other services are computed in full and not cached.
 */
export class ProgressMemo implements DerivedIndex {
  readonly globals: GlobalServices = new GlobalServices();
  #view: StoreView | undefined;
  readonly #services = new Map<ServiceId, Known>();

  /** True when the cache was built from `view` and tracks its changes. */
  covers(view: StoreView): boolean {
    return this.#view === view;
  }

  /** Clears the cache. Slots are loaded lazily by `look`. */
  *restart(view: StoreView): Generator<undefined, undefined> {
    this.#view = view;
    this.#services.clear();
    yield* this.globals.restart(view);
    return undefined;
  }

  follow(event: StoreEvent): void {
    this.globals.follow(event);
    // A node or a home can affect whether any task is stale and whether its slot can be updated.
    if (event.table === Table.nodes || event.table === Table.volumes) this.#services.clear();
    if (event.table === Table.services && event.kind === 'delete') this.forget(event.key);
    if (event.table !== Table.tasks) return;
    for (const row of [event.before, event.after]) {
      if (row === undefined) continue;
      const slot = slotIdOf(row);
      this.#services.get(row.serviceId)?.changed.set(slotName(slot), slot);
    }
  }

  forget(serviceId: string): void {
    this.#services.delete(asId<'service'>(serviceId));
  }

  /**
   * Returns the progress of the service's slots under `status`, in ascending slot order. The result
   * is valid for one `decide` call.
   */
  look(
    view: StoreView,
    service: ServiceRow,
    status: ServiceLifecycle | undefined,
  ): readonly SlotProgress[] {
    const since = status?.specVersion;
    const known = this.covers(view) ? this.#services.get(service.id) : undefined;
    const isRight = known?.current === service.current && known.since === since;
    const looker = new Looker(view, service, status);
    if (isRight && looker.refresh(known)) return known.slots;
    const slots = slotsOf(view.tasksOfService(service.id)).map((slot) => looker.look(slot));
    if (this.covers(view) && isInProgress(service.lifecycle)) {
      const places = new Map(slots.map(({ name }, place) => [name, place]));
      const { current } = service;
      this.#services.set(service.id, { current, since, slots, places, changed: new Map() });
    }
    return slots;
  }
}

/** Computes the progress of one service's slots during one `decide` call. */
class Looker {
  readonly #view: StoreView;
  readonly #service: ServiceRow;
  readonly #status: ServiceLifecycle | undefined;
  readonly #freshness: Freshness;

  constructor(view: StoreView, service: ServiceRow, status: ServiceLifecycle | undefined) {
    this.#view = view;
    this.#service = service;
    this.#status = status;
    this.#freshness = new Freshness(view, service);
  }

  look(slot: Slot): SlotProgress {
    return progressOf(slot, {
      freshness: this.#freshness,
      status: this.#status,
      isOpen: isOpen(this.#view, slot),
      isDeployed: isDeployed(this.#view, this.#service.current.spec),
      awaySinceMs: awaySinceMs(this.#view, slot),
    });
  }

  /**
   * Recomputes the changed slots. Returns false if a slot was added or removed, which requires a
   * full recomputation.
   */
  refresh({ slots, places, changed }: Known): boolean {
    for (const [name, id] of changed) {
      const slot = slotIn(this.#view, this.#service.id, id);
      const place = places.get(name);
      if (place === undefined || slot.tasks.length === 0) return false;
      slots[place] = this.look(slot);
    }
    changed.clear();
    return true;
  }
}

/**
 * True when the slot can get a new task: always for a replica, and for a global service only while
 * the node is ready and active.
 */
function isOpen(view: StoreView, { nodeId }: Slot): boolean {
  return nodeId === '' || isReadyAndActive(view.node(nodeId));
}

/**
 * Computes `SlotProgress.awaySinceMs` from the node's last update time, which a later unrelated
 * change may have advanced.
 */
function awaySinceMs(view: StoreView, { nodeId, tasks }: Slot): number | undefined {
  const node = nodeId === '' ? undefined : view.node(nodeId);
  const isPaused = node?.spec.availability === NodeAvailability.pause;
  return isStalled(node) || (isPaused && tasks.some(isUnplaced)) ? node?.updatedAtMs : undefined;
}
