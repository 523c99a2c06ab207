import { splitStatusMessage } from '../../common/pure/older-texts.ts';
import type { ServiceRow } from '../store/rows.ts';
import { isLive } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';

/** Names the shipped files that a node has not updated, because a container had changed them. */
export function fileConflictOf(view: StoreView, service: ServiceRow): string | undefined {
  const notice = view
    .tasksOfService(service.id)
    .filter((task) => isLive(task))
    .map((task) => task.notice || splitStatusMessage(task.message).notice)
    .find(Boolean);
  return notice && `files of ${service.current.spec.name} were ${notice}`;
}

/** The conflict as a warning of a plan or a verdict. */
export function conflictWarning(
  view: StoreView,
  service: ServiceRow | undefined,
): string | undefined {
  const conflict = service && fileConflictOf(view, service);
  return conflict && `${conflict}; "shoal status" says how to apply your edit`;
}
