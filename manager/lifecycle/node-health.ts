import { NodeState } from '../../proto/gen/objects.ts';
import type { NodeRow } from '../store/rows.ts';

/**
 * - `suspect`: the node is silent and shown as down, but may only have paused.
 * - `impaired`: the node answers, but cannot be relied on to start a task.
 * - `down`: the node is given up, or was removed.
 */
export type NodeHealth = 'healthy' | 'suspect' | 'impaired' | 'down';

export function healthOf(node: NodeRow | undefined): NodeHealth {
  if (node === undefined) return 'down';
  if (node.status.state === NodeState.nodeDown) return node.status.mayReturn ? 'suspect' : 'down';
  return node.status.description?.engineAvailable === false ? 'impaired' : 'healthy';
}
