import type { Read } from '../../../proto/gen/changeset.ts';
import { NodeState } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import type { NodeRow, TaskRow } from '../../store/rows.ts';
import { isPlaced, isTerminal } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { readNode } from '../slot/drafts.ts';
import { isUnfit } from './fitness.ts';

/**
 * Why a task must leave its node: the node has left the cluster, is down, is draining, or no longer
 * meets the constraints.
 */
export type NodeLoss = 'gone' | 'down' | 'drained' | 'unfit';

/** Returns why the task must leave its node, or undefined if it may stay or is unassigned. */
export function nodeLoss(view: StoreView, task: TaskRow): NodeLoss | undefined {
  if (task.nodeId === '') return undefined;
  const node = view.node(task.nodeId);
  if (node === undefined) return 'gone';
  if (isSilent(node)) return 'down';
  if (node.spec.availability === NodeAvailability.drain) return 'drained';
  return isUnfit(view, task, node) ? 'unfit' : undefined;
}

/**
 * True when the node is down or removed, so its tasks can neither be stopped nor report their
 * state.
 */
export function isSilent(node: NodeRow | undefined): boolean {
  return node === undefined || node.status.state === NodeState.nodeDown;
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
    .filter(({ node }) => isSilent(node))
    .flatMap(({ id, node }) => readNode(id, node));
}
