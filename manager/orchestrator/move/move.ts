import { asId } from '../../../common/pure/ids.ts';
import { Facet, newTaskMove, Table, TaskState } from '../../../proto/gen/objects.ts';
import {
  noDecision,
  placeholderId,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
  type Draft,
} from '../../store/decider.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { TaskRow } from '../../store/rows.ts';
import { taskPages } from '../../store/task-pages.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { courseOf } from '../../lifecycle/course.ts';
import {
  createTask,
  putDesired,
  readDesired,
  readNode,
  readServiceSpec,
  readStatus,
} from '../slot/drafts.ts';
import { Freshness, type SlotInput } from '../slot/freshness.ts';
import { keptRevision } from '../slot/kept-revision.ts';
import { parseKey, slotKeyOf, slotKeysOf } from '../slot/keys.ts';
import { isWanted, slotIn } from '../slot/slot.ts';
import { isInProgress } from '../slot/update-state.ts';
import { isUnconfirmed, planMove } from './plan-move.ts';
import { tasksRegroupedOrFreedBy } from '../../lifecycle/affected.ts';
import type { Op } from '../../../proto/gen/changeset.ts';
import { healthOf } from '../../lifecycle/node-health.ts';
import type { MoveStep } from './move-step.ts';
import { deadTasksOf, hasSameDeadTasks } from '../../store/node-status.ts';

/**
 * Decider that moves replicas to other nodes without lowering the number that run. It begins the
 * moves off a drained, suspect or impaired node, and finishes or cancels these and those of rebalances.
 * Each call handles one slot.
 */
export class MoveDecider implements Decider {
  readonly name = 'move';
  readonly derivedIndex = undefined;

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    return [...this.#ownKeys(event, view), ...slotKeysOf(tasksRegroupedOrFreedBy(view, event))];
  }

  #ownKeys(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table === Table.nodes) {
      const { before, after } = event;
      if (
        before?.spec.availability === after?.spec.availability &&
        healthOf(before) === healthOf(after) &&
        hasSameDeadTasks(before, after)
      )
        return [];
      // This node may be the first that can take the stand-in of a dead task.
      const dead = view
        .nodes()
        .flatMap(deadTasksOf)
        .flatMap((id) => view.task(asId(id)) ?? []);
      const tasks = [...view.tasksOfNode(asId<'node'>(event.key)), ...dead];
      return slotKeysOf(tasks.filter((task) => mayMove(view, task)));
    }
    if (event.table !== Table.tasks || event.kind !== 'update') return [];
    const task = event.after;
    if (task === undefined || task.slot === 0) return [];
    if (healthOf(view.node(task.nodeId)) === 'impaired') return [slotKeyOf(task)];
    if (task.reportedState < TaskState.running && !event.facets.includes(Facet.desired)) return [];
    const tasks = view.tasksOfSlot(task.serviceId, task.slot);
    return tasks.some((one) => mayMove(view, one)) ? [slotKeyOf(task)] : [];
  }

  *allKeys(view: StoreView): Iterable<readonly string[]> {
    for (const tasks of taskPages(view))
      yield slotKeysOf(tasks.filter((task) => mayMove(view, task)));
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    const scope = parseKey(key);
    if (scope?.kind !== 'slot') return noDecision;
    const service = view.service(scope.serviceId);
    if (service?.current.spec.mode?.mode?.kind !== 'replicated') return noDecision;
    const slot = slotIn(view, service.id, scope.slot);
    budget.spend(slot.tasks.length + 1);
    const input = { view, service, slot, freshness: new Freshness(view, service) };
    const { step, wakeAtMs } = planMove(input, now);
    if (step === undefined) return { sets: [], wakeAtMs, more: false };
    return { sets: [draftOf(input, step, now)], wakeAtMs, more: true };
  }
}

/** True for a replica that is being moved, is on a node that it may leave, or is a move's unassigned replacement. */
function mayMove(view: StoreView, task: TaskRow): boolean {
  if (task.slot === 0 || !isLive(task)) return false;
  if (task.move !== undefined || isUnconfirmed(task)) return true;
  return ['drained', 'suspect', 'impaired', 'dead'].includes(courseOf(view, task).cause);
}

/**
 * Builds the change set of a step. The slot's desired tasks and their nodes must be unchanged, so
 * that no task stops in favour of one that has just failed or lost its node.
 */
function draftOf(input: SlotInput, step: MoveStep, now: DecideTime): Draft {
  const { view, service, slot } = input;
  const { clusterMs } = now;
  const { reason, stop, mark, create } = step;
  const ops = stop.map((task) =>
    putDesired(task, {
      state: TaskState.shutdown,
      move: task.move ?? newTaskMove({ sinceMs: clusterMs }),
    }),
  );
  if (mark !== undefined)
    ops.push(putDesired(mark.task, { state: TaskState.running, move: mark.move }));
  for (const task of step.remove ?? []) ops.push(putDesired(task, { state: TaskState.remove }));
  if (create === true) ops.push(createReplacement(input, step, clusterMs));
  const wanted = slot.tasks.filter(isWanted);
  const nodeIds = new Set(wanted.map(({ nodeId }) => nodeId).filter((id) => id !== ''));
  const reads = [
    readServiceSpec(service.id, service),
    ...wanted.flatMap((task) => [readDesired(task), readStatus(task)]),
    ...[...nodeIds].flatMap((id) => readNode(id, view.node(id))),
  ];
  return { reason, reads, claims: [], ops };
}

function createReplacement(input: SlotInput, step: MoveStep, clusterMs: number): Op {
  const { view, service, slot, freshness } = input;
  const { mark, stop, continues } = step;
  const old = mark?.task ?? stop[0];
  const revision = old && keptRevision(view, service, old.revision);
  // A replacement that brings a new spec to the slot belongs to the update, which monitors it.
  const compared = continues ?? mark?.task;
  const isNew =
    continues?.byUpdate === true || (compared !== undefined && freshness.isStale(compared));
  const byUpdate = isNew && revision === undefined && isInProgress(service.lifecycle);
  const start =
    continues?.desiredState === TaskState.ready
      ? { state: TaskState.ready, delaySinceMs: continues.delaySinceMs, delayMs: continues.delayMs }
      : { state: TaskState.running };
  return createTask({
    id: placeholderId(0),
    service,
    slot,
    revision,
    clusterMs,
    desired: { ...start, byUpdate },
  });
}
