import { asId } from '../../../common/pure/ids.ts';
import {
  MoveState,
  TaskState,
  taskStateName,
  type PlannedMove,
} from '../../../proto/gen/objects.ts';
import type { DrainedTask, RebalanceMove, RebalanceReport } from '../../../proto/http/moves.ts';
import { whyStopsFirst } from '../../orchestrator/move/drain-order.ts';
import { isWanted, slotIdOf, slotIn } from '../../orchestrator/slot/slot.ts';
import { taskName } from '../../specs/tasks/task-name.ts';
import type { RebalancePlan } from '../../volumes/placement/rebalance-plan.ts';
import { compareText } from '../../store/order.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../store/rows.ts';
import { isPlaced, isTerminal, taskError, shownState, isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { isStoppedForReboot } from '../../specs/tasks/exits.ts';
import { isDown } from '../../store/node-status.ts';
import { drainObstacle } from '../../reports/explain/drain-wait.ts';
import { courseOf } from '../../lifecycle/course.ts';
import { fitsElsewhere } from '../../lifecycle/in-place.ts';
import { whyKept } from '../../lifecycle/kept-database.ts';
import { awaitedByDrain } from '../../operations/turns.ts';

const stateNames: Readonly<Record<MoveState, RebalanceMove['State']>> = {
  [MoveState.moveWaiting]: 'waiting',
  [MoveState.moveStarted]: 'started',
  [MoveState.moveDone]: 'done',
  [MoveState.moveFailed]: 'failed',
  [MoveState.moveSkipped]: 'skipped',
};

/** A rebalance plan as the API shows it, sorted by name. */
export function rebalanceReport(view: StoreView, plan: RebalancePlan): RebalanceReport {
  const byService = (left: { Service: string }, right: { Service: string }): number =>
    compareText(left.Service, right.Service);
  return {
    Moves: [...plan.moves]
      .flatMap(([service, moves]) => moveViews(view, service, moves))
      .toSorted(byService),
    NotMoved: [...plan.notMoved]
      .map(([{ current }, reason]) => ({ Service: current.spec.name, Reason: reason }))
      .toSorted(byService),
    Nodes: plan.nodes
      .map(({ node, before, after }) => ({
        Node: nodeName(view, node.id),
        Before: before,
        After: after,
      }))
      .toSorted((left, right) => compareText(left.Node, right.Node)),
  };
}

/** A service's planned moves as the API shows them. */
export function moveViews(
  view: StoreView,
  service: ServiceRow,
  moves: readonly PlannedMove[],
): readonly RebalanceMove[] {
  return moves.map((move) => ({
    Service: service.current.spec.name,
    Slot: move.slot,
    TaskID: move.taskId,
    From: nodeName(view, move.fromNodeId),
    To: nodeName(view, move.toNodeId),
    State: stateNames[move.state],
    Message: move.message,
  }));
}

/** The node's tasks with what a drain does, or has done, to each; sorted by name. */
export function drainedTasks(view: StoreView, node: NodeRow): readonly DrainedTask[] {
  return view
    .tasksOfNode(node.id)
    .filter(isPlaced)
    .map((task): DrainedTask => {
      const { name } = task.revision.spec;
      const replacement = replacementOf(view, task);
      return {
        ID: task.id,
        Name: task.slot === 0 ? name : taskName(view, task),
        StopsFirst: task.move === undefined ? (whyStopsFirst(view, task) ?? '') : '',
        ...(courseOf(view, task).cause === 'stopsLast' && { StopsLast: true }),
        State: stateOf(task, node),
        Obstacle: drainObstacle(view, task, view.clusterMs),
        Stays: whyKept(view, task),
        ...(isLive(task) && !fitsElsewhere(view, task) && { LacksNode: true }),
        Awaits:
          isLive(task) && !task.move && !isDown(node)
            ? awaitedByDrain(view, node.id, view.service(task.serviceId))?.title
            : undefined,
        ...(replacement && { Replacement: replacement }),
      };
    })
    .toSorted((left, right) => compareText(left.Name, right.Name));
}

/** Skips the replacement of an earlier move that was cancelled. */
function replacementOf(view: StoreView, task: TaskRow): DrainedTask['Replacement'] {
  if (task.slot === 0 || (isWanted(task) && task.move === undefined)) return undefined;
  const { tasks } = slotIn(view, task.serviceId, slotIdOf(task));
  const newest = tasks.at(-1);
  if (newest === undefined || newest === task) return undefined;
  // While a failed replacement is being restarted, its error is on the previous task.
  const previous = tasks.at(-2);
  const isRetry = newest.desiredState === TaskState.ready && previous !== task;
  return {
    Node: nodeName(view, newest.nodeId),
    State: taskStateName(shownState(newest)).toLowerCase(),
    Error: taskError(newest, view) || (isRetry ? (previous?.error ?? '') : ''),
  };
}

function stateOf(task: TaskRow, node: NodeRow): DrainedTask['State'] {
  if (isWanted(task)) return isStoppedForReboot(task) ? 'stopped' : 'active';
  if (isTerminal(task)) return 'stopped';
  return isDown(node) ? 'unknown' : 'stopping';
}

function nodeName(view: StoreView, nodeId: string): string {
  return view.node(asId<'node'>(nodeId))?.status.description?.hostname || nodeId;
}
