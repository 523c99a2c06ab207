import type { Read } from '../../../proto/gen/changeset.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { isDown } from '../../volumes/rules/copies.ts';
import { isRebooting, writesLocally } from '../../volumes/rules/reboot.ts';
import { tieOf } from '../../volumes/rules/tie.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isPlaced, isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { readNode } from '../slot/drafts.ts';
import { isExcludedBy, isUnfit } from './fitness.ts';
import { TaskState } from '../../../proto/gen/objects.ts';
import { hasOtherNode, isSuspended, restartsInPlace } from '../../volumes/rules/in-place.ts';
import { hasUnrecordedVolumes } from '../../volumes/rules/slots.ts';
import { awaitsGroup } from '../../volumes/rules/group-node.ts';

/**
 * Why a task must leave its node: the node has left the cluster, is down, is draining, or no longer
 * meets the constraints; or a volume of the task is being moved or restored, or has another home.
 * With `reboot` it stops, and its successor waits for the same node.
 */
export type NodeLoss = 'gone' | 'down' | 'drained' | 'unfit' | 'volume' | 'reboot';

/** Returns why the task must leave its node, or undefined if it may stay or is unassigned. */
export function nodeLoss(view: StoreView, task: TaskRow): NodeLoss | undefined {
  if (task.nodeId === '') return undefined;
  const node = view.node(task.nodeId);
  if (node === undefined) return 'gone';
  const tie = tieOf(view, task);
  const hasStarted = task.reportedState >= TaskState.starting;
  if (hasStarted && isSuspended(view, task)) return undefined;
  if (isRebooting(view, node) && isPlaced(task) && writesLocally(task.revision.spec))
    return 'reboot';
  if (tie === 'displaced') return 'volume';
  if (tie === 'anchored' || (tie === 'free' && awaitsGroup(view, task, node))) return undefined;
  if (isDown(node))
    return tie !== 'free' || (hasStarted && awaitsNode(view, task)) ? undefined : 'down';
  if (node.spec.availability === NodeAvailability.drain) return 'drained';
  const current = tie === 'stranded' ? view.service(task.serviceId)?.current : undefined;
  if (current !== undefined && isExcludedBy(current, node)) return 'unfit';
  return isUnfit(view, task, node) ? 'unfit' : undefined;
}

/** True when a replica keeps its container on a node that is down, because it has data there without a home, or no other node could run it. */
function awaitsNode(view: StoreView, task: TaskRow): boolean {
  if (task.slot === 0) return false;
  return (
    hasUnrecordedVolumes(view, task) || (restartsInPlace(view, task) && !hasOtherNode(view, task))
  );
}

/**
 * Preconditions for starting a task without waiting for `others` to stop: their nodes are still
 * down or removed. If such a node reconnects first, the change set is refused and the new task
 * waits for the old one.
 */
export function readSilence(view: StoreView, others: readonly TaskRow[]): readonly Read[] {
  const running = others.filter((task) => !isTerminal(task) && isPlaced(task));
  const nodeIds = new Set(running.map(({ nodeId }) => nodeId));
  return [...nodeIds]
    .map((id) => ({ id, node: view.node(id) }))
    .filter(({ node }) => isDown(node))
    .flatMap(({ id, node }) => readNode(id, node));
}
