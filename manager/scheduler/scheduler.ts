import { asId } from '../../common/pure/ids.ts';
import { limits } from '../../common/pure/limits.ts';
import {
  Facet,
  newServicePlacement,
  newTaskPlacement,
  Table,
  TaskState,
  type TaskPlacement,
  type UnplacedTasks,
} from '../../proto/gen/objects.ts';
import type { Op, Read } from '../../proto/gen/changeset.ts';
import { needsPaths, untestedNodes } from '../specs/nodes/paths.ts';
import {
  noDecision,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
  type Draft,
} from '../store/decider.ts';
import { dependentsAffectedBy, type Hold } from '../specs/services/dependencies.ts';
import { taskOf, type ServiceEvent, type StoreEvent } from '../store/events.ts';
import { keyPages } from '../store/key-pages.ts';
import { homeOf, putOp, readOf, withUnknown } from '../store/ops.ts';
import type { NodeRow, ServiceRow, SpecRevisionRow, TaskRow } from '../store/rows.ts';
import { isOver, isPlaced, isTerminal, isUnplaced } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { NodeIndex } from './node-index.ts';
import type { Placed } from './place-group.ts';
import { placeService, type ServicePlacement } from './place-service.ts';
import { hasRunThere, isSticky, rememberedNodeId } from '../lifecycle/sticky-node.ts';
import type { UnplacedGroup } from './unplaced-tasks.ts';
import { mayBeHeir } from './vacancies.ts';
import { mayRegroup, readVolumesOf } from '../lifecycle/affected.ts';
import { claimHomes } from '../lifecycle/destination.ts';
import { startHold } from '../operations/turns.ts';

/** How long after a join a node's first test of its paths is awaited. Milliseconds. */
const firstTestMs = 8000;

/**
 * Decider that assigns allocated tasks to nodes, one service per call, or records why no node fits.
 * A preassigned task is only confirmed on its node. Tasks that wait for a dependency stay unassigned.
 *
 * It writes placement facets, and creates the home of a new volume together with the placement of
 * its first task. Each change set requires the spec and status of its target nodes
 * to be unchanged, so no task lands on a node that was drained or lost in the meantime.
 */
export class Scheduler implements Decider {
  readonly name = 'scheduler';
  readonly derivedIndex: NodeIndex = new NodeIndex();

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    const dependents = dependentsAffectedBy(event, view).map(({ id }) => `service/${id}`);
    return [...dependents, ...keysOfSticky(event, view), ...this.#keysOfCapacity(event, view)];
  }

  /** Services whose tasks began to wait, or may fit after the event. */
  #keysOfCapacity(event: StoreEvent, view: StoreView): readonly string[] {
    if (mayRegroup(event)) return [...this.allKeys(view)].flat();
    if (event.table === Table.services) return isNewSpec(event) ? [`service/${event.key}`] : [];
    const task = taskOf(event);
    if (task === undefined) return [];
    if (endsVacancy(event, task, view)) return [...this.allKeys(view)].flat();
    if (!isPlaced(task)) return isUnplaced(task) ? [`service/${task.serviceId}`] : [];
    return freesSomething(event, task) ? [...this.allKeys(view)].flat() : [];
  }

  /** Services with tasks that wait for a node. */
  allKeys(view: StoreView): Iterable<readonly string[]> {
    const { derivedIndex } = this;
    const ids = derivedIndex.covers(view)
      ? derivedIndex.waitingServices
      : view.services().map(idOf);
    return keyPages(ids, (id) => `service/${id}`);
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    const [kind, id = ''] = key.split('/');
    const service = kind === 'service' ? view.service(asId<'service'>(id)) : undefined;
    if (service === undefined) return noDecision;
    const index = this.#indexOf(view);
    const waiting = index.waitingOf(id);
    if (waiting.length === 0) {
      const sets = isSticky(service)
        ? explanationOf(view, service, service.placement?.unplaced ?? [])
        : [];
      return sets.length === 0 ? noDecision : { ...noDecision, sets };
    }
    budget.spend(index.nodeCount >> 4);
    const { clusterMs } = now;
    const waitMs = joinWaitMs(view, service, waiting, clusterMs);
    if (waitMs > 0) return { ...noDecision, wakeAtMs: now.nowMs + waitMs };
    const holds = new Map<SpecRevisionRow, Hold | undefined>();
    const holdOf = (revision: SpecRevisionRow): Hold | undefined => {
      if (!holds.has(revision)) holds.set(revision, startHold(view, service, revision, clusterMs));
      return holds.get(revision);
    };
    const placement = placeService({ service, view, index, clusterMs }, waiting, holdOf, budget);
    const sets = [
      ...draftsOf(view, placement, now),
      ...explanationOf(view, service, placement.unplaced),
    ];
    const restMs = holds.values().find((hold) => hold?.restMs !== undefined)?.restMs;
    const wakeAtMs = restMs === undefined ? undefined : now.nowMs + restMs;
    return { sets, wakeAtMs, more: placement.unplaced === undefined };
  }

  #indexOf(view: StoreView): NodeIndex {
    return this.derivedIndex.covers(view) ? this.derivedIndex : NodeIndex.of(view);
  }
}

