// Which tasks a stopped service keeps. No decider creates one for it.
import { TaskState } from '../../../proto/gen/objects.ts';
import type { Draft } from '../../store/decider.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { keepsContainer } from '../../lifecycle/in-place.ts';
import { isRebooting } from '../../specs/nodes/reboot.ts';
import { inChunks } from '../slot/chunks.ts';
import { putDesired, readServiceSpec } from '../slot/drafts.ts';
import type { Slot } from '../slot/slot.ts';
import { nodeLoss } from '../../lifecycle/course.ts';

/** Removes the slot's tasks, except those whose container can start again where it is. A start fills the slots that are then free. */
export function clearStoppedSlot(
  view: StoreView,
  service: ServiceRow,
  { tasks }: Slot,
): readonly Draft[] {
  const steps = tasks
    .filter((task) => task.desiredState < TaskState.remove && !staysStopped(view, task))
    .map((task) => ({ ops: [putDesired(task, { state: TaskState.remove })], reads: [] }));
  return inChunks(steps, { reason: 'scale down', reads: [readServiceSpec(service.id, service)] });
}

function staysStopped(view: StoreView, task: TaskRow): boolean {
  if (task.reportedState < TaskState.starting || !keepsContainer(view, task)) return false;
  const loss = nodeLoss(view, task);
  return loss === undefined || loss === 'down' || isRebooting(view.node(task.nodeId));
}
