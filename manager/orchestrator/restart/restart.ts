import { Facet, newTaskMove, Table, TaskState } from '../../../proto/gen/objects.ts';
import type { Op, Read } from '../../../proto/gen/changeset.ts';
import { keepsContainer } from '../../lifecycle/in-place.ts';
import { isRebooting } from '../../specs/nodes/reboot.ts';
import {
  noDecision,
  placeholderId,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
  type Draft,
} from '../../store/decider.ts';
import type { ServiceEvent, StoreEvent } from '../../store/events.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { taskPages } from '../../store/task-pages.ts';
import { isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { restartableSlots } from '../job/run-slots.ts';
import { readJob } from '../job/runs.ts';
import { inChunks } from '../slot/chunks.ts';
import { earlier } from '../slot/decision-time.ts';
import {
  createTask,
  putDesired,
  readNode,
  readNodeRole,
  readPlacement,
  readServiceSpec,
  readSlotNode,
  readStatus,
  readSilence,
} from '../slot/drafts.ts';
import { parseKey, slotKeyOf, slotKeysOf } from '../slot/keys.ts';
import { Freshness } from '../slot/freshness.ts';
import { isWanted, slotIn, type Slot } from '../slot/slot.ts';
import { isInProgress } from '../slot/update-state.ts';
import { nodeLoss } from '../../lifecycle/course.ts';
import { startDelayMs } from './backoff.ts';
import { isPlannedStop, needsReplacement, planRestart, type RestartStep } from './plan-restart.ts';
import { isStopped } from '../../store/replicas.ts';
import { isOfStopped } from '../../stacks/rules/stopped.ts';
import { tieOf } from '../../lifecycle/tie.ts';
import {
  tasksRegroupedOrFreedBy,
  tasksAffectedBy,
  readVolumesOf,
} from '../../lifecycle/affected.ts';

/**
 * Decider that applies the restart policy. It replaces tasks that ended, or whose node was lost or
 * no longer meets their constraints. Each call handles one slot.
 */
export class RestartDecider implements Decider {
  readonly name = 'restart';
  readonly derivedIndex = undefined;

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    return [...this.#ownKeys(event, view), ...slotKeysOf(tasksRegroupedOrFreedBy(view, event))];
  }

  #ownKeys(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table !== Table.tasks) {
      const stopped = event.table === Table.services ? slotsOfStopped(event, view) : [];
      return [...stopped, ...slotKeysOf(tasksAffectedBy(view, event))];
    }
    const task = event.after ?? event.before;
    return task !== undefined && (concernsRestart(event, task) || isOfStopped(view, task))
      ? [slotKeyOf(task)]
      : [];
  }

  /**
   * Yields the slots that may need a restart. Skips tasks that are running normally or waiting for
   * a node, which is nearly all of them.
   */
  *allKeys(view: StoreView): Iterable<readonly string[]> {
    const mayChange = (task: TaskRow): boolean =>
      isOfStopped(view, task) ||
      (isWanted(task) && (task.desiredState === TaskState.ready || needsReplacement(view, task)));
    for (const tasks of taskPages(view)) yield slotKeysOf(tasks.filter(mayChange));
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    const scope = parseKey(key);
    if (scope?.kind !== 'slot') return noDecision;
    const service = view.service(scope.serviceId);
    if (service === undefined) return noDecision;
    const whole = slotIn(view, scope.serviceId, scope.slot);
    budget.spend(whole.tasks.length + 1);
    if (isStopped(service.current.spec))
      return { ...noDecision, sets: clearStoppedSlot(view, service, whole) };
    const freshness = new Freshness(view, service);
    const isUpdating = isInProgress(service.lifecycle);
    const sets: Draft[] = [];
    let wakeAtMs: number | undefined;
    for (const slot of restartableSlots(service, whole)) {
      const plan = planRestart({ view, service, slot, freshness, isUpdating }, now);
      for (const step of plan.steps) {
        const placeholder = placeholderId(sets.length);
        sets.push(draftOf({ view, service, slot, step, placeholder, now }));
      }
      wakeAtMs = earlier(wakeAtMs, plan.wakeAtMs);
    }
    return { sets, wakeAtMs, more: false };
  }
}

