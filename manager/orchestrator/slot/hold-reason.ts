import { TaskState } from '../../../proto/gen/objects.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced, taskError } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { backoffReason } from '../restart/backoff.ts';
import { heldMessage } from '../update/held-update.ts';
import { awaitsRestart } from '../../specs/exits.ts';
import { bareMessage } from '../../../common/pure/health-note.ts';
import { dataHoldOf } from '../../lifecycle/destination.ts';
import { startHold } from '../../operations/turns.ts';

/**
 * Returns why a task is deliberately held back, or undefined: it waits for a dependency, it backs
 * off in a crash loop, or it keeps running because its update waits for a dependency.
 *
 * For an unassigned task this may scan the tasks of its service and of the dependencies. The
 * dependency's reason is the same for all unassigned tasks of a service.
 */
export function holdReason(view: StoreView, task: TaskRow, clusterMs: number): string | undefined {
  const service = isLive(task) && !isPlaced(task) ? view.service(task.serviceId) : undefined;
  const hold = service && startHold(view, service, task.revision, clusterMs);
  return hold?.reason ?? backoffReason(task) ?? heldUpdateOf(view, task);
}

/** The text of the ERROR column of `docker service ps`. It takes constant time unless the task waits for a volume. */
export function shownError(task: TaskRow, view: StoreView): string {
  const error = dataHoldOf(view, task) ?? taskError(task, view);
  const held = restartHold(task) ?? backoffReason(task) ?? heldUpdateOf(view, task);
  if (held === undefined) return error;
  return error === '' ? held : `${error}; ${held}`;
}

/** What the node says a stopped container waits for. */
function restartHold(task: TaskRow): string | undefined {
  return awaitsRestart(task) ? bareMessage(task) : undefined;
}

/** The message of a held update, for a running task from before that update. */
function heldUpdateOf(view: StoreView, task: TaskRow): string | undefined {
  if (task.reportedState !== TaskState.running || !isLive(task)) return undefined;
  const status = view.service(task.serviceId)?.lifecycle;
  return task.revision.version < (status?.specVersion ?? 0) ? heldMessage(status) : undefined;
}
