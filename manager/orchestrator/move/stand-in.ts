// A stand-in serves for a task on a suspect node, or for one that has died with its engine.
// If the node is given up, the restart decider ends the original, and the stand-in stays.
import { newTaskMove, TaskState } from '../../../proto/gen/objects.ts';
import { courseOf, nodeLoss } from '../../lifecycle/course.ts';
import { mayHaveStandIn } from '../../lifecycle/overlap.ts';
import { isServing, lacksEngine } from '../../specs/tasks/serving.ts';
import type { DecideTime } from '../../store/decider.ts';
import { isStopped } from '../../store/replicas.ts';
import type { TaskRow } from '../../store/rows.ts';
import { replacesLost, shouldRestart } from '../restart/policy.ts';
import { remainingMs } from '../slot/decision-time.ts';
import type { SlotInput } from '../slot/freshness.ts';
import { awaitsStopFirstUpdate } from './drain-order.ts';
import { isOfMove, lacksReplacement, type MovePlan } from './move-step.ts';
import { deadlines } from '../../deadlines.ts';
import { isLive } from '../../store/task-state.ts';

/** Marks the task, and starts a stand-in if that is safe and the restart policy would replace the task. */
export function planStandIn(input: SlotInput, old: TaskRow, now: DecideTime): MovePlan {
  const { view, service, slot } = input;
  const begun = old.move?.standIn === true ? old.move : undefined;
  if (isStopped(service.current.spec)) return {};
  const dead = slot.tasks.filter(
    (task) => isLive(task) && isOfMove(input, task, old) && courseOf(view, task).cause === 'dead',
  );
  // A stand-in that has died with its own engine would hold the slot until that node is given up.
  if (begun !== undefined && dead.length > 0)
    return {
      step: { reason: 'node is down', stop: [], remove: dead, create: true, continues: old },
    };
  if (!lacksReplacement(input, old, begun)) return {};
  const isOwed = replacesLost(service) || shouldRestart(slot, old, now.clusterMs);
  const create = isOwed && mayHaveStandIn(view, service, old);
  if (begun !== undefined && !create) return {};
  const start = { create, continues: old };
  if (create && awaitsStopFirstUpdate(view, service, old))
    return { step: { ...start, reason: 'node is down', stop: [old] } };
  const move = begun ?? newTaskMove({ sinceMs: now.clusterMs, standIn: true });
  return { step: { ...start, reason: 'node is silent', stop: [], mark: { task: old, move } } };
}

/**
 * Chooses between a task whose node has recovered and its stand-in. The original stays, unless only the stand-in works.
 * Needless stand-ins leave no history, because a slot's next task goes to the node of its last one for the sake of its data.
 */
export function planReturn(input: SlotInput, old: TaskRow, now: DecideTime): MovePlan {
  const { view, slot } = input;
  const loss = nodeLoss(view, old);
  if (loss !== undefined && loss !== 'drained') return {};
  const works = (task: TaskRow): boolean =>
    isServing(view, task) && !lacksEngine(view, task) && nodeLoss(view, task) === undefined;
  const later = slot.tasks.slice(slot.tasks.indexOf(old) + 1);
  if (later.some(works)) {
    const backMs = view.node(old.nodeId)?.updatedAtMs ?? 0;
    const waitMs = Math.min(
      remainingMs({ sinceMs: backMs, delayMs: deadlines.nodeReturnMs }, now),
      remainingMs({ sinceMs: old.move?.sinceMs ?? 0, delayMs: deadlines.standInMs }, now),
    );
    if (waitMs > 0) return { wakeAtMs: now.nowMs + waitMs };
    if (!works(old)) return { step: { reason: 'replacement is running', stop: [old] } };
  }
  const remove = later.filter(
    (task) => task.desiredState !== TaskState.remove && isOfMove(input, task, old),
  );
  const mark = { task: old, move: undefined };
  return { step: { reason: 'node has returned', stop: [], remove, mark } };
}
