import { OrderedRows } from '../store/ordered-rows.ts';

/** A node's immutable entry in the ranking. */
export interface Rank {
  readonly id: string;
  /** Number of tasks that are desired to run on the node. */
  readonly tasks: number;
}

/**
 * All nodes sorted by task count, then id. Changes are applied lazily when the order is next read.
 */
export class Ranking {
  /** Returns a node's current task count, or undefined if the node was removed. */
  readonly #tasksOf: (id: string) => number | undefined;
  readonly #order = new OrderedRows<Rank>(compareRanks);
  readonly #ranks = new Map<string, Rank>();
  /** Nodes whose position may be out of date. */
  readonly #moved = new Set<string>();

  constructor(tasksOf: (id: string) => number | undefined) {
    this.#tasksOf = tasksOf;
  }

  /** Marks a node for re-ranking after it was added, was removed or changed its task count. */
  touch(id: string): void {
    this.#moved.add(id);
  }

  /** Number of nodes. */
  get size(): number {
    this.#settle();
    return this.#ranks.size;
  }

  /** Returns all nodes in order. Do not call `touch` while iterating. */
  inOrder(): Iterable<Rank> {
    this.#settle();
    return this.#order.rows();
  }

  #settle(): void {
    for (const id of this.#moved) this.#place(id);
    this.#moved.clear();
  }

  #place(id: string): void {
    const old = this.#ranks.get(id);
    const tasks = this.#tasksOf(id);
    if (old?.tasks === tasks) return;
    if (old !== undefined) this.#order.remove(old);
    this.#ranks.delete(id);
    if (tasks === undefined) return;
    const rank = { id, tasks };
    this.#order.put(rank);
    this.#ranks.set(id, rank);
  }
}

function compareRanks(left: Rank, right: Rank): number {
  if (left.tasks !== right.tasks) return left.tasks - right.tasks;
  if (left.id === right.id) return 0;
  return left.id < right.id ? -1 : 1;
}
