import { TaskState, taskStateName } from '../../../proto/gen/objects.ts';
import { healthOf, describeImpairment } from '../../lifecycle/node-health.ts';
import { startAdvancedAtMs } from '../../lifecycle/start-progress.ts';
import { isDrainMove, nodeAwaitedByDrain } from '../../orchestrator/move/drain-order.ts';
import { slotIdOf, slotIn } from '../../orchestrator/slot/slot.ts';
import { nodeNameOf } from '../../specs/nodes/names.ts';
import { unreadinessOf } from '../../specs/tasks/readiness.ts';
import { lastExitOf } from '../../specs/tasks/exits.ts';
import { endedByItself } from '../../specs/tasks/serving.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isUp, shownState, taskError } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { endOf } from './waits.ts';

/** How long a start without progress counts as normal. */
const startMs = 300_000;

/** Says why a drain cannot replace a last serving replica. Undefined for any other task, and while the replacement starts normally. */
export function drainObstacle(view: StoreView, task: TaskRow, nowMs: number): string | undefined {
  if (!isDrainMove(task) || !isUp(task) || task.desiredState !== TaskState.running)
    return undefined;
  const node = nodeAwaitedByDrain(view, task);
  if (node === undefined) return undefined;
  if (healthOf(node) !== 'healthy')
    return `its replacement needs ${nodeNameOf(view, node.id)}, but ${describeImpairment(node) || 'that node does not answer'}`;
  const tries = slotIn(view, task.serviceId, slotIdOf(task)).tasks.filter(
    (one) => one.id !== task.id && one.createdAtMs >= (task.move?.sinceMs ?? 0),
  );
  const last = tries.at(-1);
  const ended = (last && lastExitOf(last)) ?? tries.findLast(endedByItself);
  if (ended !== undefined) return `its replacement ${endOf(view, ended)}`;
  const unready = last && unreadinessOf(last);
  const error = unready?.isLasting === true ? unready.text : last && taskError(last, view);
  if (error) return `its replacement does not start: ${error}`;
  const isLate =
    last !== undefined && nowMs - Math.max(last.createdAtMs, startAdvancedAtMs(last)) > startMs;
  return isLate ? `its replacement is still ${taskStateName(shownState(last))}` : undefined;
}
