import { MountType, type TaskSpec } from '../../proto/gen/specs.ts';
import { nodeName } from '../specs/nodes/names.ts';
import type { Hold } from '../specs/services/dependencies.ts';
import { isDisputed } from '../store/node-machines.ts';
import { isBelowFloor } from '../store/levels.ts';
import type { ServiceRow, TaskRow } from '../store/rows.ts';
import { isLive, isPlaced, isUp } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { usesOfTask } from '../volumes/rules/mounts.ts';
import { courseOf } from './course.ts';
import { describeImpairment, isStalled } from './node-health.ts';
import { tieOf } from './tie.ts';
import { isDeployed } from '../stacks/rules/deployed.ts';
import { isDown } from '../store/node-status.ts';

/** How often a waiting update checks the node again. */
const pollMs = 2000;

export function hasWritableMount(spec: TaskSpec | undefined): boolean {
  return (spec?.container?.mounts ?? []).some(
    (one) => !one.readOnly && one.type !== MountType.tmpfs,
  );
}

/** Keeps an update from stopping a task whose replacement could not start. */
export function nodeHold(view: StoreView, service: ServiceRow): Hold | undefined {
  return disputeHold(view, service) ?? stallHold(view, service) ?? refusalHold(view, service);
}

/** The stalled nodes without which the release of a global service goes on. Like a node that is down, each is updated when it recovers. */
export function skippedNodes(
  view: StoreView,
  { id, current: { spec } }: ServiceRow,
): ReadonlySet<string> {
  if (spec.mode?.mode?.kind !== 'global' || !isDeployed(view, spec)) return new Set();
  const stalled = new Set(
    view
      .nodes()
      .filter(isStalled)
      .map((node) => node.id),
  );
  const isElsewhere = (task: TaskRow): boolean =>
    isLive(task) && !stalled.has(task.nodeId) && !isDown(view.node(task.nodeId));
  return stalled.size === 0 || view.tasksOfService(id).some(isElsewhere) ? stalled : new Set();
}

function stallHold(view: StoreView, { id }: ServiceRow): Hold | undefined {
  const isHeld = (task: TaskRow): boolean =>
    task.serviceId === id &&
    task.slot > 0 &&
    isLive(task) &&
    isUp(task) &&
    tieOf(view, task).home === 'anchored';
  const node = view.nodes().find((one) => isStalled(one) && view.tasksOfNode(one.id).some(isHeld));
  return (
    node && {
      reason: `waiting for node ${nodeName(node)}, which has its data: ${describeImpairment(node)}`,
      restMs: pollMs,
    }
  );
}

/** A node below the floor cannot be told to stop a task, which may still write. */
function refusalHold(view: StoreView, { id }: ServiceRow): Hold | undefined {
  const isHeld = (task: TaskRow): boolean =>
    task.serviceId === id && isLive(task) && courseOf(view, task).cause === 'refused';
  const node = view
    .nodes()
    .find((one) => isBelowFloor(one.status.description) && view.tasksOfNode(one.id).some(isHeld));
  return node && { reason: `waiting for an upgrade of node ${nodeName(node)}`, restMs: pollMs };
}

/** A node that two machines claim gets no new task with data, because an admin may yet choose the other machine. */
function disputeHold(view: StoreView, { id, current }: ServiceRow): Hold | undefined {
  const isHeld = (task: TaskRow): boolean =>
    task.serviceId === id &&
    isLive(task) &&
    isPlaced(task) &&
    (hasWritableMount(current.spec.task) || usesOfTask(view, task).length > 0);
  const node = view.nodes().find((one) => isDisputed(one) && view.tasksOfNode(one.id).some(isHeld));
  if (node === undefined) return undefined;
  return {
    reason: `waiting for an admin to choose the machine of node ${nodeName(node)}`,
    restMs: pollMs,
  };
}
