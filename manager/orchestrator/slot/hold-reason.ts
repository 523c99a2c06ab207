import { TaskState } from '../../../proto/gen/objects.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isLive, taskError } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { backoffReason } from '../restart/backoff.ts';
import { heldMessage } from '../update/held-update.ts';
import { awaitsRestart } from '../../specs/tasks/exits.ts';
import { bareMessage } from '../../../common/pure/docker/health-note.ts';
import { dataHoldOf } from '../../lifecycle/destination.ts';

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
export function heldUpdateOf(view: StoreView, task: TaskRow): string | undefined {
  if (task.reportedState !== TaskState.running || !isLive(task)) return undefined;
  const status = view.service(task.serviceId)?.lifecycle;
  return task.revision.version < (status?.specVersion ?? 0) ? heldMessage(status) : undefined;
}
