import { Table, TaskState } from '../../../proto/gen/objects.ts';
import type { Op, Read } from '../../../proto/gen/changeset.ts';
import {
  noDecision,
  placeholderId,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
  type Draft,
} from '../../store/decider.ts';
import type { NodeEvent, StoreEvent } from '../../store/events.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../store/rows.ts';
import { taskPages } from '../../store/task-pages.ts';
import { isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import {
  createTask,
  putDesired,
  readNode,
  readNodeRole,
  readPlacement,
  readServiceSpec,
  readSlotNode,
  readStatus,
} from '../slot/drafts.ts';
import { parseKey, slotKeyOf, slotKeysOf } from '../slot/keys.ts';
import { Freshness } from '../slot/freshness.ts';
import { isWanted, slotIn, type Slot } from '../slot/slot.ts';
import { isInProgress } from '../slot/update-state.ts';
import { nodeLoss, readSilence } from './node-health.ts';
import { isOver, planRestart, type RestartStep } from './plan-restart.ts';

/** Replaces tasks that ended, or whose node was lost or fails their constraints, by the restart policy of their spec. Looks at one slot a call. */
export class RestartDecider implements Decider {
  readonly name = 'restart';
  readonly derivedIndex = undefined;

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table === Table.nodes) return slotsOnNode(event, view);
    if (event.table !== Table.tasks) return [];
    const task = event.after ?? event.before;
    return task !== undefined && concernsRestart(event, task) ? [slotKeyOf(task)] : [];
  }

  /** What runs where it may, or waits to be placed, is passed over: that is nearly all there is. */
  *allKeys(view: StoreView): Iterable<readonly string[]> {
    const mayChange = (task: TaskRow): boolean =>
      isWanted(task) && (task.desiredState === TaskState.ready || isOver(view, task));
    for (const tasks of taskPages(view)) yield slotKeysOf(tasks.filter(mayChange));
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    const scope = parseKey(key);
    if (scope?.kind !== 'slot') return noDecision;
    const service = view.service(scope.serviceId);
    if (service === undefined || !isRestarted(service)) return noDecision;
    const slot = slotIn(view, scope.serviceId, scope.slot);
    budget.spend(slot.tasks.length + 1);
    const freshness = new Freshness(view, service);
    const isUpdating = isInProgress(service.lifecycle);
    const plan = planRestart({ view, slot, freshness, isUpdating }, now);
    const sets = plan.steps.map((step, index) =>
      draftOf({ view, service, slot, step, placeholder: placeholderId(index), now }),
    );
    return { sets, wakeAtMs: plan.wakeAtMs, more: false };
  }
}

/** Jobs are not restarted but run again. */
function isRestarted(service: ServiceRow): boolean {
  const kind = service.current.spec.mode?.mode?.kind;
  return kind === 'replicated' || kind === 'global';
}

/** Availability or liveness changed, not merely a label or a description. */
function isHealthChange({ before, after }: NodeEvent): boolean {
  return (
    before?.status.state !== after?.status.state ||
    before?.spec.availability !== after?.spec.availability
  );
}

/** A label, a role or a description decides something only where a task may not stay because of it. */
function slotsOnNode(event: NodeEvent, view: StoreView): readonly string[] {
  const tasks = view.tasksOfNode(event.key as NodeRow['id']).filter((task) => !isTerminal(task));
  if (isHealthChange(event)) return slotKeysOf(tasks);
  return slotKeysOf(tasks.filter((task) => isWanted(task) && nodeLoss(view, task) === 'unfit'));
}

/**
 * A replacement that waits, and the end of a task, decide something; its steps on the node do not, nor does its removal:
 * what is removed has ended, or its node is gone, and both were news before.
 */
function concernsRestart(event: StoreEvent, task: TaskRow): boolean {
  if (event.kind === 'delete' || task.desiredState === TaskState.remove) return false;
  return task.desiredState === TaskState.ready || isTerminal(task);
}

interface DraftInput {
  readonly view: StoreView;
  readonly service: ServiceRow;
  readonly slot: Slot;
  readonly step: RestartStep;
  readonly placeholder: string;
  readonly now: DecideTime;
}

function draftOf(input: DraftInput): Draft {
  const { step, view, service, slot } = input;
  const others = slot.tasks.filter((task) => task !== step.task);
  if (step.kind === 'start') {
    const op = putDesired(step.task, { state: TaskState.running });
    const reads = readSilence(view, others);
    return { reason: 'replacement starts', reads, claims: [], ops: [op] };
  }
  const { task } = step;
  return {
    reason: reasonOf(step),
    reads: [
      readServiceSpec(service.id, service),
      ...readPlace(view, task),
      ...(step.replacement?.startsAtOnce === true ? readSilence(view, others) : []),
      ...(step.replacement === undefined ? [] : readSlotNode(view, slot)),
    ],
    claims: [],
    ops: [putDesired(task, { state: TaskState.shutdown }), ...replacementOf(input)],
  };
}

/**
 * Relies on what takes the task away from its node, if anything does. And on the task being where it is: that it was given to this node may still
 * be in flight, and come to nothing. And on how it stands: it may have completed in that moment, and be done for good.
 */
function readPlace(view: StoreView, task: TaskRow): readonly Read[] {
  const loss = nodeLoss(view, task);
  if (loss === undefined) return [];
  const node = view.node(task.nodeId);
  const role = loss === 'unfit' ? [readNodeRole(task.nodeId, node)] : [];
  return [readPlacement(task), readStatus(task), ...readNode(task.nodeId, node), ...role];
}

function replacementOf({ service, slot, step, placeholder, now }: DraftInput): Op[] {
  if (step.kind !== 'restart' || step.replacement === undefined) return [];
  const { startsAtOnce, delayMs, byUpdate } = step.replacement;
  const wait = { state: TaskState.ready, delaySinceMs: now.clusterMs, delayMs };
  const create = createTask({
    id: placeholder,
    service,
    slot,
    clusterMs: now.clusterMs,
    desired: {
      ...(startsAtOnce ? { state: TaskState.running } : wait),
      byUpdate,
    },
  });
  return [create];
}

function reasonOf(step: Extract<RestartStep, { kind: 'restart' }>): string {
  if (step.loss === 'drained') return 'node is drained';
  if (step.loss === 'down') return 'node is down';
  if (step.loss === 'gone') return 'node is gone';
  if (step.loss === 'unfit') return 'node no longer meets constraints';
  return step.task.reportedState === TaskState.complete ? 'task completed' : 'task failed';
}
