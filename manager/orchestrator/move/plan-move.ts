import { newTaskMove, type TaskMove } from '../../../proto/gen/objects.ts';
import type { DecideTime } from '../../store/decider.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced, isUp } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeLoss } from '../../lifecycle/course.ts';
import { earlier, remainingMs } from '../slot/decision-time.ts';
import type { Freshness } from '../slot/freshness.ts';
import { isWanted, type Slot } from '../slot/slot.ts';
import { isDrainMove, msKeptForDrain } from './drain-order.ts';

/** How long a rebalance waits for a replacement to run. The old task serves meanwhile. */
const rebalanceStartMs = 300_000;
/** How long a replacement waits for the scheduler to confirm the node that a rebalance chose. */
const confirmMs = 10_000;

/** The move decider's action in one slot, applied atomically. */
export interface MoveStep {
  readonly reason: string;
  /** Tasks to shut down. */
  readonly stop: readonly TaskRow[];
  /** A task that keeps running, and its new move; undefined ends the move. */
  readonly mark?: { readonly task: TaskRow; readonly move: TaskMove | undefined };
  /** True to create a task that the scheduler may place on any node. */
  readonly create?: boolean;
}

export interface MoveInput {
  readonly view: StoreView;
  readonly slot: Slot;
  readonly freshness: Freshness;
}

export interface MovePlan {
  readonly step?: MoveStep;
  /** When to reconcile the slot again even without a change, on the `nowMs` clock. */
  readonly wakeAtMs?: number | undefined;
}

/**
 * Decides the next step of moving a replica to another node, start-first.
 *
 * The old task carries the move, so a new leader resumes it. The old task stops once its
 * replacement runs. If that takes too long, a drain leaves the old task to the restart decider,
 * which stops it, and a rebalance stops the replacement instead.
 */
export function planMove(input: MoveInput, now: DecideTime): MovePlan {
  const { view, slot } = input;
  const live = slot.tasks.filter(isLive);
  const old = live.find((task) => task.move !== undefined || msKeptForDrain(view, task, now) > 0);
  if (old !== undefined && live.some((task) => canTakeOver(input, { task, old }, now)))
    return { step: { reason: 'replacement is running', stop: [old] } };
  if (old !== undefined && nodeLoss(view, old) === undefined) return planOptional(input, old, now);
  const step = old !== undefined && drainStep(input, old, now);
  return step ? { step } : planUnconfirmed(input, now);
}

/** True when the task waits for the scheduler to confirm the node that a rebalance chose for it. */
export function isUnconfirmed(task: TaskRow): boolean {
  return task.slot > 0 && task.nodeId !== '' && !isPlaced(task) && isLive(task);
}

function canTakeOver(
  { view, freshness }: MoveInput,
  { task, old }: { readonly task: TaskRow; readonly old: TaskRow },
  now: DecideTime,
): boolean {
  if (task === old || !isUp(task)) return false;
  // An update is about to stop an older task that is outdated.
  if (task.createdAtMs < old.createdAtMs && freshness.isStale(task)) return false;
  return nodeLoss(view, task) === undefined || msKeptForDrain(view, task, now) > 0;
}

/**
 * Begins the move off a drained node. It creates one replacement, unless the slot has one. The
 * restart policy decides what happens if that fails. A replacement whose spec was rolled back does
 * not count.
 */
function drainStep(input: MoveInput, old: TaskRow, now: DecideTime): MoveStep | undefined {
  const { view, slot, freshness } = input;
  if (msKeptForDrain(view, old, now) === 0) return undefined;
  const begun = isDrainMove(old) ? old.move : undefined;
  const wasTried = (task: TaskRow): boolean =>
    task.createdAtMs >= (begun?.sinceMs ?? Infinity) &&
    (freshness.isStale(old) || !freshness.isStale(task));
  const create = !slot.tasks.some((task) => task !== old && (isWanted(task) || wasTried(task)));
  if (begun !== undefined && !create) return undefined;
  const move = begun ?? newTaskMove({ sinceMs: now.clusterMs });
  return { reason: 'node is drained', stop: [], mark: { task: old, move }, create };
}

/**
 * Handles a move whose old task may stay where it is. It is cancelled when the node is no longer
 * drained, or when the replacement of a rebalance fails or takes too long.
 */
function planOptional({ slot, freshness }: MoveInput, old: TaskRow, now: DecideTime): MovePlan {
  const others = slot.tasks.filter((task) => task !== old && isWanted(task));
  const [replacement] = others;
  if (old.move?.byRebalance === true && replacement !== undefined) {
    const delayMs = isUnconfirmed(replacement) ? confirmMs : rebalanceStartMs;
    const waitMs = remainingMs({ sinceMs: old.move.sinceMs, delayMs }, now);
    if (waitMs > 0) return { wakeAtMs: now.nowMs + waitMs };
  }
  // A task that brings a new spec to the slot belongs to the update.
  const isOutdated = freshness.isStale(old);
  const stop = others.filter((task) => !isOutdated || freshness.isStale(task));
  return { step: { reason: 'move cancelled', stop, mark: { task: old, move: undefined } } };
}

/** Lets the scheduler choose the node if the chosen one refuses a replacement that the slot needs. */
function planUnconfirmed({ view, slot }: MoveInput, now: DecideTime): MovePlan {
  let wakeAtMs: number | undefined;
  for (const task of slot.tasks.filter(isUnconfirmed)) {
    if (nodeLoss(view, task) !== undefined) continue;
    const waitMs = remainingMs({ sinceMs: task.createdAtMs, delayMs: confirmMs }, now);
    const create = task === slot.tasks.at(-1);
    if (waitMs === 0) return { step: { reason: 'chosen node has no room', stop: [task], create } };
    wakeAtMs = earlier(wakeAtMs, now.nowMs + waitMs);
  }
  return { wakeAtMs };
}
