import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeNameOf } from '../nodes/names.ts';
import { shownSlot } from '../services/job.ts';

/**
 * `web.3`, or `web.NODE` where `service ps` shows the node's id: for a task of a global service, and for
 * slot 0 of a replicated job once it has a node.
 */
export function taskName(
  view: StoreView,
  task: TaskRow,
  nameOfNode = (id: string): string => nodeNameOf(view, id),
): string {
  const slot = shownSlot(task);
  const isByNode = slot === 0 && task.nodeId !== '';
  return `${task.revision.spec.name}.${isByNode ? nameOfNode(task.nodeId) : slot}`;
}
