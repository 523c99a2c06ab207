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
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { taskPages } from '../../store/task-pages.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeLoss } from '../../lifecycle/course.ts';
import {
  createTask,
  putDesired,
  readDesired,
  readNode,
  readServiceSpec,
  readStatus,
} from '../slot/drafts.ts';
import { Freshness } from '../slot/freshness.ts';
import { keptRevision } from '../slot/kept-revision.ts';
import { parseKey, slotKeyOf, slotKeysOf } from '../slot/keys.ts';
import { isWanted, slotIn, type Slot } from '../slot/slot.ts';
import { isInProgress } from '../slot/update-state.ts';
import { isUnconfirmed, planMove, type MoveStep } from './plan-move.ts';
import { tasksRegroupedBy } from '../../lifecycle/affected.ts';

/**
 * Decider that moves replicas to other nodes without lowering the number that run. It begins the
 * moves off a drained node, and finishes or cancels those of drains and rebalances. Each call
 * handles one slot.
 */
export class MoveDecider implements Decider {
  readonly name = 'move';
  readonly derivedIndex = undefined;

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    const own = this.#ownKeys(event, view);
    return [...own, ...slotKeysOf(tasksRegroupedBy(view, event))];
  }

  #ownKeys(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table === Table.nodes) {
      if (event.before?.spec.availability === event.after?.spec.availability) return [];
      const tasks = view.tasksOfNode(asId<'node'>(event.key));
      return slotKeysOf(tasks.filter((task) => mayMove(view, task)));
    }
    if (event.table !== Table.tasks || event.kind !== 'update') return [];
    const task = event.after;
    if (task === undefined || task.slot === 0) return [];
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
    const { step, wakeAtMs } = planMove(
      { view, slot, freshness: new Freshness(view, service) },
      now,
    );
    if (step === undefined) return { sets: [], wakeAtMs, more: false };
    return { sets: [draftOf({ view, service, slot }, step, now)], wakeAtMs, more: true };
  }
}

/** True for a replica that is being moved, is on a drained node, or is a move's unassigned replacement. */
function mayMove(view: StoreView, task: TaskRow): boolean {
  if (task.slot === 0 || !isLive(task)) return false;
  return task.move !== undefined || isUnconfirmed(task) || nodeLoss(view, task) === 'drained';
}

interface Scope {
  readonly view: StoreView;
  readonly service: ServiceRow;
  readonly slot: Slot;
}

/**
 * Builds the change set of a step. The slot's desired tasks and their nodes must be unchanged, so
 * that no task stops in favour of one that has just failed or lost its node.
 */
function draftOf({ view, service, slot }: Scope, step: MoveStep, now: DecideTime): Draft {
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
  if (create === true) {
    const old = mark?.task ?? stop[0];
    const revision = old && keptRevision(view, service, old.revision);
    // A replacement that brings a new spec to the slot belongs to the update, which monitors it.
    const isOutdated = mark !== undefined && new Freshness(view, service).isStale(mark.task);
    const byUpdate = isOutdated && revision === undefined && isInProgress(service.lifecycle);
    const desired = { state: TaskState.running, byUpdate };
    ops.push(createTask({ id: placeholderId(0), service, slot, revision, clusterMs, desired }));
  }
  const wanted = slot.tasks.filter(isWanted);
  const nodeIds = new Set(wanted.map(({ nodeId }) => nodeId).filter((id) => id !== ''));
  const reads = [
    readServiceSpec(service.id, service),
    ...wanted.flatMap((task) => [readDesired(task), readStatus(task)]),
    ...[...nodeIds].flatMap((id) => readNode(id, view.node(id))),
  ];
  return { reason, reads, claims: [], ops };
}
