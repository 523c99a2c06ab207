import { addTo } from '../../common/pure/counts.ts';
import { asId, type TaskId } from '../../common/pure/ids.ts';
import { Table as TableName, TaskState } from '../../proto/gen/objects.ts';
import { buildIndex, type DerivedIndex } from '../store/decider.ts';
import type { StoreEvent } from '../store/events.ts';
import type { TaskRow } from '../store/rows.ts';
import { Table } from '../store/table.ts';
import { TaskScan } from '../store/task-scan.ts';
import { isPlaced, isTerminal, isUnplaced, isLive } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { hold, type HeldResources } from './generic-resources.ts';
import { hostPortKey, hostPortsOf } from './host-port.ts';
import { Ranking, type Rank } from './ranking.ts';
import { RecentFailures } from './recent-failures.ts';
import { ServiceCounts } from './service-counts.ts';
import type { NodeScore } from './node-score.ts';
import { UnplacedTaskIndex, type UnplacedGroup } from './unplaced-tasks.ts';
import { Vacancies } from './vacancies.ts';

/** The resources that tasks use on one node. */
export interface NodeLoad {
  /** Number of tasks that are desired to run on the node. */
  readonly tasks: number;
  /** CPU reserved by tasks that have not ended, regardless of their desired state. */
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  /** How many tasks hold each host port; keys of `hostPortKey`. */
  readonly hostPorts: ReadonlyMap<string, number>;
  readonly genericResources: ReadonlyMap<string, number>;
}

interface Load extends NodeLoad {
  tasks: number;
  nanoCpus: number;
  memoryBytes: number;
  readonly hostPorts: Map<string, number>;
  readonly genericResources: HeldResources;
}

/** The load of a node without tasks. */
export const noLoad: NodeLoad = {
  tasks: 0,
  nanoCpus: 0,
  memoryBytes: 0,
  hostPorts: new Map(),
  genericResources: new Map(),
};

/**
 * The scheduler's derived index: each node's load, the nodes sorted by load, and the tasks waiting
 * for a node.
 *
 * It is updated per task, so the cost of a decision depends only on how many tasks it places.
 * Spreading counts tasks by desired state. Resources, ports and the per-node replica limit count
 * every task that has not ended, because a stopping task still uses them.
 */
export class NodeIndex implements DerivedIndex {
  readonly failures: RecentFailures = new RecentFailures();
  readonly vacancies: Vacancies = new Vacancies();
  #view: StoreView | undefined;
  readonly #loads = new Map<string, Load>();
  /** Number of desired tasks per service and node. */
  readonly #tasksOn = new ServiceCounts();
  readonly #stopping = new ServiceCounts();
  readonly #replaced = new ReplacedTasks();
  #ranking: Ranking = this.#newRanking();
  readonly #waiting = new UnplacedTaskIndex();
  /** Each task's row as it was last counted, so that it can be subtracted when the task changes. */
  #counted = new Table<TaskRow>();
  readonly #scan = new TaskScan();

  /** Builds a one-off index of `view`. */
  static of(view: StoreView): NodeIndex {
    const index = new NodeIndex();
    buildIndex(index, view);
    return index;
  }

  /** True when the index was built from `view` and tracks its changes. */
  covers(view: StoreView): boolean {
    return this.#view === view;
  }

