import type { NodeId } from '../../../common/pure/ids.ts';
import { UpdateOrder } from '../../../proto/gen/specs.ts';
import type { DecideTime } from '../../store/decider.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { isPlaced, isTerminal, isUnplaced, taskError } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { isStillStopping } from '../restart/plan-restart.ts';
import { remainingMs } from '../slot/decision-time.ts';
import type { SlotProgress } from './slot-progress.ts';

/**
 * Time the scheduler gets to use the resources freed by a stopped task before a pending task counts
 * as stuck.
 */
const placingMs = 2000;

/** Asks the scheduler's filters whether a node would take a task of the service's current spec once the tasks `without` have ended. */
export type RoomCheck = (
  view: StoreView,
  service: ServiceRow,
  place: { readonly nodeId: NodeId; readonly without: readonly TaskRow[] },
) => boolean;

export interface PendingInput {
  readonly view: StoreView;
  readonly service: ServiceRow;
  readonly slots: readonly SlotProgress[];
  readonly hasRoom: RoomCheck;
}

/**
 * True when none of the slot's outdated tasks is assigned to a node, so replacing them causes no
 * downtime.
 */
export function isIdle({ stale }: SlotProgress): boolean {
  return stale.length > 0 && !stale.some(isPlaced);
}

/** True when the scheduler has found no node for the slot's new task. */
export function isPending(view: StoreView, { fresh }: SlotProgress): boolean {
  return (
    fresh.length > 0 && fresh.every((task) => isUnplaced(task) && taskError(task, view) !== '')
  );
}

/**
 * Returns the time until the service's pending tasks count as stuck. Infinite while one of its
 * tasks is stopping, since that frees resources.
 */
export function msUntilStuck({ view, slots }: PendingInput, now: DecideTime): number {
  let sinceMs = 0;
  for (const { slot } of slots) {
    for (const task of slot.tasks) {
      if (isStillStopping(view, task)) return Infinity;
      if (isUnplaced(task)) sinceMs = Math.max(sinceMs, task.createdAtMs);
      else if (task !== slot.tasks.at(-1)) sinceMs = Math.max(sinceMs, task.appliedAtMs);
    }
  }
  return remainingMs({ sinceMs, delayMs: placingMs }, now);
}

/**
 * Returns the due slots that may overtake stuck ones without costing the service a replica: all
 * idle slots, and up to `count` slots whose node has capacity for the new task. An idle slot is
 * among the latter while its task on a lost node may still run.
 */
export function passingSlots(
  { view, service, hasRoom }: PendingInput,
  due: readonly SlotProgress[],
  { count, order }: { readonly count: number; readonly order: UpdateOrder },
): readonly SlotProgress[] {
  const { vacant = [], lost = [] } = Object.groupBy(due.filter(isIdle), ({ slot }) =>
    slot.tasks.some((task) => isPlaced(task) && !isTerminal(task)) ? 'lost' : 'vacant',
  );
  const passing = lost.slice(0, count);
  const full = new Set<string>();
  for (const progress of due) {
    if (passing.length >= count) break;
    const old = progress.stale.find(isPlaced);
    if (old === undefined) continue;
    const key = `${old.nodeId}/${old.revision.version}`;
    if (full.has(key)) continue;
    const without = order === UpdateOrder.stopFirst ? progress.stale : [];
    if (hasRoom(view, service, { nodeId: old.nodeId, without })) passing.push(progress);
    else full.add(key);
  }
  return [...vacant, ...passing];
}