/** A start concerns the tasks whose node was lost during the stop. */
function slotsOfStopped(
  { before, after, facets }: ServiceEvent,
  view: StoreView,
): readonly string[] {
  if (after === undefined || !facets.includes(Facet.spec)) return [];
  const isConcerned = [before, after].some((row) => row && isStopped(row.current.spec));
  return isConcerned ? slotKeysOf(view.tasksOfService(after.id)) : [];
}

/**
 * True for events of a waiting replacement or of a task that ended. Intermediate states do not
 * matter. Deletion does not either, because an earlier event already reported that the task ended
 * or its node left.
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
    // The task keeps its delay, which the crash-loop backoff doubles for the next replacement.
    const delayMs = startDelayMs(slot, step.task);
    const op = putDesired(step.task, { state: TaskState.running, delayMs });
    const reads = readSilence(view, others);
    return { reason: 'replacement starts', reads, claims: [], ops: [op] };
  }
  const { task } = step;
  // A task that is marked as moved does not count as a restart attempt. One that its stand-in replaces does.
  const moved = isPlannedStop(view, task, step.loss)
    ? { move: newTaskMove({ sinceMs: input.now.clusterMs, returns: step.loss === 'reboot' }) }
    : task.move?.standIn === true && { move: undefined };
  return {
    reason:
      step.loss === 'volume' && tieOf(view, task).isFenced ? 'standby takes over' : reasonOf(step),
    reads: [
      readServiceSpec(service.id, service),
      ...readJob(service),
      ...readPlace(view, task),
      ...(step.replacement?.startsAtOnce === true ? readSilence(view, others) : []),
      ...(step.replacement === undefined ? [] : readSlotNode(view, slot)),
    ],
    claims: [],
    ops: [putDesired(task, { state: TaskState.shutdown, ...moved }), ...replacementOf(input)],
  };
}

/**
 * Preconditions for moving a task off its node: the node, the task's assignment and the task's
 * status are unchanged. The assignment may still be in flight and fail, and the task may have just
 * completed and need no replacement.
 */
function readPlace(view: StoreView, task: TaskRow): readonly Read[] {
  const loss = nodeLoss(view, task);
  if (loss === undefined) return [];
  const node = view.node(task.nodeId);
  const role = loss === 'unfit' ? [readNodeRole(task.nodeId, node)] : [];
  const volumes = loss === 'volume' ? readVolumesOf(view, [task]) : [];
  return [
    readPlacement(task),
    readStatus(task),
    ...readNode(task.nodeId, node),
    ...role,
    ...volumes,
  ];
}

function replacementOf({ service, slot, step, placeholder, now }: DraftInput): Op[] {
  if (step.kind !== 'restart' || step.replacement === undefined) return [];
  const { startsAtOnce, delayMs, byUpdate, revision } = step.replacement;
  const wait = { state: TaskState.ready, delaySinceMs: now.clusterMs, delayMs };
  const create = createTask({
    id: placeholder,
    service,
    slot,
    revision,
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
  if (step.loss === 'reboot') return 'node reboots';
  if (step.loss === 'volume') return 'volume is moved, restored or backed up';
  if (step.loss === 'down') return 'node is down';
  if (step.loss === 'gone') return 'node is gone';
  if (step.loss === 'unfit') return 'node no longer meets constraints';
  // A task that has not ended is the needless replacement of a job's task that completed.
  const hasFailed = isTerminal(step.task) && step.task.reportedState !== TaskState.complete;
  return hasFailed ? 'task failed' : 'task completed';
}

/**
 * Removes the tasks of a stopped service's slot, except those whose container can start again where it is. No decider creates a task
 * for a stopped service; a start fills the slots that are then free.
 */
function clearStoppedSlot(view: StoreView, service: ServiceRow, { tasks }: Slot): readonly Draft[] {
  const steps = tasks
    .filter((task) => task.desiredState < TaskState.remove && !staysStopped(view, task))
    .map((task) => ({ ops: [putDesired(task, { state: TaskState.remove })], reads: [] }));
  return inChunks(steps, { reason: 'scale down', reads: [readServiceSpec(service.id, service)] });
}

function staysStopped(view: StoreView, task: TaskRow): boolean {
  if (task.reportedState < TaskState.starting || !keepsContainer(view, task)) return false;
  const loss = nodeLoss(view, task);
  return loss === undefined || loss === 'down' || isRebooting(view.node(task.nodeId));
}