  *restart(view: StoreView): Generator<undefined, undefined> {
    this.#view = view;
    this.#loads.clear();
    this.#tasksOn.clear();
    this.#stopping.clear();
    this.#replaced.clear();
    this.vacancies.clear();
    this.#waiting.clear();
    this.failures.clear();
    this.#counted = new Table<TaskRow>();
    this.#ranking = this.#newRanking();
    for (const { id } of view.nodes()) this.#ranking.touch(id);
    yield* this.#scan.steps(view, (task) => {
      this.#add(task);
      this.#replaced.note(task, view);
      this.vacancies.note(task, view);
    });
    return undefined;
  }

  follow(event: StoreEvent): void {
    const view = this.#view;
    if (event.table === TableName.nodes) this.#ranking.touch(event.key);
    if (event.kind === 'delete' && event.table !== TableName.tasks) this.failures.forget(event.key);
    if (view === undefined || event.table !== TableName.tasks) return;
    this.#scan.skip(event.key);
    this.#update(asId<'task'>(event.key), view);
    const task = event.after ?? event.before;
    if (task !== undefined) this.vacancies.note(task, view);
  }

  loadOf(nodeId: string): NodeLoad {
    return this.#loads.get(nodeId) ?? noLoad;
  }

  /** Number of nodes. */
  get nodeCount(): number {
    return this.#ranking.size;
  }

  /**
   * Yields all nodes, best first for a task of the service (the order of `isLessLoaded`).
   *
   * Scores are computed lazily, so a caller that takes only the first node pays for no others.
   */
  *inOrderFor(serviceId: string): Generator<NodeScore, undefined> {
    const counts = this.#tasksOn.of(serviceId);
    const replaced = this.#replaced.counts.of(serviceId);
    const later = new Map<number, Rank[]>();
    for (const rank of this.#ranking.inOrder()) {
      const serviceTasks = (counts?.get(rank.id) ?? 0) - (replaced?.get(rank.id) ?? 0);
      if (serviceTasks === 0) yield* this.#score(rank, serviceId);
      else later.getOrInsertComputed(serviceTasks, () => []).push(rank);
    }
    for (const serviceTasks of [...later.keys()].toSorted((left, right) => left - right)) {
      for (const rank of later.getOrInsert(serviceTasks, [])) yield* this.#score(rank, serviceId);
    }
    return undefined;
  }

  /** Returns one node's score for the service, or undefined if the node does not exist. */
  scoreOf(nodeId: string, serviceId: string): NodeScore | undefined {
    return this.#score({ id: nodeId, tasks: this.loadOf(nodeId).tasks }, serviceId)[0];
  }

  /**
   * Returns the service's tasks that are waiting for a node, or for confirmation of their
   * preassigned node.
   */
  waitingOf(serviceId: string): readonly UnplacedGroup[] {
    return this.#waiting.of(serviceId);
  }

  /** Ids of services that have tasks waiting to be scheduled. */
  get waitingServices(): Iterable<string> {
    return this.#waiting.services;
  }

  #newRanking(): Ranking {
    return new Ranking((id) => {
      const isThere = this.#view?.node(asId<'node'>(id)) !== undefined;
      return isThere ? this.loadOf(id).tasks : undefined;
    });
  }

  /** Re-indexes one task from its current row. */
  #update(id: TaskId, view: StoreView): void {
    const counted = this.#counted.get(id);
    const task = view.task(id);
    if (counted !== undefined) this.#remove(counted);
    if (task !== undefined) this.#add(task);
    const changed = task ?? counted;
    if (changed !== undefined) this.#replaced.note(changed, view);
  }

  #add(task: TaskRow): void {
    if (isTerminal(task)) {
      this.failures.add(task);
      return;
    }
    if (isPlaced(task)) this.#count(task, 1);
    else if (isUnplaced(task)) this.#waiting.add(task);
    else return;
    this.#counted.set(task.id, task);
  }

  #remove(task: TaskRow): void {
    this.#counted.delete(task.id);
    if (isPlaced(task)) this.#count(task, -1);
    else this.#waiting.remove(task);
  }

  #count(task: TaskRow, sign: 1 | -1): void {
    const load = this.#loads.getOrInsertComputed(task.nodeId, () => newLoad(noLoad));
    count(load, task, sign);
    if (isMeantToRun(task)) {
      this.#ranking.touch(task.nodeId);
      this.#tasksOn.add(task, sign);
    } else this.#stopping.add(task, sign);
  }

  #score({ id, tasks }: Rank, serviceId: string): readonly NodeScore[] {
    const row = this.#view?.node(asId<'node'>(id));
    if (row === undefined) return [];
    const wanted = this.#tasksOn.on(id, serviceId);
    const serviceTasks = wanted - this.#replaced.counts.on(id, serviceId);
    const occupants = wanted + this.#stopping.on(id, serviceId);
    return [{ row, serviceTasks, occupants, totalTasks: tasks, failures: 0, failedAtMs: 0 }];
  }
}

/** Returns `load` with `tasks` added, regardless of which node the tasks are assigned to. */
export function withTasks(load: NodeLoad, tasks: readonly TaskRow[]): NodeLoad {
  const sum = newLoad(load);
  for (const task of tasks) count(sum, task, 1);
  return sum;
}

function newLoad(from: NodeLoad): Load {
  return {
    ...from,
    hostPorts: new Map(from.hostPorts),
    genericResources: new Map(from.genericResources),
  };
}

function count(load: Load, task: TaskRow, sign: 1 | -1): void {
  const spec = task.revision.spec;
  load.nanoCpus += sign * (spec.task?.reservations?.nanoCpus ?? 0);
  load.memoryBytes += sign * (spec.task?.reservations?.memoryBytes ?? 0);
  hold(load.genericResources, task.genericResources, sign);
  for (const port of hostPortsOf(spec)) addTo(load.hostPorts, hostPortKey(port), sign);
  if (!isMeantToRun(task)) return;
  load.tasks += sign;
}

function isMeantToRun(task: TaskRow): boolean {
  return task.desiredState <= TaskState.running;
}

/**
 * Counts the tasks that run only until their replacement has started, as in a start-first update.
 * The scheduler ignores them when spreading.
 */
class ReplacedTasks {
  readonly counts: ServiceCounts = new ServiceCounts();
  /** Tasks being replaced, by service id and then slot. Other slots have no entry. */
  readonly #services = new Map<string, Map<number, readonly TaskRow[]>>();

  clear(): void {
    this.counts.clear();
    this.#services.clear();
  }

  /**
   * Recounts the slot of a task that was created, changed or deleted. Skips slots that no update
   * or move has touched.
   */
  note({ serviceId, slot, byUpdate, move }: TaskRow, view: StoreView): void {
    const known = this.#services.get(serviceId)?.get(slot);
    if (slot === 0 || (known === undefined && !byUpdate && move === undefined)) return;
    const live = view.tasksOfSlot(serviceId, slot).filter(isLive);
    const replaced = live.filter(
      (old) =>
        old.move !== undefined ||
        live.some((task) => task.byUpdate && task.createdAtMs > old.createdAtMs),
    );
    if (known === undefined && replaced.length === 0) return;
    for (const task of (known ?? []).filter(isPlaced)) this.counts.add(task, -1);
    for (const task of replaced.filter(isPlaced)) this.counts.add(task, 1);
    const slots = this.#services.get(serviceId) ?? new Map<number, readonly TaskRow[]>();
    if (replaced.length === 0) slots.delete(slot);
    else slots.set(slot, replaced);
    if (slots.size === 0) this.#services.delete(serviceId);
    else this.#services.set(serviceId, slots);
  }
}
