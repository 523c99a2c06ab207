import { startHold } from '../../../manager/operations/turns.ts';
import { backoffReason } from '../../../manager/orchestrator/restart/backoff.ts';
import { heldUpdateOf } from '../../../manager/orchestrator/slot/hold-reason.ts';
import { isLive, isPlaced } from '../../../manager/store/task-state.ts';

/**
 * Returns why a task is deliberately held back, or undefined: it waits for a dependency, it backs
 * off in a crash loop, or it keeps running because its update waits for a dependency.
 */
export function holdReason(view, task, clusterMs) {
  const service = isLive(task) && !isPlaced(task) ? view.service(task.serviceId) : undefined;
  const hold = service && startHold(view, service, task.revision, clusterMs);
  return hold?.reason ?? backoffReason(task) ?? heldUpdateOf(view, task);
}
