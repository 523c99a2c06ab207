// What the life cycle table depends on: the tasks that an event concerns, and the preconditions of a decision.
import type { Read } from '../../proto/gen/changeset.ts';
import { Facet, Table, TaskState } from '../../proto/gen/objects.ts';
import type { NodeEvent, ServiceEvent, StoreEvent, TableEvent } from '../store/events.ts';
import { hasSameDeadTasks, isDown } from '../store/node-status.ts';
import type { NodeRow, TaskRow } from '../store/rows.ts';
import { isTerminal, isLive } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { readVolume } from '../volumes/rules/changes.ts';
import { isOpen } from '../volumes/rules/groups/group-member.ts';
import { groupsAmong, placedTasks } from '../volumes/rules/groups/groups.ts';
import { mayHaveHomes, usesOfTask } from '../volumes/rules/mounts.ts';
import { tasksOfSlotRow } from '../volumes/rules/slots.ts';
import { slotsBoundTo, tasksMounting } from '../volumes/rules/users.ts';
import { nodeLoss } from './course.ts';
import { restartsInPlace } from './in-place.ts';
import { healthOf } from './node-health.ts';
import { servicesWithNewHold } from '../stacks/rules/data-hold.ts';
import { isPatientDrain } from '../specs/nodes/reboot.ts';
import { activeRelease } from '../stacks/rules/stack.ts';

/** The tasks whose course the event may have changed, apart from those of `tasksRegroupedBy`. */
export function tasksAffectedBy(view: StoreView, event: StoreEvent): readonly TaskRow[] {
  if (event.table === Table.nodes) return ofNode(view, event);
  if (event.table === Table.volumes) return ofVolume(view, event);
  if (event.table === Table.services) return ofService(view, event);
  if (event.table === Table.slots) return leaving(view, tasksOfSlotRow(view, event.after));
  return servicesWithNewHold(view, event).flatMap(({ id }) =>
    leaving(view, view.tasksOfService(id)),
  );
}

export function tasksRegroupedOrFreedBy(view: StoreView, event: StoreEvent): readonly TaskRow[] {
  return [...tasksRegroupedBy(view, event), ...tasksFreedBy(view, event)];
}

/** The tasks that may have begun or ceased to wait for their placement group. */
function tasksRegroupedBy(view: StoreView, event: StoreEvent): readonly TaskRow[] {
  if (!mayRegroup(event)) return [];
  return groupsAmong(view)
    .flat()
    .flatMap((service) => placedTasks(view, service))
    .filter(({ nodeId }) => !isOpen(view.node(nodeId)));
}

/** The tasks on drained nodes, if the event may end a release or a job for which their drain waits, or gives up a database in a container. */
export function tasksFreedBy(view: StoreView, event: StoreEvent): readonly TaskRow[] {
  const mayFree = mayEndWork(event) || event.table === Table.acceptedRisks;
  const nodes = mayFree ? view.nodes().filter(isPatientDrain) : [];
  return nodes.flatMap(({ id }) => view.tasksOfNode(id).filter(isLive));
}

function mayEndWork(event: StoreEvent): boolean {
  if (event.table === Table.services)
    return event.before?.job !== undefined && event.before.job !== event.after?.job;
  return (
    event.table === Table.stacks &&
    activeRelease(event.before)?.id !== activeRelease(event.after)?.id
  );
}

/** True for a change of a node, a volume or a member's spec, which may change the node of a group. */
export function mayRegroup(event: StoreEvent): boolean {
  if (event.table !== Table.services)
    return event.table === Table.nodes || event.table === Table.volumes;
  const before = event.before?.current;
  const after = event.after?.current;
  return before !== after && (before?.spec.group ?? after?.spec.group) !== undefined;
}

/** Preconditions: no volume of the tasks has got a new home or operation. */
export function readVolumesOf(view: StoreView, tasks: readonly TaskRow[]): readonly Read[] {
  const uses = tasks.flatMap((task) => usesOfTask(view, task));
  return [...new Set(uses.map(({ name }) => name))].flatMap((name) => readVolume(view, name));
}

/** A change of label, role or description affects only the tasks that it makes leave. */
function ofNode(view: StoreView, { key, before, after }: NodeEvent): readonly TaskRow[] {
  const tasks = view.tasksOfNode(key as NodeRow['id']).filter((task) => !isTerminal(task));
  const isSame =
    before?.status.state === after?.status.state &&
    healthOf(before) === healthOf(after) &&
    hasSameDeadTasks(before, after) &&
    before?.spec.availability === after?.spec.availability;
  if (isSame) return leaving(view, tasks);
  // Tasks that have stayed on a lost node for lack of another may leave now.
  const lost = isDown(after) ? [] : view.nodes().filter(isDown);
  const waiting = lost
    .flatMap(({ id }) => view.tasksOfNode(id))
    .filter((task) => restartsInPlace(view, task));
  return [...tasks, ...leaving(view, waiting)];
}

function ofVolume(
  view: StoreView,
  { key, after }: TableEvent<typeof Table.volumes>,
): readonly TaskRow[] {
  const services = new Set(slotsBoundTo(view, key).map(({ service }) => service.id));
  const bound = [...services].flatMap((id) => view.tasksOfService(id));
  const atHome = tasksMounting(view, key, after?.home.nodeId ?? '');
  // A promotion also ends the wait for a task that was stopping on the former home.
  const waiting = bound.filter(
    (task) => after?.home.standby && task.desiredState === TaskState.ready,
  );
  return [...leaving(view, [...bound, ...atHome]), ...waiting];
}

/** A service's volume policy and constraints apply to its running tasks. */
function ofService(view: StoreView, { before, after, facets }: ServiceEvent): readonly TaskRow[] {
  const hasSettings = [before, after].some((row) => mayHaveHomes(view, row?.current.spec));
  if (after === undefined || !hasSettings || !facets.includes(Facet.spec)) return [];
  return leaving(view, view.tasksOfService(after.id));
}

function leaving(view: StoreView, tasks: readonly TaskRow[]): readonly TaskRow[] {
  return tasks.filter(
    (task) => task.desiredState <= TaskState.running && nodeLoss(view, task) !== undefined,
  );
}
