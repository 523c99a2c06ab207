// Tells a restart that Shoal has planned from a crash and from a stop. During a planned restart, the proxies hold a route's requests.
import { TaskState } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { dataHoldKindOf } from '../../lifecycle/destination.ts';
import { slotsOf } from '../../orchestrator/slot/slot.ts';
import { wouldFit } from '../../scheduler/has-room.ts';
import { isRebooting } from '../../specs/nodes/reboot.ts';
import { endedByItself, isWell } from '../../specs/tasks/serving.ts';
import { taskCode } from '../../specs/tasks/task-code.ts';
import { isBeingRestarted } from '../../stacks/commands/rules/commands.ts';
import { isHeldByData } from '../../stacks/rules/data-hold.ts';
import { wasStopped } from '../../stacks/rules/stopped.ts';
import { isDown, nodeIs } from '../../store/node-status.ts';
import { isStopped } from '../../store/replicas.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';

/**
 * True from the change set that stops a task on purpose until its successor runs, fails or cannot be placed. That change set also
 * removes the task from the endpoint set, so a proxy learns of both in one message.
 */
export function isRestartPlanned(view: StoreView, service: ServiceRow): boolean {
  if (isStopped(service.current.spec)) return isStoppedToRestart(view, service);
  if (isHeldByData(view, service, service.current)) return false;
  return slotsOf(view.tasksOfService(service.id)).some(({ tasks }) =>
    tasks.some((task, at) =>
      isStarting(task)
        ? isPlannedStart(view, service, task, tasks[at - 1]) && mayStart(view, service, task)
        : isWell(task) && isStoppedOnPurpose(view, task),
    ),
  );
}

/** True while `compose restart` keeps a service with a route stopped. */
export function isStoppedToRestart(view: StoreView, service: ServiceRow): boolean {
  const { spec } = service.current;
  return spec.route !== undefined && isStopped(spec) && isBeingRestarted(view, service);
}

/** True for a new or suspended task that has neither become ready nor failed. */
export function isStarting(task: TaskRow | undefined): boolean {
  if (task === undefined || !isLive(task) || task.readiness?.isLasting === true) return false;
  const isNew = task.runningSinceMs === 0 && task.restart === undefined && task.error === '';
  return isNew || isSuspended(task);
}

function isSuspended({ errorCode }: TaskRow): boolean {
  return errorCode === 'reboot';
}

function isPlannedStart(
  view: StoreView,
  service: ServiceRow,
  task: TaskRow,
  predecessor: TaskRow | undefined,
): boolean {
  if (isSuspended(task) || predecessor === undefined) return wasStopped(service);
  // An update or a rollback may also replace a task that has crashed.
  const isNewVersion = task.byUpdate && task.revision.version !== predecessor.revision.version;
  return isNewVersion || isStoppedOnPurpose(view, predecessor);
}

/** A task that waits for the reboot of its node does not count, because a reboot may take minutes. */
function isStoppedOnPurpose(view: StoreView, task: TaskRow): boolean {
  if (task.desiredState !== TaskState.shutdown || endedByItself(task)) return false;
  return task.move?.returns !== true && !(isPlaced(task) && isOnLostNode(view, task));
}

function mayStart(view: StoreView, service: ServiceRow, task: TaskRow): boolean {
  if (isPlaced(task)) return !isOnLostNode(view, task) && !isRebooting(view.node(task.nodeId));
  const hold = dataHoldKindOf(view, task);
  if (hold !== undefined) return hold === 'transient';
  if (taskCode(task, view) !== 'no-node') return true;
  // The scheduler may have given that reason while the old task still had its port or its memory.
  return view
    .nodes()
    .filter((node) => node.spec.availability === NodeAvailability.active && !isDown(node))
    .some((node) => wouldFit(view, service, node));
}

function isOnLostNode(view: StoreView, { nodeId }: TaskRow): boolean {
  const node = view.node(nodeId);
  return node === undefined || nodeIs(node, 'suspect', 'down');
}
