import { newUnplacedTasks, type UnplacedTasks } from '../../proto/gen/objects.ts';
import type { Budget } from '../store/decider.ts';
import type { TaskRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { withTasks, type NodeIndex } from './node-index.ts';
import { confirm, placeGroup, type Nodes, type Placed } from './place-group.ts';
import type { Failing } from './recent-failures.ts';
import { isBetter, type NodeScore } from './node-score.ts';
import type { UnplacedGroup } from './unplaced-tasks.ts';

interface Explained {
  readonly task: TaskRow;
  readonly explanation: string;
}

/** The service whose tasks are placed, on the nodes of `index`, at a moment of cluster time. */
interface ServiceScope {
  readonly id: string;
  readonly view: StoreView;
  readonly index: NodeIndex;
  readonly clusterMs: number;
}

/** What became of a service's waiting tasks. */
export interface ServicePlacement {
  readonly placed: readonly Placed[];
  /** Tasks whose own node does not take them and whose row does not say so yet, or says something else. */
  readonly explained: readonly Explained[];
  /** Why the others that are left fit nowhere; undefined when the budget ended before that was known of all. */
  readonly unplaced: readonly UnplacedTasks[] | undefined;
}

/** Places the waiting tasks of one service: those made for one node there, then those of the newer specs, the lower slots first. */
export function placeService(
  service: ServiceScope,
  waiting: readonly UnplacedGroup[],
  budget: Budget,
): ServicePlacement {
  const nodes = new PlacedOn(service);
  const { placed } = nodes;
  const explained: Explained[] = [];
  const unplaced: UnplacedTasks[] = [];
  for (const group of waiting) {
    if (group.nodeId !== '') {
      if (!confirmGroup(nodes, group, { explained, budget }))
        return { placed, explained, unplaced: undefined };
      continue;
    }
    const { placed: taken, explanation } = placeGroup(nodes, group.tasks, budget);
    nodes.add(taken);
    if (taken.length === group.tasks.size) continue;
    if (explanation === '') return { placed, explained, unplaced: undefined };
    unplaced.push(newUnplacedTasks({ specVersion: group.specVersion, explanation }));
  }
  return { placed, explained, unplaced };
}

/** False when the budget ended. */
function confirmGroup(
  nodes: PlacedOn,
  { tasks }: UnplacedGroup,
  { explained, budget }: { readonly explained: Explained[]; readonly budget: Budget },
): boolean {
  for (const task of tasks.rows()) {
    const { placed, explanation } = confirm(nodes, task);
    nodes.add(placed);
    // What is known already costs nothing: whoever comes after it must have its turn.
    if (placed.length === 0 && explanation === task.explanation) continue;
    if (placed.length === 0) explained.push({ task, explanation });
    if (!budget.spend(1)) return false;
  }
  return true;
}

/** The nodes as the index has them, with what this decision has placed on them so far. */
class PlacedOn implements Nodes {
  readonly placed: Placed[] = [];
  readonly view: StoreView;
  readonly #service: ServiceScope;
  readonly #tasks = new Map<string, TaskRow[]>();

  constructor(service: ServiceScope) {
    this.#service = service;
    this.view = service.view;
  }

  inOrder(specVersion: number): Iterable<NodeScore> {
    const { id, index, clusterMs } = this.#service;
    const failing = index.failures.nodesOf({ id, specVersion }, clusterMs);
    return failing.size === 0 ? this.#byLoad() : failingLast(this.#byLoad(), failing);
  }

  /** The index has the order of the nodes as they were: those that took something since are put where they belong now. */
  *#byLoad(): Generator<NodeScore, undefined> {
    const moved = [...this.#tasks.keys()]
      .map((id) => this.scoreOf(id))
      .filter((score) => score !== undefined)
      .toSorted((left, right) => (isBetter(left, right) ? -1 : 1));
    let next = 0;
    for (const score of this.#service.index.inOrderFor(this.#service.id)) {
      if (this.#tasks.has(score.row.id)) continue;
      for (let one = moved[next]; one !== undefined && isBetter(one, score);) {
        yield one;
        next += 1;
        one = moved[next];
      }
      yield score;
    }
    yield* moved.slice(next);
    return undefined;
  }

  scoreOf(nodeId: string): NodeScore | undefined {
    const score = this.#service.index.scoreOf(nodeId, this.#service.id);
    const more = this.#tasks.get(nodeId)?.length ?? 0;
    if (score === undefined || more === 0) return score;
    return {
      ...score,
      occupants: score.occupants + more,
      serviceTasks: score.serviceTasks + more,
      totalTasks: score.totalTasks + more,
    };
  }

  loadOf(nodeId: string): ReturnType<NodeIndex['loadOf']> {
    const load = this.#service.index.loadOf(nodeId);
    const tasks = this.#tasks.get(nodeId);
    return tasks === undefined ? load : withTasks(load, tasks);
  }

  add(placed: readonly Placed[]): void {
    for (const one of placed) {
      this.placed.push(one);
      const { genericResources } = one;
      const task = genericResources.length === 0 ? one.task : { ...one.task, genericResources };
      const tasks = this.#tasks.get(one.node.id);
      if (tasks === undefined) this.#tasks.set(one.node.id, [task]);
      else tasks.push(task);
    }
  }
}

/** The nodes in their order, but for those on which the tasks keep failing: they are offered when no other takes a task. */
function* failingLast(
  nodes: Iterable<NodeScore>,
  failing: ReadonlyMap<string, Failing>,
): Generator<NodeScore, undefined> {
  const last: NodeScore[] = [];
  for (const score of nodes) {
    const failed = failing.get(score.row.id);
    if (failed === undefined) yield score;
    else last.push({ ...score, ...failed });
  }
  yield* last.toSorted((left, right) => (isBetter(left, right) ? -1 : 1));
  return undefined;
}
