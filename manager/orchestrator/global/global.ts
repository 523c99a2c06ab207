import { asId, type NodeId } from '../../../common/pure/ids.ts';
import { Facet, Table, TaskState } from '../../../proto/gen/objects.ts';
import { tasksFreedBy } from '../../lifecycle/affected.ts';
import {
  noDecision,
  placeholderId,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
} from '../../store/decider.ts';
import { nodeMatcher } from '../../specs/nodes/constraint.ts';
import { taskOf, type StoreEvent } from '../../store/events.ts';
import { keyPages } from '../../store/key-pages.ts';
import { isStopped } from '../../store/replicas.ts';
import type { ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { inChunks, scanCost, type Step } from '../slot/chunks.ts';
import { createTask, putDesired, readDesired, readNode, readServiceSpec } from '../slot/drafts.ts';
import { revisionOnNode } from '../slot/kept-revision.ts';
import { parseKey, serviceKey, slotKeyOf } from '../slot/keys.ts';
import { type Slot, slotIn, slotsOfNodes } from '../slot/slot.ts';
import { Freshness } from '../slot/freshness.ts';
import { GlobalServices, isGlobal } from '../slot/global-services.ts';
import { isSpent, planNode, type NodeStep } from './plan-node.ts';

/**
 * Decider that keeps one task of each global service on every eligible node.
 *
 * Each task is created for a specific node, and the scheduler only confirms that it fits. The
 * restart decider handles failures and the update decider handles spec changes.
 */
export class GlobalDecider implements Decider {
  readonly name = 'global';
  readonly derivedIndex: GlobalServices = new GlobalServices();

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table === Table.nodes) return [`node/${event.key}`];
    const freed = new Set(tasksFreedBy(view, event).map(({ nodeId }) => `node/${nodeId}`));
    return [...freed, ...this.#keysOfService(event, view)];
  }

  #keysOfService(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table === Table.services) {
      const service = event.after;
      const isChanged = event.kind === 'create' || event.facets.includes(Facet.spec);
      return isChanged && isGlobal(service) ? [serviceKey(event.key)] : [];
    }
    const task = taskOf(event);
    if (task?.slot !== 0 || !isEnd(event)) return [];
    return isGlobal(view.service(task.serviceId)) ? [slotKeyOf(task)] : [];
  }

  allKeys(view: StoreView): Iterable<readonly string[]> {
    return keyPages(view.eachService(), (service) =>
      isGlobal(service) ? serviceKey(service.id) : undefined,
    );
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    const [kind, id = ''] = key.split('/');
    if (kind === 'node') return this.#decideNode(view, asId<'node'>(id), now, budget);
    const scope = parseKey(key);
    const service = scope === undefined ? undefined : view.service(scope.serviceId);
    if (scope === undefined || !isGlobal(service)) return noDecision;
    const slots =
      scope.kind === 'service'
        ? slotsOfNodes(view, view.tasksOfService(service.id))
        : [slotIn(view, service.id, scope.slot)];
    return decideSlots({ view, service, slots, firstId: 0 }, now, budget);
  }

  #decideNode(view: StoreView, nodeId: NodeId, now: DecideTime, budget: Budget): Decision {
    const decisions = this.derivedIndex.in(view).map((service, index) => {
      const slots = [slotIn(view, service.id, { number: 0, nodeId })];
      return decideSlots({ view, service, slots, firstId: index }, now, budget);
    });
    const sets = decisions.flatMap((decision) => decision.sets);
    return { sets, wakeAtMs: undefined, more: false };
  }
}

/** True when the event deletes a task or changes its desired state. */
function isEnd(event: StoreEvent): boolean {
  return event.kind === 'delete' || event.facets.includes(Facet.desired);
}

interface Scope {
  readonly view: StoreView;
  readonly service: ServiceRow;
  readonly slots: readonly Slot[];
  /**
   * Placeholder number of the first slot's new task. Later slots count up from it, so ids are
   * unique within a decision.
   */
  readonly firstId: number;
}

function decideSlots(scope: Scope, now: DecideTime, budget: Budget): Decision {
  const { view, service, slots, firstId } = scope;
  budget.spend(scanCost(slots.length) + 1);
  const { spec } = service.current;
  if (isStopped(spec)) return noDecision;
  const matches = nodeMatcher(spec.task?.placement?.constraints ?? []);
  const freshness = new Freshness(view, service);
  const steps: Step[] = [];
  let more = false;
  for (const [index, slot] of slots.entries()) {
    const node = view.node(slot.nodeId);
    const step = planNode({ view, service, node, slot, matches, freshness });
    if (step.kind === 'none') continue;
    const id = placeholderId(firstId + index);
    steps.push(stepOf({ view, service, slot, id }, step, now));
    more = !budget.spend(1);
    if (more) break;
  }
  const draft = { reason: 'global service', reads: [readServiceSpec(service.id, service)] };
  return { sets: inChunks(steps, draft), wakeAtMs: undefined, more };
}

interface SlotScope {
  readonly view: StoreView;
  readonly service: ServiceRow;
  readonly slot: Slot;
  readonly id: string;
}

/**
 * Builds the operations for one node. The change set is refused if the node's spec or status
 * changes first.
 */
function stepOf(
  scope: SlotScope,
  step: Exclude<NodeStep, { kind: 'none' }>,
  now: DecideTime,
): Step {
  const { view, service, slot, id } = scope;
  const reads = readNode(slot.nodeId, view.node(slot.nodeId));
  if (step.kind === 'stop') {
    const ops = step.tasks.map((task) => putDesired(task, { state: step.to }));
    return { ops, reads: [...reads, ...step.tasks.map(readDesired)] };
  }
  const wait = { state: TaskState.ready, delaySinceMs: now.clusterMs, delayMs: 0 };
  const create = createTask({
    id,
    service,
    slot,
    // Only a new spec may start again where the restart policy has given up.
    revision: isSpent(slot) ? undefined : revisionOnNode(view, service, slot),
    clusterMs: now.clusterMs,
    desired: step.isWaiting ? wait : { state: TaskState.running },
  });
  return { ops: [create], reads: [...reads, ...slot.tasks.map(readDesired)] };
}
