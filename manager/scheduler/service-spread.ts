import { addTo } from '../../common/pure/counts.ts';
import { labelValue } from '../specs/nodes/constraint.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../store/rows.ts';
import { isLive, isPlaced } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { Candidate } from './candidate.ts';
import type { Demand } from './filters/filter.ts';
import { FilterPipeline } from './filters/pipeline.ts';
import { readyFilter } from './filters/ready.ts';
import { noLoad, withTasks, type NodeIndex, type NodeLoad } from './node-index.ts';
import { isNearlyFull } from './node-score.ts';
import { demandOf } from './place-group.ts';
import { unreachedNodes } from '../specs/nodes/paths.ts';
import { describeImpairment, healthOf } from '../lifecycle/node-health.ts';

/** The nodes as they will be after the moves planned so far, shared by the services of one plan. */
export class PlannedNodes {
  readonly view: StoreView;
  readonly index: NodeIndex;
  readonly rows: readonly NodeRow[];
  readonly clusterMs: number;
  readonly #loads = new Map<string, NodeLoad>();
  readonly #departures = new Map<string, number>();

  constructor(view: StoreView, index: NodeIndex, clusterMs: number) {
    this.view = view;
    this.index = index;
    this.rows = view.nodes();
    this.clusterMs = clusterMs;
  }

  /**
   * The node's load with the arriving tasks. Departing tasks keep their resources, so the services
   * can carry out their moves independently of each other.
   */
  loadOf(nodeId: string): NodeLoad {
    return this.#loads.get(nodeId) ?? this.index.loadOf(nodeId);
  }

