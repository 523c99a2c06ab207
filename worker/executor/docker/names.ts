import type { Assignment } from '../../../proto/gen/dispatcher.ts';

/**
 * The name of a task and its container: `<service>.<slot>.<task id>`. A global service uses the
 * node id as the slot.
 */
export function taskName(assignment: Assignment, nodeId: string): string {
  const slot = assignment.slot === 0 ? nodeId : String(assignment.slot);
  return `${assignment.serviceName}.${slot}.${assignment.taskId}`;
}
