import { Facet, Table, TaskState } from '../../../proto/gen/objects.ts';
import { firstSlotOf } from '../../volumes/rules/mounts.ts';
import { firstKeptSlot } from '../../volumes/rules/slots.ts';
import {
  noDecision,
  placeholderId,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
} from '../../store/decider.ts';
import type { ServiceEvent, StoreEvent } from '../../store/events.ts';
import { keyPages } from '../../store/key-pages.ts';
import { isStopped, replicasOf } from '../../store/replicas.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { inChunks, scanCost, spendUpTo, type Step } from '../slot/chunks.ts';
import {
  createTask,
  putDesired,
  readDesired,
  readScale,
  readServiceSpec,
  type NewTask,
} from '../slot/drafts.ts';
import { revisionOfNewSlots } from '../slot/kept-revision.ts';
import { parseKey, serviceKey } from '../slot/keys.ts';
import { noNode, slotIn } from '../slot/slot.ts';
import { OccupiedSlots } from './occupied-slots.ts';

/**
 * Decider that scales a replicated service to its replica count and removes the tasks of deleted
 * services.
 *
 * It creates tasks and writes their desired state. The restart decider handles failed tasks.
 */
export class ReplicatedDecider implements Decider {
  readonly name = 'replicated';
  readonly derivedIndex: OccupiedSlots = new OccupiedSlots();

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table === Table.services) return isSpecChange(event) ? [serviceKey(event.key)] : [];
    if (event.table !== Table.tasks || !concernsSlots(event)) return [];
    const task = view.task(event.key as TaskRow['id']) ?? event.before;
    return task === undefined ? [] : [serviceKey(task.serviceId)];
  }

  /** Yields the services that have replicas or tasks, and deleted services whose tasks remain. */
  *allKeys(view: StoreView): Iterable<readonly string[]> {
    yield* keyPages(view.eachService(), (service) =>
      wantedReplicas(service) === 0 && view.tasksOfService(service.id).length === 0
        ? undefined
        : serviceKey(service.id),
    );
    yield* keyPages(view.servicesWithTasks(), (id) =>
      view.service(id) === undefined ? serviceKey(id) : undefined,
    );
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    const scope = parseKey(key);
    if (scope?.kind !== 'service') return noDecision;
    const { serviceId } = scope;
    const service = view.service(serviceId);
    if (service === undefined) return removeAll(view.tasksOfService(serviceId), budget);
    const replicas = replicasOf(service);
    if (replicas === undefined || isStopped(service.current.spec)) return noDecision;
    budget.spend(1);
    const occupied = this.derivedIndex.of(view, serviceId);
    const missing = replicas - occupied.size;
    if (missing === 0) return noDecision;
    const count = spendUpTo(budget, Math.abs(missing));
    const first = firstSlotOf(service.current.spec) ?? firstKeptSlot(view, service.current.spec);
    const numbers =
      missing > 0 ? occupied.lowestFree(count, first) : occupied.surplus(count, first);
    const slots = numbers.map((number) => slotIn(view, serviceId, { number, nodeId: noNode }));
    const revision = missing > 0 ? revisionOfNewSlots(view, service) : undefined;
    const steps =
      missing > 0
        ? slots.map((slot, index) => createIn({ service, revision, slot }, index, now))
        : slots.flatMap((slot) => slot.tasks.filter(isKept).map(remove));
    const reason = missing > 0 ? 'scale up' : 'scale down';
    const scale = service.current.spec.scaling === undefined ? [] : [readScale(service)];
    return {
      sets: inChunks(steps, { reason, reads: [readServiceSpec(serviceId, service), ...scale] }),
      wakeAtMs: undefined,
      more: count < Math.abs(missing),
    };
  }
}

/**
 * True when a service event may require scaling. Creating a service with zero replicas or in
 * another mode does not.
 */
function isSpecChange({ kind, facets, after }: ServiceEvent): boolean {
  if (kind === 'update') return facets.includes(Facet.spec) || facets.includes(Facet.scale);
  return after === undefined || wantedReplicas(after) > 0;
}

/** Returns the service's replica count, or 0 if it is not a replicated service. */
function wantedReplicas(service: ServiceRow): number {
  return replicasOf(service) ?? 0;
}

function concernsSlots(event: StoreEvent): boolean {
  return event.kind !== 'update' || event.facets.includes(Facet.desired);
}

/**
 * Creates a task in a free slot. The step depends on the desired state of the slot's old tasks,
 * because their removal may still be in flight.
 */
function createIn(
  task: Pick<NewTask, 'service' | 'revision' | 'slot'>,
  index: number,
  now: DecideTime,
): Step {
  const op = createTask({
    ...task,
    id: placeholderId(index),
    clusterMs: now.clusterMs,
    desired: { state: TaskState.running },
  });
  return { ops: [op], reads: task.slot.tasks.map(readDesired) };
}

/**
 * Marks all tasks of a deleted service for removal. A new service with the same name has a
 * different id and is unaffected.
 */
function removeAll(tasks: readonly TaskRow[], budget: Budget): Decision {
  budget.spend(scanCost(tasks.length));
  const kept = tasks.filter(isKept);
  const going = kept.slice(0, spendUpTo(budget, kept.length));
  return {
    sets: inChunks(going.map(remove), { reason: 'service removed', reads: [] }),
    wakeAtMs: undefined,
    more: going.length < kept.length,
  };
}

function isKept(task: TaskRow): boolean {
  return task.desiredState < TaskState.remove;
}

function remove(task: TaskRow): Step {
  return { ops: [putDesired(task, { state: TaskState.remove })], reads: [] };
}
