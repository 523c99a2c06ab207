import type { NodeId } from '../../../common/pure/ids.ts';
import { windowStartMs } from '../../../common/pure/docker/restart-rules.ts';
import {
  type Assignment,
  newInPlaceRestarts,
  type InPlaceRestarts,
} from '../../../proto/gen/dispatcher.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { hasOtherNode, keepsContainer, whyStopped } from '../../lifecycle/in-place.ts';
import { asksToPrepare, asksForReboot } from '../../specs/nodes/reboot.ts';
import { earlierAttempts } from '../../orchestrator/restart/policy.ts';
import { slotIdOf, slotIn } from '../../orchestrator/slot/slot.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { stopTimeoutOf, wasStopped } from '../../stacks/rules/stopped.ts';
import { isStopped } from '../../store/replicas.ts';
import { isStoppedForReboot } from '../../specs/tasks/exits.ts';
import { isLive } from '../../store/task-state.ts';
import { isSuspended } from '../../lifecycle/course.ts';

/** The part of an assignment that lets the node restart the container. It is sent again after each exit. */
export function inPlaceOf(view: StoreView, task: TaskRow): InPlaceRestarts | undefined {
  if (!keepsContainer(view, task)) return undefined;
  const suspensionCause = whyStopped(view, task);
  const slot = slotIn(view, task.serviceId, slotIdOf(task));
  const fromMs = windowStartMs(task.revision.spec.task?.restart, view.clusterMs);
  return newInPlaceRestarts({
    earlierAttempts: earlierAttempts(slot, task, fromMs),
    delayMs: task.delayMs,
    mayLeave: task.restart !== undefined && hasOtherNode(view, task),
    suspended: suspensionCause !== '' || isSuspended(view, task),
    suspensionCause,
  });
}

/** Gives the assignment of a stopped service the grace period of `compose stop --timeout`. */
export function withStopTimeout(
  view: StoreView,
  task: TaskRow,
  assignment: Assignment,
): Assignment {
  const current = view.service(task.serviceId)?.current.spec;
  const seconds = current && isStopped(current) ? stopTimeoutOf(current) : undefined;
  const { spec } = assignment;
  if (seconds === undefined || spec?.container === undefined) return assignment;
  const container = { ...spec.container, stopGracePeriodNs: seconds * 1e9 };
  return { ...assignment, spec: { ...spec, container } };
}

/** The node's tasks for which the event may change `whyStopped`. */
export function tasksWithNewStop(
  view: StoreView,
  event: StoreEvent,
  nodeId: NodeId,
): readonly TaskRow[] {
  const mayBeHeld = (task: TaskRow): boolean => {
    const service = view.service(task.serviceId);
    return (
      isLive(task) && (isStoppedForReboot(task) || (service !== undefined && wasStopped(service)))
    );
  };
  if (event.table === Table.tasks) {
    const isOneOff = (event.after ?? event.before)?.revision.spec.oneOff !== undefined;
    return isOneOff ? view.tasksOfNode(nodeId).filter(mayBeHeld) : [];
  }
  if (event.table !== Table.services || event.before === undefined) return [];
  const { before, after } = event;
  if (before.current.spec.oneOff !== undefined) return view.tasksOfNode(nodeId).filter(mayBeHeld);
  if (after === undefined || before.current === after.current) return [];
  const isConcerned =
    wasStopped(before) || [before, after].some(({ current }) => isStopped(current.spec));
  return isConcerned
    ? view.tasksOfNode(nodeId).filter(({ serviceId }) => serviceId === after.id)
    : [];
}

/** True for an event that changes `inPlaceOf` for tasks that the node already has. */
export function changesInPlace({ table, key, before, after }: StoreEvent, nodeId: NodeId): boolean {
  if (before === undefined || after === undefined) return false;
  if (table === Table.stacks)
    return before.releases.history.length === 0 && after.releases.history.length > 0;
  if (table !== Table.nodes || key !== nodeId) return false;
  return [asksForReboot, asksToPrepare].some((asks) => asks(before.spec) !== asks(after.spec));
}
