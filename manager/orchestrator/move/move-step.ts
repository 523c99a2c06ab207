import type { TaskMove } from '../../../proto/gen/objects.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { SlotInput } from '../slot/freshness.ts';
import { isWanted } from '../slot/slot.ts';

/** The move decider's action in one slot, applied atomically. */
export interface MoveStep {
  readonly reason: string;
  /** Tasks to shut down. */
  readonly stop: readonly TaskRow[];
  /** Tasks to shut down and to drop from the slot's history. */
  readonly remove?: readonly TaskRow[];
  /** A task that keeps running, and its new move; undefined ends the move. */
  readonly mark?: { readonly task: TaskRow; readonly move: TaskMove | undefined };
  /** True to create a task that the scheduler may place on any node. */
  readonly create?: boolean;
  /** The new task takes over this task's restart delay, and its part in an update. */
  readonly continues?: TaskRow;
}

export interface MovePlan {
  readonly step?: MoveStep;
  /** When to reconcile the slot again even without a change, on the `nowMs` clock. */
  readonly wakeAtMs?: number | undefined;
}

/**
 * True when the slot has no second task, and has had none since `begun`. The restart policy decides
 * what follows one that failed. One whose spec was rolled back does not count.
 */
export function lacksReplacement(
  { slot, freshness }: SlotInput,
  old: TaskRow,
  begun: TaskMove | undefined,
): boolean {
  const wasTried = (task: TaskRow): boolean =>
    task.createdAtMs >= (begun?.sinceMs ?? Infinity) &&
    (freshness.isStale(old) || !freshness.isStale(task));
  return !slot.tasks.some((task) => task !== old && (isWanted(task) || wasTried(task)));
}

/** False for a task that brings a new spec to the slot of `old`, and therefore belongs to the update. */
export function isOfMove({ freshness }: SlotInput, task: TaskRow, old: TaskRow): boolean {
  return task !== old && (!freshness.isStale(old) || freshness.isStale(task));
}
