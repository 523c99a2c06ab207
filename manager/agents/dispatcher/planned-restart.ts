// Tells a restart that Shoal has planned from a crash and from a stop. During a planned restart, the proxies hold a route's requests.
import { TaskState, UpdateState } from '../../../proto/gen/objects.ts';
import { NodeAvailability, UpdateFailureAction } from '../../../proto/gen/specs.ts';
import { dataHoldKindOf } from '../../lifecycle/destination.ts';
import { slotsOf } from '../../orchestrator/slot/slot.ts';
import { settingsOf } from '../../orchestrator/update/update-config.ts';
import { wouldFit } from '../../scheduler/has-room.ts';
import { isRebooting } from '../../specs/nodes/reboot.ts';
import { sharesOf } from '../../specs/services/shares.ts';
import { endedByItself, isWell } from '../../specs/tasks/serving.ts';
import { taskCode } from '../../specs/tasks/task-code.ts';
import { isBeingRestarted } from '../../stacks/commands/rules/commands.ts';
import { isHeldByData } from '../../stacks/rules/data-hold.ts';
import { deployedStack } from '../../stacks/rules/deployed.ts';
import { activeRelease, partsOf } from '../../stacks/rules/stack.ts';
import { wasStopped } from '../../stacks/rules/stopped.ts';
import { isDown, nodeIs } from '../../store/node-status.ts';
import { isStopped, replicasOf } from '../../store/replicas.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';

/**
 * True from the change set that stops a task on purpose until its successor runs, cannot be placed, or fails without a rollback.
 * That change set also removes the task from the endpoint set, so a proxy learns of both in one message. A proxy fails all held
 * requests as soon as this is false, so it must also be true between any two change sets of a restart.
 */
export function isRestartPlanned(view: StoreView, service: ServiceRow): boolean {
  if (isStopped(service.current.spec)) return isStoppedToRestart(view, service);
  if (isHeldByData(view, service, service.current)) return false;
  // A stop removes the tasks that have no container to keep. A change set after the start fills their slots again.
  const kept = view
    .tasksOfService(service.id)
    .filter(({ desiredState }) => desiredState !== TaskState.remove);
  if (kept.length === 0)
    return wasStopped(service) && replicasOf(service) !== 0 && fitsAnyNode(view, service);
  const mayAllStart = (): boolean =>
    kept.filter(isLive).every((task) => mayStart(view, service, task));
  if (isRevertibleUpdate(view, service, kept) && mayAllStart()) return true;
  return slotsOf(kept).some(({ tasks }) =>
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

/** True from the first new task of an update whose failure is rolled back, until the update or its rollback has ended. */
function isRevertibleUpdate(
  view: StoreView,
  service: ServiceRow,
  tasks: readonly TaskRow[],
): boolean {
  const { current, lifecycle } = service;
  if (lifecycle === undefined) return false;
  const { updateState, specVersion } = lifecycle;
  if (updateState === UpdateState.rollbackStarted) return true;
  if (!tasks.some(({ byUpdate, revision }) => byUpdate && revision.version >= specVersion))
    return false;
  // The update of a release pauses on a failure, and the release then rolls it back.
  if (updateState === UpdateState.paused) return isRestoredOnFailure(view, service);
  if (updateState !== UpdateState.updating) return false;
  const { failureAction } = settingsOf(view, current.spec, lifecycle);
  return failureAction === UpdateFailureAction.updateRollback || isRestoredOnFailure(view, service);
}

/** True if a release in progress has written the service's spec, and can return to the one before. */
function isRestoredOnFailure(view: StoreView, { id, current }: ServiceRow): boolean {
  const release = activeRelease(deployedStack(view, current.spec));
  if (release?.hasFallback !== true) return false;
  const part = partsOf(view, release).find(({ spec }) => spec.serviceId === id);
  if (part?.step === undefined || part.before === undefined) return false;
  return !release.keptImages.has(part.spec.name);
}

function isPlannedStart(
  view: StoreView,
  service: ServiceRow,
  task: TaskRow,
  predecessor: TaskRow | undefined,
): boolean {
  // A node also suspends a sidecar whose target has crashed. `mayStart` excludes a reboot.
  if (isSuspended(task)) return wasStopped(service) || sharesOf(task.revision.spec).length === 0;
  if (predecessor === undefined) return wasStopped(service);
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
  // The scheduler may have given that reason while the old task still had its port or its memory.
  return taskCode(task, view) !== 'no-node' || fitsAnyNode(view, service);
}

function fitsAnyNode(view: StoreView, service: ServiceRow): boolean {
  return view
    .nodes()
    .filter((node) => node.spec.availability === NodeAvailability.active && !isDown(node))
    .some((node) => wouldFit(view, service, node));
}

function isOnLostNode(view: StoreView, { nodeId }: TaskRow): boolean {
  const node = view.node(nodeId);
  return node === undefined || nodeIs(node, 'suspect', 'down');
}
