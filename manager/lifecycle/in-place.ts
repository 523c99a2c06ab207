// Which tasks keep their container, and with it the files outside their volumes, across a crash, a stop or a reboot.
import { NodeAvailability, RestartCondition } from '../../proto/gen/specs.ts';
import { nodeMatcher } from '../specs/nodes/constraint.ts';
import { isJobSpec } from '../store/job.ts';
import type { TaskRow } from '../store/rows.ts';
import { isLive, isPlaced } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { keptDatabase } from './kept-database.ts';
import { tieOf } from './tie.ts';
import { ComposeLabel } from '../../common/pure/labels/labels.ts';
import { hasBehaviour } from '../specs/services/behaviours.ts';
import { deployedStack } from '../stacks/rules/deployed.ts';
import { isKeptByGroup } from '../volumes/rules/groups/group-node.ts';
import { isDown } from '../store/node-status.ts';
import { wasStopped } from '../stacks/rules/stopped.ts';
import { isStopped } from '../store/replicas.ts';
import { isStoppedForReboot } from '../specs/tasks/exits.ts';
import { isSameVersion } from '../specs/tasks/same-container.ts';
import { oneOffBeforeResume } from '../volumes/rules/databases/one-offs.ts';

/** True for a task of `shoal deploy` whose node starts the same container again when it ends. */
export function restartsInPlace(view: StoreView, task: TaskRow): boolean {
  const condition = task.revision.spec.task?.restart?.condition;
  return condition !== RestartCondition.restartNone && keepsContainer(view, task);
}

/** True for a task whose node can suspend its container and start it again, whatever the restart policy. */
export function keepsContainer(view: StoreView, task: TaskRow): boolean {
  const { spec } = task.revision;
  const stack = deployedStack(view, spec);
  // A removal empties the history first. The node would take a restart that is under way for a failure.
  if (!stack?.releases.history.length && task.restart === undefined) return false;
  return (
    view.node(task.nodeId)?.status.description !== undefined &&
    isLive(task) &&
    isPlaced(task) &&
    !isJobSpec(spec) &&
    tieOf(view, task).home !== 'displaced'
  );
}

/** False when a replacement could only run on the task's own node, and would lose the container's files for nothing, or would lose a database. */
export function hasOtherNode(view: StoreView, task: TaskRow): boolean {
  if (task.slot === 0 || isKeptByGroup(view, task) || keptDatabase(view, task)) return false;
  const { spec } = view.service(task.serviceId)?.current ?? task.revision;
  const matches = nodeMatcher(spec.task?.placement?.constraints ?? []);
  const own = view.node(task.nodeId);
  const isSticky = hasBehaviour(spec, ComposeLabel.sticky) && task.runningSinceMs > 0;
  if (isSticky && own !== undefined && matches(own)) return false;
  return fitsElsewhere(view, task);
}

/** True if another node is up and active, and meets the constraints of the task's service. */
export function fitsElsewhere(view: StoreView, task: TaskRow): boolean {
  const { spec } = view.service(task.serviceId)?.current ?? task.revision;
  const matches = nodeMatcher(spec.task?.placement?.constraints ?? []);
  return view
    .nodes()
    .some(
      (node) =>
        node.id !== task.nodeId &&
        !isDown(node) &&
        node.spec.availability === NodeAvailability.active &&
        matches(node),
    );
}

/** Why the container stays stopped, apart from a reboot; empty if it may run. */
export function whyStopped(view: StoreView, task: TaskRow): string {
  const service = view.service(task.serviceId);
  // A removal must not start the containers of a stopped service.
  if (service === undefined) return task.errorCode === 'reboot' ? task.error : '';
  const { current, previous = current } = service;
  if (isStopped(current.spec)) return 'stopped on request';
  if (!wasStopped(service) && !isStoppedForReboot(task)) return '';
  // An old version must not run for a moment, for example on data that was migrated during the stop.
  const isReplaced = [previous, task.revision].every(
    ({ spec }) => !isSameVersion(spec, current.spec),
  );
  if (wasStopped(service) && isReplaced) return 'stopped until its update';
  const oneOff = oneOffBeforeResume(view, task);
  return oneOff === undefined ? '' : `stopped while the one-off ${oneOff} writes to its data`;
}
