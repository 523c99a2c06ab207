import { labelValue } from '../specs/nodes/constraint.ts';
import type { Candidate } from './candidate.ts';
import { isBetter, reluctanceOf, type NodeScore, type Reluctance } from './node-score.ts';

/**
 * A subtree of the placement-preference tree.
 *
 * Each level groups nodes by the value of one label; nodes without the label share the empty value.
 * A task goes to the branch with the fewest tasks of the service, counting tasks on full nodes too.
 * Within a leaf, the best-ranked node wins.
 */
export interface Branch {
  /** Tasks of the service in this branch. */
  readonly tasks: number;
  /**
   * Places one task and returns its node, or undefined if no node in the branch fits. Nodes whose
   * reluctance is above `tolerated` are not used.
   */
  place(tolerated: Reluctance): Candidate | undefined;
}

/**
 * Callbacks that run the scheduling filters on a node. They are called lazily, when the node is
 * next in line.
 */
export interface Offers {
  offer(score: NodeScore): Candidate;
  /** True when the node can take a task. Called once per node. */
  admits(candidate: Candidate): boolean;
  /** True when a node on which a task was just placed may take another one. */
  stillAdmits(candidate: Candidate): boolean;
}

/**
 * Builds the placement-preference tree.
 *
 * @param nodes all nodes, best first.
 *
 * @param preferences label paths such as `node.labels.zone`, the most important first.
 */
export function arrange(
  nodes: Iterable<NodeScore>,
  preferences: readonly string[],
  offers: Offers,
): Pick<Branch, 'place'> {
  return preferences.length === 0
    ? new Leaf(nodes, 0, offers)
    : branchOf([...nodes], preferences, offers);
}

function branchOf(
  nodes: readonly NodeScore[],
  preferences: readonly string[],
  offers: Offers,
): Branch {
  const [preference, ...rest] = preferences;
  if (preference === undefined) {
    const tasks = nodes.reduce((sum, { serviceTasks }) => sum + serviceTasks, 0);
    return new Leaf(nodes, tasks, offers);
  }
  const groups = Map.groupBy(nodes, (score) => labelValue(score.row, preference));
  const branches = [...groups.entries()]
    .toSorted(([left], [right]) => (left < right ? -1 : 1))
    .map(([, group]) => branchOf(group, rest, offers));
  return new Fork(branches);
}

class Fork implements Branch {
  tasks: number;
  /** For each tolerated reluctance, the branches that may still have a usable node. */
  readonly #open: Partial<Record<Reluctance, Set<Branch>>> = {};
  readonly #branches: readonly Branch[];

  constructor(branches: Branch[]) {
    this.#branches = branches;
    this.tasks = branches.reduce((sum, branch) => sum + branch.tasks, 0);
  }

  place(tolerated: Reluctance): Candidate | undefined {
    const open = (this.#open[tolerated] ??= new Set(this.#branches));
    for (let branch = this.#emptiest(open); branch !== undefined; branch = this.#emptiest(open)) {
      const placed = branch.place(tolerated);
      if (placed !== undefined) {
        this.tasks += 1;
        return placed;
      }
      open.delete(branch);
    }
    return undefined;
  }

  #emptiest(open: ReadonlySet<Branch>): Branch | undefined {
    let best: Branch | undefined;
    for (const branch of open) {
      if (best === undefined || branch.tasks < best.tasks) best = branch;
    }
    return best;
  }
}

/**
 * A leaf of the preference tree, in which only load decides. Nodes that received a task are kept in
 * a binary heap. The others stay in their original order and are read only up to the first one that
 * passes the filters.
 */
class Leaf implements Branch {
  tasks: number;
  readonly #offers: Offers;
  readonly #others: Iterator<NodeScore>;
  /** The best node that has not received a task yet, once it has been looked up. */
  #other: Candidate | undefined;
  readonly #heap: Candidate[] = [];

  constructor(nodes: Iterable<NodeScore>, tasks: number, offers: Offers) {
    this.tasks = tasks;
    this.#offers = offers;
    this.#others = nodes[Symbol.iterator]();
  }

  place(tolerated: Reluctance): Candidate | undefined {
    this.#other ??= this.#nextOther();
    const taken = this.#heap[0];
    const other = this.#other;
    const best = taken === undefined || (other && isBetter(other, taken)) ? other : taken;
    if (best === undefined || reluctanceOf(best) > tolerated) return undefined;
    best.place();
    this.tasks += 1;
    const isOpen = this.#offers.stillAdmits(best);
    if (best !== taken) {
      this.#other = undefined;
      if (isOpen) this.#push(best);
      return best;
    }
    if (!isOpen) this.#dropFirst();
    this.#sink(0);
    return best;
  }

  #nextOther(): Candidate | undefined {
    for (let next = this.#others.next(); next.done !== true; next = this.#others.next()) {
      const candidate = this.#offers.offer(next.value);
      if (this.#offers.admits(candidate)) return candidate;
    }
    return undefined;
  }

  #push(candidate: Candidate): void {
    let at = this.#heap.length;
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const above = this.#heap[parent];
      if (above === undefined || !isBetter(candidate, above)) break;
      this.#heap[at] = above;
      at = parent;
    }
    this.#heap[at] = candidate;
  }

  #dropFirst(): void {
    const last = this.#heap.pop();
    if (last !== undefined && this.#heap.length > 0) this.#heap[0] = last;
  }

  #sink(from: number): void {
    const sinking = this.#heap[from];
    if (sinking === undefined) return;
    let at = from;
    for (;;) {
      const child = this.#betterChild(at);
      const below = this.#heap[child];
      if (below === undefined || !isBetter(below, sinking)) break;
      this.#heap[at] = below;
      at = child;
    }
    this.#heap[at] = sinking;
  }

  #betterChild(at: number): number {
    const left = this.#heap[2 * at + 1];
    const right = this.#heap[2 * at + 2];
    return left !== undefined && right !== undefined && isBetter(right, left)
      ? 2 * at + 2
      : 2 * at + 1;
  }
}
