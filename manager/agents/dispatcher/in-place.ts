import type { NodeId } from '../../../common/pure/ids.ts';
import { windowStartMs } from '../../../common/pure/restart-rules.ts';
import { newInPlaceRestarts, type InPlaceRestarts } from '../../../proto/gen/dispatcher.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { hasOtherNode, isSuspended, restartsInPlace } from '../../volumes/rules/in-place.ts';
import { asksForReboot } from '../../volumes/rules/reboot.ts';
import { earlierAttempts } from '../../orchestrator/restart/policy.ts';
import { slotIdOf, slotIn } from '../../orchestrator/slot/slot.ts';
import type { StoreEvent } from '../../store/events.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';

/** The part of an assignment that lets the node restart the container. It is sent again after each exit. */
export function inPlaceOf(view: StoreView, task: TaskRow): InPlaceRestarts | undefined {
  if (!restartsInPlace(view, task)) return undefined;
  const slot = slotIn(view, task.serviceId, slotIdOf(task));
  const fromMs = windowStartMs(task.revision.spec.task?.restart, view.clusterMs);
  return newInPlaceRestarts({
    earlierAttempts: earlierAttempts(slot, task, fromMs),
    delayMs: task.delayMs,
    mayLeave: task.restart !== undefined && hasOtherNode(view, task),
    suspended: isSuspended(view, task),
  });
}

/** True for an event that changes `inPlaceOf` for tasks that the node already has. */
export function changesInPlace({ table, key, before, after }: StoreEvent, nodeId: NodeId): boolean {
  if (before === undefined || after === undefined) return false;
  if (table === Table.clusters) return before.lifecycle.level !== after.lifecycle.level;
  if (table === Table.stacks)
    return before.releases.history.length === 0 && after.releases.history.length > 0;
  if (table !== Table.nodes || key !== nodeId) return false;
  return (
    asksForReboot(before.spec) !== asksForReboot(after.spec) ||
    before.status.description?.levelMax !== after.status.description?.levelMax
  );
}
