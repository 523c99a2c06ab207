import type { NodeId } from '../../../common/pure/ids.ts';
import { OrderedRows } from '../../store/ordered-rows.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isOccupied, isWanted, noNode, slotsOf, type Slot } from '../slot/slot.ts';
import { isUp } from '../../store/task-state.ts';

/**
 * The occupied slots of one replicated service, maintained incrementally. Choosing slots to add or
 * remove costs time proportional to the change, not to the size of the service.
 */
export class ServiceSlots {
  /**
   * Maps each occupied slot to the node of its running task, or to `noNode` if no task is running.
   */
  readonly #nodes = new Map<number, NodeId>();
  /** All slot numbers below this one are occupied. */
  #firstFree = 1;
  /** Slot numbers per node, ascending. Built on the first scale-down. */
  #onNode: Map<NodeId, OrderedRows<number>> | undefined;

  /** Builds the occupied slots from all tasks of a service. */
  static of(tasks: readonly TaskRow[]): ServiceSlots {
    const slots = new ServiceSlots();
    if (tasks.length === 0) return slots;
    const single = new Map<number, TaskRow>();
    const several = new Set<number>();
    for (const task of tasks) {
      if (single.has(task.slot)) several.add(task.slot);
      else single.set(task.slot, task);
    }
    for (const [number, task] of single) {
      if (!several.has(number)) slots.note({ number, nodeId: noNode, tasks: [task] });
    }
    for (const slot of slotsOf(tasks.filter((task) => several.has(task.slot)))) slots.note(slot);
    return slots;
  }

  /** Number of occupied slots. */
  get size(): number {
    return this.#nodes.size;
  }

  /** Records the current state of a slot. */
  note(slot: Slot): void {
    const { number } = slot;
    const before = this.#nodes.get(number);
    const after = isOccupied(slot) ? runningNode(slot) : undefined;
    if (before === after) return;
    if (before !== undefined) this.#onNode?.get(before)?.remove(number);
    if (after === undefined) {
      this.#nodes.delete(number);
      this.#firstFree = Math.min(this.#firstFree, number);
      return;
    }
    this.#nodes.set(number, after);
    if (this.#onNode !== undefined) groupOf(this.#onNode, after).put(number);
  }

  /** Returns the lowest `count` free slot numbers, ascending. The slot `first` is among them if it is free. */
  lowestFree(count: number, first?: number): readonly number[] {
    while (this.#nodes.has(this.#firstFree)) this.#firstFree += 1;
    const free: number[] = [];
    for (let number = this.#firstFree; free.length < count; number += 1) {
      if (!this.#nodes.has(number)) free.push(number);
    }
    const isLeftOut = first !== undefined && !this.#nodes.has(first) && !free.includes(first);
    return isLeftOut && count > 0 ? free.with(-1, first) : free;
  }

  /**
   * Picks `count` slots to remove on scale-down and returns them in ascending order. Slots without
   * a running task go first, then slots on the nodes with the most replicas. Ties go to the higher
   * slot number. The slot `first` goes last.
   */
  surplus(count: number, first?: number): readonly number[] {
    const picked = this.#leastNeeded(count);
    if (first === undefined || count >= this.size || !picked.includes(first)) return picked;
    return this.#leastNeeded(count + 1).filter((number) => number !== first);
  }

  #leastNeeded(count: number): readonly number[] {
    const onNode = this.#grouped();
    const idle = onNode.get(noNode)?.last(count) ?? [];
    const running = [...onNode].filter(([nodeId]) => nodeId !== noNode).map(([, group]) => group);
    return [...idle, ...fromFullest(running, count - idle.length)].toSorted(
      (left, right) => left - right,
    );
  }

  #grouped(): ReadonlyMap<NodeId, OrderedRows<number>> {
    if (this.#onNode !== undefined) return this.#onNode;
    const onNode = new Map<NodeId, OrderedRows<number>>();
    for (const [number, nodeId] of this.#nodes) groupOf(onNode, nodeId).put(number);
    this.#onNode = onNode;
    return onNode;
  }
}

/** Returns the node of the slot's running task, or `noNode`. */
function runningNode(slot: Slot): NodeId {
  const task = slot.tasks.find(
    (one) => isWanted(one) && isUp(one) && one.nodeId !== '' && one.move?.standIn !== true,
  );
  return task?.nodeId ?? noNode;
}

function groupOf(groups: Map<NodeId, OrderedRows<number>>, nodeId: NodeId): OrderedRows<number> {
  return groups.getOrInsertComputed(nodeId, () => new OrderedRows((left, right) => left - right));
}

/**
 * Picks `count` slot numbers, as if repeatedly taking the highest number from the largest group.
 * This trims all groups to the same size; among groups of equal size, higher numbers go first.
 */
function fromFullest(groups: readonly OrderedRows<number>[], count: number): readonly number[] {
  if (count <= 0) return [];
  const level = levelFor(
    groups.map(({ size }) => size),
    count,
  );
  const candidates = groups.flatMap((group) =>
    group
      .last(Math.max(0, group.size - level))
      .map((number, at) => ({ number, ordinal: level + at })),
  );
  return candidates
    .toSorted((left, right) => right.ordinal - left.ordinal || right.number - left.number)
    .slice(0, count)
    .map(({ number }) => number);
}

/**
 * Returns the largest size to which the groups can be trimmed so that at least `count` members are
 * removed, or 0.
 */
function levelFor(sizes: readonly number[], count: number): number {
  let low = 0;
  let high = sizes.reduce((most, size) => Math.max(most, size), 0);
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    const above = sizes.reduce((sum, size) => sum + Math.max(0, size - middle), 0);
    if (above >= count) low = middle;
    else high = middle - 1;
  }
  return low;
}
