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

/**
 * - `connecting`: the node has no session yet, and is not overdue.
 * - `restored`: the node has not connected since the cluster was restored from a backup.
 * - `suspect`: the node is silent and shown as down, but may only have paused.
 * - `down`: the node is given up, or was removed.
 */
type Liveness = 'connected' | 'connecting' | 'restored' | 'suspect' | 'down';

/** True when the node is in one of the states. */
export function nodeIs(node: NodeRow | undefined, ...states: readonly Liveness[]): boolean {
  return states.includes(node === undefined ? 'down' : livenessOf(node.status));
}

function livenessOf({ state, mayReturn }: NodeStatus): Liveness {
  if (state === NodeState.nodeDown) return mayReturn ? 'suspect' : 'down';
  if (state === NodeState.nodeDisconnected) return 'restored';
  return state === NodeState.nodeReady ? 'connected' : 'connecting';
}

/** True when the node is suspect, down or removed, so its tasks can neither be stopped nor report their state. */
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

/** See `NodeDescription.frozenContainers`. They may have ended with the node. */
export function frozenContainersOf(node: NodeRow | undefined): readonly string[] {
  if (node?.status.state !== NodeState.nodeReady) return [];
  return node.status.description?.frozenContainers ?? [];
}

/** See `NodeDescription.deadTasks`. */
export function deadTasksOf(node: NodeRow | undefined): readonly string[] {
  return node?.status.description?.deadTasks ?? [];
}

export function hasSameDeadTasks(before: NodeRow | undefined, after: NodeRow | undefined): boolean {
  return deadTasksOf(before).join() === deadTasksOf(after).join();
}

/** True when the node has a session and its engine responds, so its inventory is current. */
export function isReporting(node: NodeRow | undefined): node is NodeRow {
  return nodeIs(node, 'connected') && node?.status.description?.engineAvailable === true;
}
