import { NodeAvailability } from '../../proto/gen/specs.ts';
import { nodeMatcher } from '../specs/nodes/constraint.ts';
import type { NodeRow, SpecRevisionRow, TaskRow } from '../store/rows.ts';
import type { StoreView } from '../store/view.ts';
import { isDescribed } from '../store/node-status.ts';

/**
 * True when a task must leave its node because the node meets neither the task's own constraints
 * nor the service's current ones (see swarmkit manager/orchestrator/constraintenforcer).
 *
 * If only the current constraints exclude the node, the update decider moves the task as part of a
 * rolling update.
 */
export function isUnfit(view: StoreView, task: TaskRow, node: NodeRow): boolean {
  if (!isExcludedBy(task.revision, node)) return false;
  const current = view.service(task.serviceId)?.current;
  return current === undefined || current === task.revision || isExcludedBy(current, node);
}

/**
 * True when the spec's constraints evict its tasks from the node. Tasks are never evicted from a
 * paused node or one whose engine is unavailable.
 */
export function isExcludedBy({ spec }: SpecRevisionRow, node: NodeRow): boolean {
  const constraints = spec.task?.placement?.constraints ?? [];
  if (constraints.length === 0 || node.spec.availability !== NodeAvailability.active) return false;
  return isDescribed(node) && !nodeMatcher(constraints)(node);
}
