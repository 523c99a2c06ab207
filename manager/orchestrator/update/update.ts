import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { withOwnGuards } from '../../specs/routes/kept-guards.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { Facet, Table, TaskState, type ServiceLifecycle } from '../../../proto/gen/objects.ts';
import { tasksOfSlotRow } from '../../volumes/rules/slots.ts';
import {
  noDecision,
  placeholderId,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
  type Draft,
} from '../../store/decider.ts';
import { dependentsAffectedBy } from '../../specs/services/dependencies.ts';
import { taskOf, type ServiceEvent, type StoreEvent } from '../../store/events.ts';
import { keyPages } from '../../store/key-pages.ts';
import { putOp, readOf, withUnknown } from '../../store/ops.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { isUp } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { inChunks, scanCost, spendUpTo, type Step } from '../slot/chunks.ts';
import {
  createTask,
  putDesired,
  readDesired,
  readServiceSpec,
  readSlotNode,
  readStatus,
  readSilence,
} from '../slot/drafts.ts';
import { isExcludedBy } from '../../lifecycle/fitness.ts';
import { parseKey, serviceKey } from '../slot/keys.ts';
import { isWanted, type Slot } from '../slot/slot.ts';
import { Freshness } from '../slot/freshness.ts';
import { isInProgress } from '../slot/update-state.ts';
import type { ImageFetches } from './image-needs.ts';
import type { RoomCheck } from './pending-slots.ts';
import { planUpdate, type UpdatePlan } from './plan-update.ts';
import { ProgressMemo } from './progress-memo.ts';
import type { SlotProgress } from './slot-progress.ts';
import type { UpdateStep } from './slot-steps.ts';
import { UpdateWatch, type TrafficSource } from './update-watch.ts';
import { isStopped } from '../../store/replicas.ts';

/**
 * Decider for rolling updates. It replaces outdated tasks slot by slot, and pauses or rolls back
 * when new tasks fail.
 *
 * It creates tasks and writes their desired state and the service's update status. It writes a
 * service's spec only to roll back.
 */
export class UpdateDecider implements Decider {
  readonly name = 'update';
  readonly derivedIndex: ProgressMemo = new ProgressMemo();
  readonly #hasRoom: RoomCheck;
  readonly #traffic: TrafficSource | undefined;
  readonly #images: ImageFetches | undefined;

  constructor(hasRoom: RoomCheck, traffic?: TrafficSource, images?: ImageFetches) {
    this.#images = images;
    this.#hasRoom = hasRoom;
    this.#traffic = traffic;
  }

  keysOfTraffic({ id, lifecycle }: ServiceRow): readonly string[] {
    return isInProgress(lifecycle) && lifecycle?.traffic !== undefined ? [serviceKey(id)] : [];
  }

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    const held = dependentsAffectedBy(event, view).filter((row) => isInProgress(row.lifecycle));
    return [...held.map(({ id }) => serviceKey(id)), ...this.#keysOfProgress(event, view)];
  }

  /** Services whose update the event may start or advance. */
  #keysOfProgress(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table === Table.services) return concernsUpdate(event) ? [serviceKey(event.key)] : [];
    // A new image may turn out to declare a volume, which changes the update's order.
    if (event.table === Table.slots)
      return tasksOfSlotRow(view, event.after).map(({ serviceId }) => serviceKey(serviceId));
    if (event.table === Table.nodes) {
      // A node that reconnects may still run a global service's task with an outdated spec.
      const globals = this.derivedIndex.globals.in(view).map(({ id }) => serviceKey(id));
      return [...globals, ...misplacedOn(asId<'node'>(event.key), view)];
    }
    const task = taskOf(event);
    if (task === undefined || !isProgress(event, task)) return [];
    const isUpdating = isInProgress(view.service(task.serviceId)?.lifecycle);
    return isUpdating ? [serviceKey(task.serviceId)] : [];
  }

  /** Yields the services that have a previous spec; the others cannot have outdated tasks. */
  allKeys(view: StoreView): Iterable<readonly string[]> {
    return keyPages(view.eachService(), ({ id, previous }) =>
      previous === undefined ? undefined : serviceKey(id),
    );
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    const scope = parseKey(key);
    if (scope?.kind !== 'service') return noDecision;
    const service = view.service(scope.serviceId);
    const kind = service?.current.spec.mode?.mode?.kind;
    if (service === undefined || (kind !== 'replicated' && kind !== 'global')) return noDecision;
    if (isStopped(service.current.spec)) return noDecision;
    const tasks = view.tasksOfService(service.id);
    budget.spend(scanCost(tasks.length));
    const memo = this.derivedIndex;
    if (!isInProgress(service.lifecycle)) {
      memo.forget(service.id);
      if (!hasStale(view, service, tasks)) return noDecision;
    }
    const look = (status: ServiceLifecycle | undefined): readonly SlotProgress[] =>
      memo.look(view, service, status);
    const grant = (count: number): number => spendUpTo(budget, count);
    const judge = this.#traffic && new UpdateWatch(this.#traffic, view, service, now);
    const plan = planUpdate(
      { view, service, look, grant, judge, hasRoom: this.#hasRoom, images: this.#images },
      now,
    );
    return {
      sets: draftsOf({ view, service }, plan, now),
      wakeAtMs: plan.wakeAtMs,
      more: plan.more,
    };
  }
}

function concernsUpdate({ kind, facets, after }: ServiceEvent): boolean {
  if (kind !== 'update') return false;
  if (facets.includes(Facet.placement) && isInProgress(after?.lifecycle)) return true;
  return facets.includes(Facet.spec) || facets.includes(Facet.lifecycle);
}