  /** Number of desired tasks of all services on the node. */
  tasksOn(nodeId: string): number {
    return this.loadOf(nodeId).tasks - (this.#departures.get(nodeId) ?? 0);
  }

  move(task: TaskRow, toNodeId: string): void {
    this.#loads.set(toNodeId, withTasks(this.loadOf(toNodeId), [task]));
    addTo(this.#departures, task.nodeId, 1);
  }
}

/** A move of one task that makes the spread more even. */
export interface SpreadMove {
  readonly task: TaskRow;
  readonly to: NodeRow;
}

export interface MoveSearch {
  /**
   * Takes the task from this node, and also accepts a move that evens out only the nodes' total
   * task counts.
   */
  readonly from?: NodeRow;
  /** The nodes to search for a target. Default: all. */
  readonly among?: readonly NodeRow[];
  /** The nodes that may receive the task. */
  readonly accepts: (node: NodeRow) => boolean;
}

/**
 * One service's distribution over the nodes, for finding moves that even it out.
 *
 * Evenness is compared in the scheduler's order: the groups of each spread preference, then the
 * service's tasks per node, then all tasks per node. A move must improve one of these without
 * worsening an earlier one, so a sequence of moves always ends.
 */
export class ServiceSpread {
  readonly service: ServiceRow;
  readonly #nodes: PlannedNodes;
  readonly #demand: Demand;
  readonly #pipeline: FilterPipeline;
  readonly #failing: ReadonlyMap<string, unknown>;
  readonly #unreached: ReadonlySet<string>;
  /** Number of the service's tasks per node id and per preference group. */
  readonly #counts = new Map<string, number>();
  readonly #arrivals = new Map<string, number>();
  /** Tasks that may still be moved, by node, in ascending slot order. */
  readonly #movable = new Map<NodeRow, TaskRow[]>();
  readonly #groups = new Map<NodeRow, readonly string[]>();

  constructor(nodes: PlannedNodes, service: ServiceRow) {
    const { view, index, clusterMs } = nodes;
    const { id, current } = service;
    this.service = service;
    this.#nodes = nodes;
    this.#demand = demandOf(view, id, current.spec);
    this.#pipeline = new FilterPipeline(this.#demand);
    this.#failing = index.failures.nodesOf({ id, specVersion: current.version }, clusterMs);
    this.#unreached = unreachedNodes(view, current.spec);
    const tasks = view.tasksOfService(id).filter((task) => isLive(task) && isPlaced(task));
    for (const task of tasks.toSorted((left, right) => left.slot - right.slot)) {
      const node = view.node(task.nodeId);
      if (node === undefined) continue;
      this.#count(node, 1);
      const movable = this.#movable.get(node);
      if (movable !== undefined) movable.push(task);
      // A paused node keeps its tasks.
      else if (readyFilter.check(this.#demand, this.#offer(node))) this.#movable.set(node, [task]);
    }
  }

  /** The nodes from which a task may be taken. */
  get sources(): Iterable<NodeRow> {
    return this.#movable.keys();
  }

  /** Returns the move that gains most, or undefined if no move gains anything. */
  bestMove({ from, among = this.#nodes.rows, accepts }: MoveSearch): SpreadMove | undefined {
    const sources = from === undefined ? this.sources : [from];
    const fullest = this.#bestOfLeaves(sources, -1, (node) => this.#movable.has(node));
    const emptiest = this.#bestOfLeaves(among, 1, accepts);
    let best: { gains: readonly number[]; source: NodeRow; to: NodeRow } | undefined;
    for (const source of fullest) {
      for (const to of emptiest) {
        const gains = this.#gains(source, to);
        if (best === undefined || isAbove(gains, best.gains)) best = { gains, source, to };
      }
    }
    const task = best && this.#movable.get(best.source)?.at(-1);
    if (best === undefined || task === undefined) return undefined;
    const gains = from === undefined ? best.gains.slice(0, -1) : best.gains;
    return isAbove(gains, []) ? { task, to: best.to } : undefined;
  }

  /** Adds a result of `bestMove` to the plan. */
  apply({ task, to }: SpreadMove): void {
    const from = this.#nodes.view.node(task.nodeId);
    if (from === undefined) return;
    const offer = this.#offer(to);
    offer.place();
    this.#nodes.move({ ...task, genericResources: offer.picked }, to.id);
    addTo(this.#arrivals, to.id, 1);
    this.#count(from, -1);
    this.#count(to, 1);
    const movable = this.#movable.get(from) ?? [];
    movable.pop();
    if (movable.length === 0) this.#movable.delete(from);
  }

  /** True when the scheduler would place one more task of the service on the node. */
  fits(node: NodeRow): boolean {
    if (healthOf(node) !== 'healthy' || isNearlyFull(node) || this.#unreached.has(node.id))
      return false;
    return !this.#failing.has(node.id) && this.#pipeline.admits(this.#offer(node));
  }

  /** True when the node would pass the scheduler's filters if it ran no tasks. */
  fitsEmpty(node: NodeRow): boolean {
    return this.#pipeline.admits(this.#offer(node, { load: noLoad, occupants: 0 }));
  }

  /** Says why `fits` is false. */
  explain(node: NodeRow): string {
    const pipeline = new FilterPipeline(this.#demand);
    if (!pipeline.admits(this.#offer(node))) return pipeline.explain();
    if (healthOf(node) === 'impaired')
      return `the node that could take a task is impaired: ${describeImpairment(node)}`;
    if (isNearlyFull(node)) return 'the disk of the node that could take a task is nearly full';
    if (this.#unreached.has(node.id))
      return 'other nodes cannot reach the node that could take a task';
    return 'its tasks failed recently on the node that could take one';
  }

  #offer(row: NodeRow, given?: { readonly load: NodeLoad; readonly occupants: number }): Candidate {
    const stored = this.#nodes.index.scoreOf(row.id, this.service.id)?.occupants ?? 0;
    const occupants = given?.occupants ?? stored + (this.#arrivals.get(row.id) ?? 0);
    const score = { row, occupants, serviceTasks: 0, totalTasks: 0, failures: 0, failedAtMs: 0 };
    return new Candidate(score, given?.load ?? this.#nodes.loadOf(row.id), this.#demand);
  }

  /** Keys of the node's preference groups, outermost first, and last the node's id. */
  #groupsOf(node: NodeRow): readonly string[] {
    const preferences = this.#demand.spec.placement?.spreadPreferences ?? [];
    if (preferences.length === 0) return [node.id];
    return this.#groups.getOrInsertComputed(node, () => {
      const values = preferences.map((path) => labelValue(node, path));
      return [...values.map((_, at) => JSON.stringify(values.slice(0, at + 1))), node.id];
    });
  }

  #count(node: NodeRow, sign: 1 | -1): void {
    for (const group of this.#groupsOf(node)) addTo(this.#counts, group, sign);
  }

  #countOf(group: string | undefined): number {
    return this.#counts.get(group ?? '') ?? 0;
  }

  /** Returns the emptiest (`sign` 1) or fullest (-1) accepted node of each innermost preference group. */
  #bestOfLeaves(
    nodes: Iterable<NodeRow>,
    sign: 1 | -1,
    accepts: (node: NodeRow) => boolean,
  ): readonly NodeRow[] {
    const best = new Map<string | undefined, NodeRow>();
    for (const node of nodes) {
      const leaf = this.#groupsOf(node).at(-2);
      const other = best.get(leaf);
      const isBetter = other === undefined || sign * this.#compare(node, other) < 0;
      if (isBetter && accepts(node)) best.set(leaf, node);
    }
    return [...best.values()];
  }

  #compare(left: NodeRow, right: NodeRow): number {
    return (
      this.#countOf(left.id) - this.#countOf(right.id) ||
      this.#nodes.tasksOn(left.id) - this.#nodes.tasksOn(right.id)
    );
  }

  /**
   * How much a move evens out each level, the most important first. Moving a task between groups
   * whose counts differ by one gains nothing.
   */
  #gains(from: NodeRow, to: NodeRow): readonly number[] {
    if (from === to) return [-Infinity, -Infinity];
    const targets = this.#groupsOf(to);
    const levels = this.#groupsOf(from).map((group, at) =>
      group === targets[at] ? 0 : this.#countOf(group) - this.#countOf(targets[at]) - 1,
    );
    return [...levels, this.#nodes.tasksOn(from.id) - this.#nodes.tasksOn(to.id) - 1];
  }
}

/** Compares lexicographically; missing entries of `right` count as 0. */
function isAbove(left: readonly number[], right: readonly number[]): boolean {
  const at = left.findIndex((gain, level) => gain !== (right[level] ?? 0));
  return (left[at] ?? 0) > (right[at] ?? 0);
}
