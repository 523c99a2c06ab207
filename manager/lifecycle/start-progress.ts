import { TaskState } from '../../proto/gen/objects.ts';
import { lastExitOf } from '../specs/tasks/exits.ts';
import type { TaskRow } from '../store/rows.ts';

/** Ends a pull that keeps starting over. */
const advancingMsMax = 3_600_000;

/** Cluster time at which a task's first start last advanced, or 0. Its node reports each step, and the progress of a pull. */
export function startAdvancedAtMs(task: TaskRow): number {
  if (task.reportedState < TaskState.preparing || lastExitOf(task) !== undefined) return 0;
  return Math.min(task.appliedAtMs, task.createdAtMs + advancingMsMax);
}