/** A sticky service whose task runs on a node that is not stored yet. */
function keysOfSticky(event: StoreEvent, view: StoreView): readonly string[] {
  const task = taskOf(event);
  const service = task && hasRunThere(task) ? view.service(task.serviceId) : undefined;
  const isNews = isSticky(service) && service.placement?.stickyNodeId !== task?.nodeId;
  return isNews ? [`service/${service.id}`] : [];
}

/** A new spec or update state may hold or release the tasks that already wait, as a volume policy does. */
function isNewSpec({ before, after }: ServiceEvent): boolean {
  return (
    before !== undefined &&
    (before.current !== after?.current ||
      before.lifecycle?.updateState !== after.lifecycle?.updateState)
  );
}

function idOf({ id }: { readonly id: string }): string {
  return id;
}

/**
 * True when an assigned task ended, was shut down or was deleted, which may free capacity for
 * another.
 */
function freesSomething(event: StoreEvent, task: TaskRow): boolean {
  if (event.kind === 'delete') return true;
  return event.kind === 'update' && (isTerminal(task) || task.desiredState > TaskState.running);
}

/** True when a replacement was assigned or given up, so that no room is kept for it any more. */
function endsVacancy({ kind, facets }: StoreEvent, task: TaskRow, view: StoreView): boolean {
  const isDecided = isPlaced(task) ? facets.includes(Facet.placement) : isOver(task);
  return kind === 'update' && isDecided && mayBeHeir(task, view);
}

function draftsOf(view: StoreView, placement: ServicePlacement, now: DecideTime): Draft[] {
  const drafts: Draft[] = [];
  for (const placed of chunksOf(placement.placed)) {
    const tied = placed.filter(({ homes }) => homes);
    drafts.push({
      reason: 'tasks placed',
      reads: [
        ...readsOf(placed),
        ...readVolumesOf(
          view,
          tied.map(({ task }) => task),
        ),
      ],
      claims: [],
      ops: placed.flatMap((one) => [
        putPlacement(one.task, {
          nodeId: one.node.id,
          placedAtMs: Math.max(1, now.clusterMs),
          genericResources: one.genericResources,
        }),
        ...claimHomes(view, one, now.clusterMs),
      ]),
    });
  }
  for (const explained of chunksOf(placement.explained)) {
    const ops = explained.map(({ task, ...why }) =>
      putPlacement(task, { nodeId: task.nodeId, ...why }),
    );
    drafts.push({ reason: reasonOf(explained[0]), reads: [], claims: [], ops });
  }
  return drafts;
}

