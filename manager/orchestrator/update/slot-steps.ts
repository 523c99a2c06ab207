import { TaskState } from '../../../proto/gen/objects.ts';
import { UpdateOrder } from '../../../proto/gen/specs.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced, isUp } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { isStillStopping } from '../restart/plan-restart.ts';
import type { Slot } from '../slot/slot.ts';
import type { SlotProgress } from './slot-progress.ts';
import { mustStop } from '../../lifecycle/overlap.ts';

/** An update's action in one slot, applied atomically. */
export interface UpdateStep {
  readonly slot: Slot;
  /** Tasks to shut down. */
  readonly stop: readonly TaskRow[];
  /**
   * Desired state of the new task, if any: `running` starts it at once, `ready` makes it wait for
   * the old task to stop.
   */
  readonly create: 'running' | 'ready' | undefined;
}

/**
 * Creates the slot's new task, and shuts down the old one at once unless the order is start-first.
 */
export function replaceStep(
  view: StoreView,
  progress: SlotProgress,
  order: UpdateOrder,
): UpdateStep {
  const { slot, stale } = progress;
  if (order === UpdateOrder.startFirst) {
    const kept = keptDuringStart(stale);
    return { slot, stop: stale.filter((task) => task !== kept), create: 'running' };
  }
  const isStopping = slot.tasks.some((task) =>
    stale.includes(task) ? mustStop(view, task) : isStillStopping(view, task),
  );
  return { slot, stop: stale, create: isStopping ? 'ready' : 'running' };
}

/**
 * Picks the one old task that keeps serving while the new one starts: a running one if possible,
 * otherwise a live one. A slot never runs more than two tasks.
 */
function keptDuringStart(stale: readonly TaskRow[]): TaskRow | undefined {
  const running = stale.filter(isUp);
  return running.find(({ move }) => move?.standIn !== true) ?? running[0] ?? stale.find(isLive);
}

/**
 * Returns the tasks that a start-first update created next to an old task but that have not
 * started, after the order changed to stop-first.
 *
 * These tasks would start without waiting, and a desired state cannot move backwards. They are
 * therefore shut down and the slot is updated again.
 */
export function prematureTasks(
  { fresh, stale }: SlotProgress,
  order: UpdateOrder,
): readonly TaskRow[] {
  if (order !== UpdateOrder.stopFirst || fresh.length + stale.length < 2) return [];
  // The second task of a slot that is being moved with its old spec is not the update's.
  if (fresh.length === 0 && stale.some(({ move }) => move !== undefined)) return [];
  const kept = keptDuringStart(stale.filter(isPlaced));
  if (kept === undefined || fresh.some(hasStarted)) return [];
  return [...stale, ...fresh].filter((task) => task !== kept && !hasStarted(task));
}

/**
 * Shuts down the old task in each slot whose new task is running, or whose order is stop-first.
 * Premature tasks are shut down instead, where there are any.
 */
export function finishSteps(
  slots: readonly SlotProgress[],
  order: UpdateOrder,
): readonly UpdateStep[] {
  return slots.flatMap((progress) => {
    const { slot, fresh, stale } = progress;
    const premature = prematureTasks(progress, order);
    if (premature.length > 0) return [{ slot, stop: premature, create: undefined }];
    if (stale.length === 0 || (fresh.length === 0 && !progress.isDone)) return [];
    const isOver = progress.isDone || order === UpdateOrder.stopFirst || fresh.some(isUp);
    return isOver ? [{ slot, stop: stale, create: undefined }] : [];
  });
}

/**
 * Reduces each slot of a paused update to one task: the new one if it is running, otherwise the old
 * one. Both tasks may be old if this update interrupted another. A slot whose task is being moved
 * is left to the move decider.
 *
 * @param prefersOld keeps an old task that runs, because the new one may be up only between two exits
 */
export function settleSteps(
  slots: readonly SlotProgress[],
  prefersOld: boolean,
): readonly UpdateStep[] {
  return slots
    .filter(({ fresh, stale }) => fresh.length + stale.length > 1)
    .filter(({ fresh, stale }) => ![...fresh, ...stale].some(({ move }) => move !== undefined))
    .map(({ slot, fresh, stale }) => {
      const kept =
        (prefersOld ? [...stale, ...fresh] : fresh).find(isUp) ??
        keptDuringStart(stale) ??
        fresh[0];
      return {
        slot,
        stop: [...stale, ...fresh].filter((task) => task !== kept),
        create: undefined,
      };
    });
}

function hasStarted(task: TaskRow): boolean {
  return task.reportedState >= TaskState.starting;
}
