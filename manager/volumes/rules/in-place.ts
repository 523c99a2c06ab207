// Which tasks keep their container, and with it the files outside their volumes, across a crash, a stop or a reboot.
import { NodeAvailability, RestartCondition } from '../../../proto/gen/specs.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { nodeMatcher } from '../../specs/constraint.ts';
import { isJobSpec } from '../../store/job.ts';
import { hasFeature, nodeHasFeature } from '../../store/levels.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { isDown } from './copies.ts';
import { isRebooting, writesLocally } from './reboot.ts';
import { tieOf } from './tie.ts';
import { ComposeLabel } from '../../../common/pure/labels.ts';
import { hasBehaviour } from '../../specs/behaviours.ts';
import { deployedStack } from '../../specs/deployed.ts';
import { isKeptByGroup } from './group-node.ts';

/** True for a task of `shoal deploy` whose node starts the same container again when it ends. */
export function restartsInPlace(view: StoreView, task: TaskRow): boolean {
  const condition = task.revision.spec.task?.restart?.condition;
  return condition !== RestartCondition.restartNone && keepsContainer(view, task);
}

/** True for a task whose node can suspend its container and start it again, whatever the restart policy. */
export function keepsContainer(view: StoreView, task: TaskRow): boolean {
  const { spec } = task.revision;
  const stack = deployedStack(view, spec);
  if (stack === undefined || stack.releases.history.length === 0) return false;
  const levelMax = view.node(task.nodeId)?.status.description?.levelMax ?? 0;
  return (
    hasFeature(view, 'restartsInPlace') &&
    nodeHasFeature(levelMax, 'restartsInPlace') &&
    isLive(task) &&
    isPlaced(task) &&
    !isJobSpec(spec) &&
    tieOf(view, task) !== 'displaced'
  );
}

/** False when a replacement could only run on the task's own node, and would lose the container's files for nothing. */
export function hasOtherNode(view: StoreView, task: TaskRow): boolean {
  if (task.slot === 0 || isKeptByGroup(view, task)) return false;
  const { spec } = view.service(task.serviceId)?.current ?? task.revision;
  const matches = nodeMatcher(spec.task?.placement?.constraints ?? []);
  const own = view.node(task.nodeId);
  const isSticky = hasBehaviour(spec, ComposeLabel.sticky) && task.runningSinceMs > 0;
  if (isSticky && own !== undefined && matches(own)) return false;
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

/** True for a task whose container stops and stays while its node is drained for a reboot. */
export function isSuspended(view: StoreView, task: TaskRow): boolean {
  if (!isRebooting(view, view.node(task.nodeId))) return false;
  if (!restartsInPlace(view, task)) return false;
  return (
    writesLocally(task.revision.spec) || tieOf(view, task) !== 'free' || !hasOtherNode(view, task)
  );
}

/** True for a global service's task that keeps its container while its node is down or reboots. The service does not miss it. */
export function isParked(view: StoreView, task: TaskRow): boolean {
  if (task.slot !== 0 || task.reportedState !== TaskState.running) return false;
  const node = view.node(task.nodeId);
  if (node?.spec.availability === NodeAvailability.drain) return isSuspended(view, task);
  return isDown(node) && restartsInPlace(view, task);
}