/**
 * Returns the keys of replicated services whose current constraints exclude the node but that still
 * have an older task on it. Such a task was kept because the node met the new constraints when they
 * were set.
 */
function misplacedOn(nodeId: NodeId, view: StoreView): readonly string[] {
  const node = view.node(nodeId);
  if (node === undefined) return [];
  const keys = view.tasksOfNode(nodeId).flatMap((task) => {
    const service = isWanted(task) && task.slot > 0 ? view.service(task.serviceId) : undefined;
    const isOlder = service !== undefined && service.current !== task.revision;
    return isOlder && isExcludedBy(service.current, node) ? [serviceKey(service.id)] : [];
  });
  return [...new Set(keys)];
}

/**
 * True when a task event can advance an update: the task was created, was deleted, started running,
 * ended, restarts in place, cannot be scheduled, or has a new desired state.
 */
function isProgress(event: StoreEvent, task: TaskRow): boolean {
  if (event.kind !== 'update' || event.facets.includes(Facet.desired)) return true;
  return (
    task.reportedState >= TaskState.running ||
    task.restart !== undefined ||
    task.explanation !== '' ||
    task.readiness?.isLasting === true
  );
}

/** True when any task has an outdated spec. A cheap check that avoids building the slots. */
function hasStale(view: StoreView, service: ServiceRow, tasks: readonly TaskRow[]): boolean {
  const freshness = new Freshness(view, service);
  return tasks.some((task) => freshness.isStale(task));
}

interface Scope {
  readonly view: StoreView;
  readonly service: ServiceRow;
}

/**
 * Turns the plan into change sets. The start of an update is written before its first step;
 * completion, pause or rollback is written atomically with the last step.
 */
function draftsOf(scope: Scope, plan: UpdatePlan, now: DecideTime): readonly Draft[] {
  const { service } = scope;
  const steps = plan.steps.map((step, index) => stepOf(scope, step, { index, now }));
  const draft = { reason: 'rolling update', reads: [readServiceSpec(service.id, service)] };
  const work = inChunks(steps, draft);
  const status = statusDraft(service, plan);
  if (status === undefined) return work;
  if (isInProgress(plan.status) && plan.rollbackTo === undefined) return [status, ...work];
  const [last, ...more] = work;
  // If the steps need several change sets, write the final status only after all of them are
  // applied.
  if (more.length > 0) return work;
  const { reads, ops } = last ?? { reads: [], ops: [] };
  return [{ ...status, reads: [...status.reads, ...reads], ops: [...ops, ...status.ops] }];
}

/**
 * Builds the change set that writes the update status. It requires the service's spec and status to
 * be unchanged, because a user may have updated or rolled back the service.
 */
function statusDraft(service: ServiceRow, { status, rollbackTo }: UpdatePlan): Draft | undefined {
  if (status === undefined) return undefined;
  const lifecycle = { table: Table.services, key: service.id, facet: Facet.lifecycle };
  const value = withUnknown(status, service.lifecycle?.unknown);
  const ops: Op[] = [putOp(lifecycle, { kind: 'serviceLifecycle', value })];
  if (rollbackTo !== undefined) {
    const spec = { table: Table.services, key: service.id, facet: Facet.spec };
    const restored = withOwnGuards(rollbackTo.spec, service.current.spec);
    ops.push(putOp(spec, { kind: 'serviceSpec', value: restored }));
  }
  return {
    reason: isNote(status, service.lifecycle) ? 'update noted its traffic' : status.message,
    reads: [readServiceSpec(service.id, service), readOf(lifecycle, service.lifecycleVersion)],
    claims: [],
    ops,
  };
}

/** True when only the figures in the status have changed. */
function isNote(status: ServiceLifecycle, before: ServiceLifecycle | undefined): boolean {
  return status.message === before?.message && status.traffic !== before.traffic;
}

/**
 * Builds the operations and preconditions for one slot. The desired state of its tasks must be
 * unchanged, because the replica may have been scaled away. The status that decided which task
 * stays must be unchanged too: a serving task that fails now must not leave the slot empty, and a
 * task being shut down must not have just started serving.
 */
function stepOf(
  { view, service }: Scope,
  { slot, stop, create }: UpdateStep,
  { index, now }: { readonly index: number; readonly now: DecideTime },
): Step {
  const ops = stop.map((task) => putDesired(task, { state: TaskState.shutdown }));
  if (create !== undefined) ops.push(creation(service, slot, { create, index, now }));
  const newest = slot.tasks.at(-1);
  const others = create === undefined ? [] : slot.tasks;
  const read = new Set([...stop, ...others, ...(newest === undefined ? [] : [newest])]);
  const staying = slot.tasks.filter((task) => isWanted(task) && !stop.includes(task));
  const serving = staying.filter(isUp);
  const judged = staying.length > 0 && serving.length === 0 ? stop : serving;
  const silence = create === 'running' ? readSilence(view, slot.tasks) : [];
  const node = create === undefined ? [] : readSlotNode(view, slot);
  return {
    ops,
    reads: [...[...read].map(readDesired), ...judged.map(readStatus), ...silence, ...node],
  };
}

function creation(
  service: ServiceRow,
  slot: Slot,
  options: {
    readonly create: 'running' | 'ready';
    readonly index: number;
    readonly now: DecideTime;
  },
): Op {
  const { create, index, now } = options;
  const clusterMs = now.clusterMs;
  const wait = { state: TaskState.ready, delaySinceMs: clusterMs, delayMs: 0 };
  return createTask({
    id: placeholderId(index),
    service,
    slot,
    clusterMs,
    desired: { ...(create === 'running' ? { state: TaskState.running } : wait), byUpdate: true },
  });
}
