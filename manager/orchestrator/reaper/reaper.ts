import { Facet, Table, TaskState } from '../../../proto/gen/objects.ts';
import type { Read } from '../../../proto/gen/changeset.ts';
import {
  noDecision,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
  type Draft,
} from '../../store/decider.ts';
import type { ServiceEvent, StoreEvent } from '../../store/events.ts';
import { deleteOp, giveBack, homeOf, putOp, readOf } from '../../store/ops.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../store/rows.ts';
import { taskChunks } from '../../store/task-chunks.ts';
import { taskPages } from '../../store/task-pages.ts';
import { statusOf } from '../../store/task-row.ts';
import { isLive, isPlaced, isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { splitByRun } from '../job/run-slots.ts';
import { readDesired, readNode, readPlacement, readStatus } from '../slot/drafts.ts';
import { parseKey, serviceKey, slotKeyOf, slotKeysOf } from '../slot/keys.ts';
import { slotIn } from '../slot/slot.ts';
import { isInProgress } from '../slot/update-state.ts';
import { historyLimit, isOrphan, isReapable, planHistory } from './plan-reap.ts';

/** Swarm mode's exact status message for an orphaned task. */
const orphanedText = 'Task belonged to a node that has been deleted';

/**
 * Decider that garbage-collects tasks: those with desired state REMOVE (per service) and those
 * beyond the history limit (per slot).
 *
 * The change set that deletes a task also releases its claims. The reaper also marks a shut-down
 * task as ORPHANED when its node has left the cluster, because no agent will report a final state.
 */
export class ReaperDecider implements Decider {
  readonly name = 'reaper';
  readonly derivedIndex = undefined;

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    if (event.table === Table.nodes) return event.kind === 'delete' ? onNode(event, view) : [];
    if (event.table === Table.services) {
      if (event.after === undefined) return [serviceKey(event.key)];
      return endsUpdate(event) ? longSlots(view, event.after) : [];
    }
    if (event.table !== Table.tasks || event.after === undefined) return [];
    // Only a history of less than two tasks is exceeded by the predecessor that an unassigned task keeps.
    const isPlacement = isLive(event.after) && event.facets.includes(Facet.placement);
    const limit = isPlacement ? view.cluster()?.spec.taskHistoryRetentionLimit : undefined;
    return limit === 0 || limit === 1 ? [slotKeyOf(event.after)] : keysOfTask(event.after, view);
  }

  *allKeys(view: StoreView): Iterable<readonly string[]> {
    for (const tasks of taskPages(view)) {
      yield [...new Set(tasks.flatMap((task) => keysOfTask(task, view)))];
    }
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    const scope = parseKey(key);
    if (scope === undefined) return noDecision;
    if (scope.kind === 'service') {
      return removeReapable(view, view.tasksOfService(scope.serviceId), budget);
    }
    const slot = slotIn(view, scope.serviceId, scope.slot);
    budget.spend(slot.tasks.length + 1);
    const surplus = splitByRun(slot).flatMap((run) =>
      planHistory(view, run, historyLimit(view, run)),
    );
    const orphans = slot.tasks.filter((task) => isOrphan(view, task) && !surplus.includes(task));
    const history = inChunks(surplus, budget, (chunk) => deletion(view, chunk, 'history'));
    const ended = inChunks(orphans, budget, (chunk) => orphaning(view, chunk, now));
    return {
      sets: [...history.sets, ...ended.sets],
      wakeAtMs: undefined,
      more: history.more || ended.more,
    };
  }
}

/** Returns the reaper's work keys for a task. A live task has none. */
function keysOfTask(task: TaskRow, view: StoreView): readonly string[] {
  if (isLive(task)) return [];
  if (task.desiredState === TaskState.remove) return [serviceKey(task.serviceId)];
  const keys = [slotKeyOf(task)];
  if (view.service(task.serviceId) === undefined) keys.push(serviceKey(task.serviceId));
  return keys;
}

/** True when an update has just ended, so the extra task history kept for it can be trimmed. */
function endsUpdate({ before: old, after: now }: ServiceEvent): boolean {
  return isInProgress(old?.lifecycle) && now !== undefined && !isInProgress(now.lifecycle);
}

/** Returns the keys of the service's slots that hold more than one task. */
function longSlots(view: StoreView, service: ServiceRow): readonly string[] {
  const seen = new Set<string>();
  const long = new Set<string>();
  for (const task of view.tasksOfService(service.id)) {
    const key = slotKeyOf(task);
    if (seen.has(key)) long.add(key);
    else seen.add(key);
  }
  return [...long];
}

function onNode(event: StoreEvent, view: StoreView): readonly string[] {
  const tasks = view.tasksOfNode(event.key as NodeRow['id']);
  const services = new Set(tasks.map((task) => serviceKey(task.serviceId)));
  return [...services, ...slotKeysOf(tasks.filter((task) => isOrphan(view, task)))];
}

function orphaning(view: StoreView, tasks: readonly TaskRow[], now: DecideTime): Draft {
  const status = { state: TaskState.orphaned, message: orphanedText, appliedAtMs: now.clusterMs };
  return {
    reason: 'node is gone',
    reads: tasks.flatMap((task) => [
      // The node's last status report may still be in flight.
      readStatus(task),
      readDesired(task),
      readPlacement(task),
      ...readNode(task.nodeId, view.node(task.nodeId)),
    ]),
    claims: [],
    ops: tasks.map((task) =>
      putOp(
        { ...homeOf.taskStatus, key: task.id },
        { kind: 'taskStatus', value: { ...statusOf(task), output: '', ...status } },
      ),
    ),
  };
}

function removeReapable(view: StoreView, tasks: readonly TaskRow[], budget: Budget): Decision {
  budget.spend(tasks.length >> 6);
  const reapable = tasks.filter((task) => isReapable(view, task));
  return inChunks(reapable, budget, (chunk) => deletion(view, chunk, 'task removed'));
}

/** Splits `tasks` into change sets until the budget runs out. */
function inChunks(
  tasks: readonly TaskRow[],
  budget: Budget,
  draftOf: (chunk: readonly TaskRow[]) => Draft,
): Decision {
  const sets: Draft[] = [];
  let done = 0;
  for (const chunk of taskChunks(tasks, ({ addresses }) => addresses)) {
    sets.push(draftOf(chunk));
    done += chunk.length;
    if (!budget.spend(chunk.length)) break;
  }
  return { sets, wakeAtMs: undefined, more: done < tasks.length };
}

function deletion(view: StoreView, tasks: readonly TaskRow[], reason: string): Draft {
  return {
    reason,
    reads: tasks.flatMap((task) => readsOf(view, task)),
    claims: tasks.flatMap((task) =>
      view.claimsOf(task.id).map(({ space, key }) => giveBack(space, key, task.id)),
    ),
    ops: tasks.map((task) => deleteOp(Table.tasks, task.id)),
  };
}

/**
 * Preconditions for deleting a task: its desired state and its addresses are unchanged. A task that
 * has not ended must also still be unassigned, or its node must still be absent. A terminal state
 * cannot change and needs no check.
 */
function readsOf(view: StoreView, task: TaskRow): readonly Read[] {
  const network = { table: Table.tasks, key: task.id, facet: Facet.network };
  const held = [readDesired(task), readOf(network, task.networkVersion)];
  if (isTerminal(task)) return held;
  if (isPlaced(task)) return [...held, ...readNode(task.nodeId, view.node(task.nodeId))];
  return [...held, readPlacement(task)];
}
