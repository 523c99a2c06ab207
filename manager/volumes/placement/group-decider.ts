import { asId } from '../../../common/pure/ids.ts';
import { Facet, newTaskMove, Table, TaskState } from '../../../proto/gen/objects.ts';
import { whyStopsFirst } from '../../orchestrator/move/drain-order.ts';
import { needsStandIn, nodeLoss } from '../../lifecycle/course.ts';
import {
  createTask,
  putDesired,
  readDesired,
  readNode,
  readPlacement,
  readServiceSpec,
  readStatus,
} from '../../orchestrator/slot/drafts.ts';
import { Freshness } from '../../orchestrator/slot/freshness.ts';
import { slotIdOf, isWanted, slotIn } from '../../orchestrator/slot/slot.ts';
import { roomFacts, whyNotTogether } from '../../scheduler/fit-together.ts';
import {
  noDecision,
  placeholderId,
  type Budget,
  type DecideTime,
  type Decider,
  type Decision,
  type Draft,
} from '../../store/decider.ts';
import { taskOf, type StoreEvent } from '../../store/events.ts';
import { keyPages } from '../../store/key-pages.ts';
import { isStopped } from '../../store/replicas.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { placeOfGroup, type GroupPlace } from '../rules/groups/group-node.ts';
import { groupsAmong, membersWith, placedTasks } from '../rules/groups/groups.ts';
import { keptDatabase } from '../../lifecycle/kept-database.ts';
import { tieOf } from '../../lifecycle/tie.ts';
import { isLeftBehind } from '../../standby/rules/fenced.ts';
import { mayRegroup } from '../../lifecycle/affected.ts';

const prefix = 'group/';
/** How often a split group is checked for room, and the pause after a replacement that did not start. */
const retryMs = 30_000;
/** The tasks of a target outside the group do not wake this decider. */
const targetPollMs = 3000;

/** A member whose tasks can follow its group to `node`. */
export interface Follower {
  readonly service: ServiceRow;
  readonly node: NodeRow;
  readonly tasks: readonly TaskRow[];
  readonly hasRoom: boolean;
}

/** Decider that brings the tasks without data to the node of their placement group. Each call handles one group. */
export class GroupDecider implements Decider {
  readonly name = 'groups';
  readonly derivedIndex = undefined;

  keysOf(event: StoreEvent, view: StoreView): readonly string[] {
    if (mayRegroup(event) || event.table === Table.stacks) return [...this.allKeys(view)].flat();
    const task = taskOf(event);
    const isPlacement =
      task?.revision.spec.group !== undefined && event.facets.includes(Facet.placement);
    return isPlacement && task.slot > 0 ? [prefix + task.serviceId] : [];
  }

  allKeys(view: StoreView): Iterable<readonly string[]> {
    return keyPages(groupsAmong(view), ([first]) => first && prefix + first.id);
  }

  decide(view: StoreView, key: string, now: DecideTime, budget: Budget): Decision {
    const first = view.service(asId<'service'>(key.slice(prefix.length)));
    if (first === undefined || first.current.spec.oneOff !== undefined) return noDecision;
    const services = membersWith(view, first);
    budget.spend(services.length);
    const place = placeOfGroup(view, services, roomFacts(view));
    const followers = followersOf(view, place);
    const sets: Draft[] = [];
    for (const follower of followers.filter(({ hasRoom }) => hasRoom)) {
      for (const task of follower.tasks.filter((one) => isDue(view, follower, one, now))) {
        sets.push(draftOf(view, follower, task, { ...now, id: placeholderId(sets.length) }));
        if (!budget.spend(1)) return { sets, wakeAtMs: undefined, more: true };
      }
    }
    if (place.members.some(({ targets }) => targets.length > 0))
      return { sets, wakeAtMs: now.nowMs + targetPollMs, more: false };
    return { sets, wakeAtMs: followers.length > 0 ? now.nowMs + retryMs : undefined, more: false };
  }
}

/** The members that run apart from their group although nothing ties them. A job's run ends where it began. */
export function followersOf(view: StoreView, { members, nodes }: GroupPlace): readonly Follower[] {
  if (members.length < 2 && !members[0]?.targets.length) return [];
  const strays = members.flatMap(({ service, pins }) => {
    const node = nodes.get(service.id);
    if (node === undefined || pins.length > 0 || service.job !== undefined) return [];
    // A replacement would run. The kept container follows after its start.
    if (isStopped(service.current.spec)) return [];
    const tasks = placedTasks(view, service).filter(
      (task) =>
        task.nodeId !== node.id && tieOf(view, task).home === 'free' && !keptDatabase(view, task),
    );
    return tasks.length > 0 ? { service, node, tasks } : [];
  });
  const settled = members
    .map(({ service }) => service)
    .filter((one) => !strays.some(({ service }) => service === one));
  return strays.map((stray) => {
    const there = settled.filter(({ id }) => nodes.get(id)?.id === stray.node.id);
    const hasRoom = whyNotTogether(view, [...there, stray.service], stray.node) === undefined;
    if (hasRoom) settled.push(stray.service);
    return { ...stray, hasRoom };
  });
}

/** False while an update, a restart or another move is replacing the task. */
function isDue(view: StoreView, { service }: Follower, task: TaskRow, now: DecideTime): boolean {
  const isAttempt = ({ createdAtMs }: TaskRow): boolean =>
    createdAtMs > task.createdAtMs && now.clusterMs - createdAtMs < retryMs;
  return (
    task.move === undefined &&
    nodeLoss(view, task) === undefined &&
    !needsStandIn(view, task) &&
    !new Freshness(view, service).isStale(task) &&
    !view
      .tasksOfSlot(service.id, task.slot)
      .some((one) => one.id !== task.id && (isWanted(one) || isAttempt(one)))
  );
}

/** The move decider completes a start-first move as it does a rebalance's, and the restart decider a stop-first one. */
function draftOf(
  view: StoreView,
  { service, node }: Follower,
  task: TaskRow,
  { clusterMs, id }: DecideTime & { readonly id: string },
): Draft {
  const startsFirst = whyStopsFirst(view, task) === undefined && !isLeftBehind(view, task);
  const move = newTaskMove({ sinceMs: clusterMs, byRebalance: startsFirst });
  const slot = slotIn(view, service.id, slotIdOf(task));
  const desired = startsFirst
    ? { state: TaskState.running }
    : { state: TaskState.ready, delaySinceMs: clusterMs };
  return {
    reason: 'group is on another node',
    reads: [
      readServiceSpec(service.id, service),
      readDesired(task),
      readPlacement(task),
      readStatus(task),
      ...readNode(node.id, node),
    ],
    claims: [],
    ops: [
      putDesired(task, { state: startsFirst ? TaskState.running : TaskState.shutdown, move }),
      createTask({ id, service, slot, clusterMs, desired }),
    ],
  };
}
