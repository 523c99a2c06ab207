import { newNodeStatus, NodeState } from '../../proto/gen/objects.ts';
import type { NodeStatus } from '../../proto/gen/objects.ts';
import type { NodeRow } from './rows.ts';

/** True while a connected node keeps its tasks although its engine is unavailable. */
export function awaitsEngine(status: NodeStatus | undefined): boolean {
  return status?.state === NodeState.nodeReady && status.description?.engineAvailable === false;
}

/**
 * Returns a node's status as the API shows it. A connected node whose engine is unavailable cannot
 * start tasks, so it is shown as down, as in swarm mode.
 */
export function shownStatus(status: NodeStatus): NodeStatus {
  const isWithoutEngine = status.description?.engineAvailable === false;
  if (status.state === NodeState.nodeUnknown || !isWithoutEngine) return status;
  const message = status.message || 'the Docker Engine of this node does not answer';
  return newNodeStatus({ ...status, state: NodeState.nodeDown, message });
}

/** True when the node is down or was removed, so its tasks can neither be stopped nor report their state. */
export function isDown(node: NodeRow | undefined): boolean {
  return node === undefined || node.status.state === NodeState.nodeDown;
}

/**
 * True when the node's description is complete enough to evaluate constraints. False while its
 * engine is unavailable or has not reported its resources.
 */
export function isDescribed({ status: { description } }: NodeRow): boolean {
  return description?.engineAvailable === true && description.nanoCpus > 0;
}
