import type { Assignment } from '../../../proto/gen/dispatcher.ts';

/** `<service>.<slot>.<task id>`, with the node id for the slot of a global service. Also the name of the container. */
export function taskName(assignment: Assignment, nodeId: string): string {
  const slot = assignment.slot === 0 ? nodeId : String(assignment.slot);
  return `${assignment.serviceName}.${slot}.${assignment.taskId}`;
}
