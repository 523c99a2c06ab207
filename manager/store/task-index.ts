import type { NodeId, ServiceId, TaskId } from '../../common/pure/ids.ts';
import { OrderedRows } from './ordered-rows.ts';
import { compareIds, compareText } from './order.ts';
import type { TaskRow } from './rows.ts';
import { TaskSnapshot } from './task-snapshot.ts';
import { isRetired } from './task-state.ts';

interface ServiceTasks {
  readonly byId: OrderedRows<TaskRow>;
  readonly bySlot: OrderedRows<TaskRow>;
}

/**
 * Indexes tasks by service, slot and node, and lists the retired ones, each sorted by id.
 *
 * The service index holds rows, because it is read most. The others hold ids, so that status
 * updates, the most frequent change, do not touch them.
 */
export class TaskIndex {
  readonly #find: (id: TaskId) => TaskRow | undefined;
  readonly #services = new Map<ServiceId, ServiceTasks>();
  readonly #nodes = new Map<NodeId, OrderedRows<TaskId>>();
  readonly #retired = new OrderedRows<TaskId>(compareText);
  readonly #snapshots = new Set<TaskSnapshot>();
  readonly #serviceIds = new OrderedRows<ServiceId>(compareText);

  /** @param find returns the current row of an indexed task */
  constructor(find: (id: TaskId) => TaskRow | undefined) {
    this.#find = find;
  }

  /** Updates the indexes for a created, changed or deleted task. */
  commit(before: TaskRow | undefined, after: TaskRow | undefined): void {
    const serviceId = (after ?? before)?.serviceId;
    if (serviceId !== undefined) for (const snapshot of this.#snapshots) snapshot.hold(serviceId);
    if (before !== undefined) this.#removeMoved(before, after);
    if (after !== undefined) this.#put(before, after);
  }

  ofService(id: ServiceId): readonly TaskRow[] {
    return this.#services.get(id)?.byId.list() ?? [];
  }

  ofSlot(id: ServiceId, slot: number): readonly TaskRow[] {
    return this.#services.get(id)?.bySlot.range((task) => task.slot - slot) ?? [];
  }

  ofNode(id: NodeId): readonly TaskRow[] {
    return [...this.#rowsOf(this.#nodes.get(id))];
  }

  retired(): Iterable<TaskRow> {
    return this.#rowsOf(this.#retired);
  }

  /** Ids of services that have tasks, ascending. */
  services(): readonly ServiceId[] {
    return this.#serviceIds.list();
  }

  /** All tasks: services ascending, within one by id. */
  *all(): Iterable<TaskRow> {
    for (const id of this.services()) {
      const tasks = this.#services.get(id);
      if (tasks !== undefined) yield* tasks.byId.rows();
    }
  }

  /** Returns a point-in-time snapshot of all tasks, in the order of `all`. */
  snapshot(): TaskSnapshot {
    const snapshot: TaskSnapshot = new TaskSnapshot({
      services: this.services(),
      tasksOf: (id) => this.ofService(id),
      ended: () => this.#snapshots.delete(snapshot),
    });
    this.#snapshots.add(snapshot);
    return snapshot;
  }

  hasService(id: ServiceId): boolean {
    return this.#services.has(id);
  }

  hasNode(id: NodeId): boolean {
    return this.#nodes.has(id);
  }

  *#rowsOf(ids: OrderedRows<TaskId> | undefined): Iterable<TaskRow> {
    for (const id of ids?.rows() ?? []) {
      const task = this.#find(id);
      if (task !== undefined) yield task;
    }
  }

  /** Removes `before` from the indexes that `after` no longer belongs to. */
  #removeMoved(before: TaskRow, after: TaskRow | undefined): void {
    if (after === undefined) {
      const tasks = this.#services.get(before.serviceId);
      tasks?.byId.remove(before);
      tasks?.bySlot.remove(before);
      if (tasks?.byId.size === 0) {
        this.#services.delete(before.serviceId);
        this.#serviceIds.remove(before.serviceId);
      }
    }
    if (before.nodeId !== after?.nodeId) removeFrom(this.#nodes, before.nodeId, before.id);
    if (isRetired(before) && !isRetired(after)) this.#retired.remove(before.id);
  }

  #put(before: TaskRow | undefined, task: TaskRow): void {
    const tasks = this.#tasksFor(task.serviceId);
    tasks.byId.put(task);
    tasks.bySlot.put(task);
    if (task.nodeId !== '' && task.nodeId !== before?.nodeId) {
      bucketFor(this.#nodes, task.nodeId).put(task.id);
    }
    if (isRetired(task) && !isRetired(before)) this.#retired.put(task.id);
  }

  #tasksFor(id: ServiceId): ServiceTasks {
    const found = this.#services.get(id);
    if (found !== undefined) return found;
    const made: ServiceTasks = {
      byId: new OrderedRows<TaskRow>(compareIds),
      bySlot: new OrderedRows<TaskRow>(compareSlots),
    };
    this.#services.set(id, made);
    this.#serviceIds.put(id);
    return made;
  }
}

function compareSlots(left: TaskRow, right: TaskRow): number {
  return left.slot - right.slot || compareText(left.id, right.id);
}

function bucketFor<Key>(buckets: Map<Key, OrderedRows<TaskId>>, key: Key): OrderedRows<TaskId> {
  const found = buckets.get(key);
  if (found !== undefined) return found;
  const made = new OrderedRows<TaskId>(compareText);
  buckets.set(key, made);
  return made;
}

function removeFrom<Key>(buckets: Map<Key, OrderedRows<TaskId>>, key: Key, id: TaskId): void {
  const bucket = buckets.get(key);
  bucket?.remove(id);
  if (bucket?.size === 0) buckets.delete(key);
}
