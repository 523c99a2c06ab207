import { newTaskMove } from '../../../proto/gen/objects.ts';
import type { DecideTime } from '../../store/decider.ts';
import type { NodeRow, TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced, isUp } from '../../store/task-state.ts';
import { courseOf, needsStandIn, nodeLoss } from '../../lifecycle/course.ts';
import { earlier, remainingMs } from '../slot/decision-time.ts';
import type { SlotInput } from '../slot/freshness.ts';
import { isWanted } from '../slot/slot.ts';
import { isDrainMove, msKeptForDrain } from './drain-order.ts';
import { isOfMove, lacksReplacement, type MovePlan, type MoveStep } from './move-step.ts';
import { planReturn, planStandIn } from './stand-in.ts';
import { deadlines } from '../../deadlines.ts';
import { healthOf, isStalled } from '../../lifecycle/node-health.ts';
import { startAdvancedAtMs } from '../../lifecycle/start-progress.ts';
import { hasRoom } from '../../scheduler/has-room.ts';
import { isDown } from '../../store/node-status.ts';
import { isStopped } from '../../store/replicas.ts';

export function planMove(input: SlotInput, now: DecideTime): MovePlan {
  const own = planRunning(input, now);
  if (own.step !== undefined) return own;
  const other = planUnstarted(input, now);
  return { ...other, wakeAtMs: earlier(own.wakeAtMs, other.wakeAtMs) };
}

/**
 * Decides the next step of moving a replica to another node, start-first.
 *
 * The old task carries the move, so a new leader resumes it. The old task stops once its
 * replacement runs. If that takes too long, a drain leaves the old task to the restart decider,
 * which stops it, and a rebalance stops the replacement instead.
 */
function planRunning(input: SlotInput, now: DecideTime): MovePlan {
  const { view, slot } = input;
  const live = slot.tasks.filter(isLive);
  const old = live.find((task) => task.move !== undefined || msKeptForDrain(view, task, now) > 0);
  const first = old ?? live[0];
  if (first !== undefined && needsStandIn(view, first)) return planStandIn(input, first, now);
  if (old?.move?.standIn === true) return planReturn(input, old, now);
  if (old !== undefined && live.some((task) => canTakeOver(input, { task, old }, now)))
    return { step: { reason: 'replacement is running', stop: [old] } };
  if (old !== undefined && nodeLoss(view, old) === undefined) return planOptional(input, old, now);
  const step = old !== undefined && drainStep(input, old, now);
  return step ? { step } : planUnconfirmed(input, now);
}

/** Gives up a task that an impaired node has not started, once a healthy node can take its replacement. */
function planUnstarted({ view, service, slot }: SlotInput, now: DecideTime): MovePlan {
  const task = slot.tasks.findLast(isLive);
  if (task === undefined || courseOf(view, task).cause !== 'impaired') return {};
  if (isStopped(service.current.spec)) return {};
  // The scheduler has had the choice, and has found the healthy nodes worse than this slow one.
  const before = slot.tasks[slot.tasks.indexOf(task) - 1];
  const wasMoved = before?.move !== undefined && before.runningSinceMs === 0;
  if (wasMoved && !isStalled(view.node(task.nodeId))) return {};
  const delayMs = deadlines.impairedStartMs;
  const waitMs = remainingMs({ sinceMs: task.placedAtMs, delayMs }, now);
  const takesIt = (node: NodeRow): boolean =>
    healthOf(node) === 'healthy' && hasRoom(view, service, { nodeId: node.id, without: [] });
  if (waitMs > 0 || !view.nodes().some(takesIt))
    return { wakeAtMs: now.nowMs + (waitMs || delayMs) };
  return { step: { reason: 'node is impaired', stop: [task], create: true, continues: task } };
}

/** True when the task waits for the scheduler to confirm the node that a rebalance chose for it. */
export function isUnconfirmed(task: TaskRow): boolean {
  return task.slot > 0 && task.nodeId !== '' && !isPlaced(task) && isLive(task);
}

function canTakeOver(
  { view, freshness }: SlotInput,
  { task, old }: { readonly task: TaskRow; readonly old: TaskRow },
  now: DecideTime,
): boolean {
  if (task === old || !isUp(task) || isDown(view.node(task.nodeId))) return false;
  // An update is about to stop an older task that is outdated.
  if (task.createdAtMs < old.createdAtMs && freshness.isStale(task)) return false;
  return nodeLoss(view, task) === undefined || msKeptForDrain(view, task, now) > 0;
}

/** Begins the move off a drained node. */
function drainStep(input: SlotInput, old: TaskRow, now: DecideTime): MoveStep | undefined {
  if (msKeptForDrain(input.view, old, now) === 0) return undefined;
  const begun = isDrainMove(old) ? old.move : undefined;
  const create = lacksReplacement(input, old, begun);
  if (begun !== undefined && !create) return undefined;
  const move = begun ?? newTaskMove({ sinceMs: now.clusterMs });
  return { reason: 'node is drained', stop: [], mark: { task: old, move }, create };
}

/**
 * Handles a move whose old task may stay where it is. It is cancelled when the node is no longer
 * drained, or when the replacement of a rebalance fails or takes too long.
 */
function planOptional(input: SlotInput, old: TaskRow, now: DecideTime): MovePlan {
  const others = input.slot.tasks.filter((task) => task !== old && isWanted(task));
  const [replacement] = others;
  if (old.move?.byRebalance === true && replacement !== undefined) {
    const delayMs = isUnconfirmed(replacement)
      ? deadlines.chosenNodeMs
      : deadlines.rebalanceStallMs;
    const sinceMs = Math.max(old.move.sinceMs, startAdvancedAtMs(replacement));
    const waitMs = remainingMs({ sinceMs, delayMs }, now);
    if (waitMs > 0) return { wakeAtMs: now.nowMs + waitMs };
  }
  const stop = others.filter((task) => isOfMove(input, task, old));
  return { step: { reason: 'move cancelled', stop, mark: { task: old, move: undefined } } };
}

/** Lets the scheduler choose the node if the chosen one refuses a replacement that the slot needs. */
function planUnconfirmed({ view, slot }: SlotInput, now: DecideTime): MovePlan {
  let wakeAtMs: number | undefined;
  for (const task of slot.tasks.filter(isUnconfirmed)) {
    if (nodeLoss(view, task) !== undefined) continue;
    const waitMs = remainingMs({ sinceMs: task.createdAtMs, delayMs: deadlines.chosenNodeMs }, now);
    const create = task === slot.tasks.at(-1);
    if (waitMs === 0) return { step: { reason: 'chosen node has no room', stop: [task], create } };
    wakeAtMs = earlier(wakeAtMs, now.nowMs + waitMs);
  }
  return { wakeAtMs };
}