/**
 * Stores on the service why its tasks cannot be scheduled, once per spec version, and its sticky node.
 * Writes nothing if both are unchanged.
 */
function explanationOf(
  view: StoreView,
  service: ServiceRow,
  unplaced: ServicePlacement['unplaced'],
): readonly Draft[] {
  const { id, placement } = service;
  const stickyNodeId = rememberedNodeId(view, service);
  const known = placement?.unplaced ?? [];
  const isKnown = ({ specVersion, explanation }: UnplacedTasks, at: number): boolean =>
    known[at]?.specVersion === specVersion && known[at].explanation === explanation;
  if (unplaced === undefined) return [];
  const isSame = unplaced.length === known.length && unplaced.every(isKnown);
  if (isSame && stickyNodeId === (placement?.stickyNodeId ?? '')) return [];
  const value = withUnknown(newServicePlacement({ unplaced, stickyNodeId }), placement?.unknown);
  const op = putOp({ ...homeOf.servicePlacement, key: id }, { kind: 'servicePlacement', value });
  return [{ reason: reasonOf(unplaced[0]), reads: [], claims: [], ops: [op] }];
}

type Explanation = Pick<UnplacedTasks, 'explanation' | 'explanationCode'>;

/** The timeline's reason for an explanation: its first clause, without the verdicts of the filters. */
function reasonOf(why: Explanation | undefined): string {
  const end = why?.explanationCode === 'no-node' ? /: | \(|; / : ': ';
  return why?.explanation.split(end)[0] ?? 'tasks placed';
}

function* chunksOf<Item>(items: readonly Item[]): Generator<readonly Item[]> {
  for (let start = 0; start < items.length; start += limits.deciderChunkOps) {
    yield items.slice(start, start + limits.deciderChunkOps);
  }
}

/**
 * Preconditions for placements: each target node's spec and status are unchanged. The node's role
 * is checked only if a task has constraints.
 */
function readsOf(placed: readonly Placed[]): Read[] {
  const nodes = new Map<string, NodeRow>(placed.map(({ node }) => [node.id, node]));
  const isRoleRead = placed.some(isConstrained);
  return [...nodes.values()].flatMap((node) => {
    const home = { table: Table.nodes, key: node.id };
    return [
      readOf({ ...home, facet: Facet.spec }, node.specVersion),
      readOf({ ...home, facet: Facet.status }, node.statusVersion),
      ...(isRoleRead ? [readOf({ ...home, facet: Facet.lifecycle }, node.lifecycleVersion)] : []),
    ];
  });
}

function isConstrained({ task }: Placed): boolean {
  return (task.revision.spec.task?.placement?.constraints ?? []).length > 0;
}

function putPlacement(task: TaskRow, fields: Partial<TaskPlacement>): Op {
  return putOp(
    { table: Table.tasks, key: task.id, facet: Facet.placement },
    {
      kind: 'taskPlacement',
      value: withUnknown(newTaskPlacement(fields), task.unknown?.placement),
    },
  );
}

/**
 * How much longer a service's new tasks wait for the first test of a node that has just joined.
 * Placed sooner, they would either miss a healthy node or land on an unreachable one. A replacement
 * never waits.
 */
function joinWaitMs(
  view: StoreView,
  service: ServiceRow,
  waiting: readonly UnplacedGroup[],
  clusterMs: number,
): number {
  const isNew = ({ nodeId, tasks }: UnplacedGroup): boolean => {
    const [first] = tasks.rows();
    return nodeId === '' && view.tasksOfSlot(service.id, first?.slot ?? 0).length === 1;
  };
  if (!needsPaths(view, service.current.spec) || !waiting.every(isNew)) return 0;
  if (untestedNodes(view).every(({ status }) => status.description?.paths)) return 0;
  // The first node has no path to test until the second joins, and may report after it.
  return Math.max(
    0,
    ...view.nodes().map(({ createdAtMs }) => createdAtMs + firstTestMs - clusterMs),
  );
}
