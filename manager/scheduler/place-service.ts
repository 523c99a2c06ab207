import { newUnplacedTasks, type UnplacedTasks } from '../../proto/gen/objects.ts';
import type { Hold } from '../specs/services/dependencies.ts';
import type { UnplacedCode } from '../specs/tasks/task-code.ts';
import type { Budget } from '../store/decider.ts';
import type { SpecRevisionRow, TaskRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { loadWithKeptRoom, type ServiceScope } from './kept-room.ts';
import { withTasks, type NodeLoad } from './node-index.ts';
import { confirm, placeGroup, type Nodes, type Placed } from './place-group.ts';
import { placeTied } from './place-tied.ts';
import type { Failing } from './recent-failures.ts';
import { isBetter, isLessLoaded, reluctanceOf, type NodeScore } from './node-score.ts';
import type { UnplacedGroup } from './unplaced-tasks.ts';
import { unreachedNodes } from '../specs/nodes/paths.ts';
import { bindsOthers, mayBeTied } from '../lifecycle/destination.ts';
import { nodesAwaitingWork } from '../operations/turns.ts';

interface Explained {
  readonly task: TaskRow;
  readonly explanation: string;
  readonly explanationCode: UnplacedCode;
}

/** The result of scheduling a service's waiting tasks. */
export interface ServicePlacement {
  readonly placed: readonly Placed[];
  /** Tasks that their preassigned node cannot run and whose stored explanation needs updating. */
  readonly explained: readonly Explained[];
  /**
   * Why the remaining tasks fit on no node, per spec version. Undefined if the budget ran out
   * first.
   */
  readonly unplaced: readonly UnplacedTasks[] | undefined;
}

/**
 * Schedules the waiting tasks of one service: preassigned tasks first, then the others by newest
 * spec and lowest slot. The tasks of a spec that `holdOf` holds stay unassigned.
 */
export function placeService(
  scope: ServiceScope,
  waiting: readonly UnplacedGroup[],
  holdOf: (revision: SpecRevisionRow) => Hold | undefined,
  budget: Budget,
): ServicePlacement {
  const nodes = new PlacedOn(scope);
  const { placed } = nodes;
  const explained: Explained[] = [];
  const unplaced: UnplacedTasks[] = [];
  for (const group of waiting) {
    const [first] = group.tasks.rows();
    const hold = first && holdOf(first.revision);
    if (hold !== undefined) {
      if (!holdGroup(group, hold.reason, { explained, unplaced, budget }))
        return { placed, explained, unplaced: undefined };
      continue;
    }
    if (first !== undefined && mayBeTied(scope.view, first, group.tasks.rows())) {
      if (!placeEach(nodes, group, { explained, unplaced, budget }))
        return { placed, explained, unplaced: undefined };
      continue;
    }
    if (group.nodeId !== '') {
      if (!confirmGroup(nodes, group, { explained, budget }))
        return { placed, explained, unplaced: undefined };
      continue;
    }
    const { placed: taken, explanation } = placeGroup(nodes, group.tasks, budget);
    nodes.add(taken);
    if (taken.length === group.tasks.size) continue;
    if (explanation === '') return { placed, explained, unplaced: undefined };
    unplaced.push(
      newUnplacedTasks({ specVersion: group.specVersion, explanation, explanationCode: 'no-node' }),
    );
  }
  return { placed, explained, unplaced };
}

interface Results {
  readonly explained: Explained[];
  readonly unplaced: UnplacedTasks[];
  readonly budget: Budget;
}

/** Gives `explanation` as the reason for all tasks of a group. Returns false if the budget ran out. */
function holdGroup(
  { tasks, nodeId, specVersion }: UnplacedGroup,
  explanation: string,
  { explained, unplaced, budget }: Results,
): boolean {
  if (nodeId === '')
    unplaced.push(newUnplacedTasks({ specVersion, explanation, explanationCode: 'held' }));
  for (const task of nodeId === '' ? [] : tasks.rows()) {
    if (task.explanation === explanation) continue;
    explained.push({ task, explanation, explanationCode: 'held' });
    if (!budget.spend(1)) return false;
  }
  return true;
}

/**
 * Schedules tasks with local volumes one by one. Returns false if the decision must end early: the
 * budget ran out, or a placement at a home may change what the next task is allowed to do.
 */
function placeEach(
  nodes: PlacedOn,
  { tasks, nodeId, specVersion }: UnplacedGroup,
  results: Results,
): boolean {
  let first: UnplacedTasks | undefined;
  for (const task of tasks.rows()) {
    const { placed, ...why } = placeTied(nodes, task);
    nodes.add(placed);
    if (placed.length > 0) {
      if (!results.budget.spend(1) || bindsOthers(nodes.view, task)) return false;
    } else if (nodeId === '') first ??= newUnplacedTasks({ specVersion, ...why });
    else if (why.explanation !== task.explanation) results.explained.push({ task, ...why });
  }
  if (first !== undefined) results.unplaced.push(first);
  return true;
}

/** Confirms a group of preassigned tasks. Returns false if the budget ran out. */
function confirmGroup(
  nodes: PlacedOn,
  { tasks }: UnplacedGroup,
  { explained, budget }: { readonly explained: Explained[]; readonly budget: Budget },
): boolean {
  for (const task of tasks.rows()) {
    const { placed, explanation } = confirm(nodes, task);
    nodes.add(placed);
    // An unchanged explanation costs no budget, so it cannot starve the tasks behind it.
    if (placed.length === 0 && explanation === task.explanation) continue;
    if (placed.length === 0) explained.push({ task, explanation, explanationCode: 'no-node' });
    if (!budget.spend(1)) return false;
  }
  return true;
}

/** Overlay on the node index that adds the tasks placed so far in the current decision. */
class PlacedOn implements Nodes {
  readonly placed: Placed[] = [];
  readonly view: StoreView;
  readonly drainedIds: readonly string[];
  readonly #scope: ServiceScope;
  readonly #tasks = new Map<string, TaskRow[]>();
  #unreached: ReadonlySet<string> | undefined;

  constructor(scope: ServiceScope) {
    this.#scope = scope;
    this.view = scope.view;
    this.drainedIds = nodesAwaitingWork(scope.view, scope.service);
  }

  inOrder(specVersion: number): Iterable<NodeScore> {
    const { service, index, clusterMs } = this.#scope;
    const failing = index.failures.nodesOf({ id: service.id, specVersion }, clusterMs);
    this.#unreached ??= unreachedNodes(this.view, service.current.spec);
    return avoidedLast(this.#lastNodeFirst(), failing, this.#unreached);
  }

  /** Ranks the node that ran a sleeping service as the emptiest, until it has a task of the service again. */
  *#lastNodeFirst(): Generator<NodeScore, undefined> {
    const { service } = this.#scope;
    const nodeId = service.current.spec.scaling?.min === 0 ? service.scale?.lastNodeId : undefined;
    const last = nodeId ? this.scoreOf(nodeId) : undefined;
    if (last?.serviceTasks !== 0) return yield* this.#byLoad();
    yield { ...last, totalTasks: -1 };
    for (const score of this.#byLoad()) if (score.row.id !== nodeId) yield score;
    return undefined;
  }

  /** Yields nodes in the index's order, re-sorting those that received tasks in this decision. */
  *#byLoad(): Generator<NodeScore, undefined> {
    const moved = [...this.#tasks.keys()]
      .map((id) => this.scoreOf(id))
      .filter((score) => score !== undefined)
      .toSorted((left, right) => (isLessLoaded(left, right) ? -1 : 1));
    let next = 0;
    for (const score of this.#scope.index.inOrderFor(this.#scope.service.id)) {
      if (this.#tasks.has(score.row.id)) continue;
      for (let one = moved[next]; one !== undefined && isLessLoaded(one, score);) {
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
    const score = this.#scope.index.scoreOf(nodeId, this.#scope.service.id);
    const more = this.#tasks.get(nodeId)?.length ?? 0;
    if (score === undefined || more === 0) return score;
    return {
      ...score,
      occupants: score.occupants + more,
      serviceTasks: score.serviceTasks + more,
      totalTasks: score.totalTasks + more,
    };
  }

  loadOf(nodeId: string): NodeLoad {
    const load = loadWithKeptRoom(this.#scope, nodeId);
    const tasks = this.#tasks.get(nodeId);
    return tasks === undefined ? load : withTasks(load, tasks);
  }

  add(placed: readonly Placed[]): void {
    for (const one of placed) {
      this.placed.push(one);
      const { genericResources } = one;
      const task = genericResources.length === 0 ? one.task : { ...one.task, genericResources };
      this.#tasks.getOrInsert(one.node.id, []).push(task);
    }
  }
}

/**
 * Moves impaired, nearly full and unreached nodes, and those on which the service's tasks keep failing, to the end, so they
 * are used only if no other node fits.
 */
function* avoidedLast(
  nodes: Iterable<NodeScore>,
  failing: ReadonlyMap<string, Failing>,
  unreached: ReadonlySet<string>,
): Generator<NodeScore, undefined> {
  const last: NodeScore[] = [];
  for (const score of nodes) {
    const failed = failing.get(score.row.id);
    const isUnreached = unreached.has(score.row.id);
    if (failed === undefined && !isUnreached && reluctanceOf(score) === 0) yield score;
    else last.push({ ...score, ...failed, isUnreached });
  }
  yield* last.toSorted((left, right) => (isBetter(left, right) ? -1 : 1));
  return undefined;
}
