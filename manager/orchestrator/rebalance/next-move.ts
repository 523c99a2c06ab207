import { asId } from '../../../common/pure/ids.ts';
import { MoveState, type PlannedMove, type ServiceRebalance } from '../../../proto/gen/objects.ts';
import type { DecideTime } from '../../store/decider.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import { isLive, isPlaced, taskError, isUp } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { remainingMs } from '../slot/decision-time.ts';
import { isWanted, noNode, slotIn } from '../slot/slot.ts';
import type { RoomCheck } from '../update/pending-slots.ts';
import { settingsOf } from '../update/update-config.ts';
import { whyUnsettled } from './movable.ts';

/** Keeps a task's error short, because it is stored with the plan. */
const messageLengthMax = 300;

export interface RebalanceInput {
  readonly view: StoreView;
  readonly service: ServiceRow;
  readonly rebalance: ServiceRebalance;
  readonly hasRoom: RoomCheck;
}

export type RebalanceStep =
  | { readonly kind: 'wait'; readonly wakeAtMs?: number }
  /** Store `moves`, in which `move` has started, and create the replacement of `task`. */
  | {
      readonly kind: 'start';
      readonly moves: readonly PlannedMove[];
      readonly move: PlannedMove;
      readonly task: TaskRow;
    }
  /** Store `moves`, in which some have ended. */
  | { readonly kind: 'record'; readonly moves: readonly PlannedMove[] };

/**
 * Decides the next step of a service's stored plan. Its tasks move one at a time, the update delay
 * apart. A failed move, a new spec or a task that stops running ends the rebalance.
 */
export function nextMove(input: RebalanceInput, now: DecideTime): RebalanceStep {
  const { view, service, rebalance, hasRoom } = input;
  const at = rebalance.moves.findIndex(({ state }) => state <= MoveState.moveStarted);
  const move = rebalance.moves[at];
  if (move === undefined) return { kind: 'wait' };
  const become = (state: MoveState, message = ''): readonly PlannedMove[] =>
    rebalance.moves.with(at, { ...move, state, message, sinceMs: now.clusterMs });
  const task = view.task(asId<'task'>(move.taskId));
  if (move.state === MoveState.moveStarted) {
    const outcome = outcomeOf(input, move, task);
    if (outcome === undefined) return { kind: 'wait' };
    if (outcome === '') return { kind: 'record', moves: become(MoveState.moveDone) };
    return skipRest(become(MoveState.moveFailed, outcome), 'an earlier move failed');
  }
  if (service.current.version !== rebalance.specVersion)
    return skipRest(rebalance.moves, 'the service was updated');
  const { delayMs } = settingsOf(view, service.current.spec, undefined);
  const waitMs = remainingMs({ sinceMs: rebalance.moves[at - 1]?.sinceMs ?? 0, delayMs }, now);
  if (waitMs > 0) return { kind: 'wait', wakeAtMs: now.nowMs + waitMs };
  const unsettled = whyUnsettled(view, service);
  if (unsettled !== undefined) return skipRest(rebalance.moves, unsettled);
  if (task === undefined || !isLive(task))
    return { kind: 'record', moves: become(MoveState.moveSkipped, 'the task has ended') };
  if (!hasRoom(view, service, { nodeId: asId<'node'>(move.toNodeId), without: [] }))
    return skipRest(rebalance.moves, 'a chosen node has no room any more');
  return { kind: 'start', moves: become(MoveState.moveStarted), move, task };
}

/** Returns why a started move failed, an empty string if it succeeded, or undefined while it runs. */
function outcomeOf(
  { view, service }: RebalanceInput,
  move: PlannedMove,
  old: TaskRow | undefined,
): string | undefined {
  if (old !== undefined && isWanted(old) && old.move !== undefined) return undefined;
  const { tasks } = slotIn(view, service.id, { number: move.slot, nodeId: noNode });
  const replacement = tasks.findLast(
    ({ id, nodeId, createdAtMs }) =>
      id !== move.taskId && nodeId === move.toNodeId && createdAtMs >= move.sinceMs,
  );
  if (replacement === undefined) return 'the replacement was removed';
  if (isLive(replacement)) return isUp(replacement) ? '' : undefined;
  const error = taskError(replacement, view) || replacement.explanation;
  if (error !== '') return error.slice(0, messageLengthMax);
  return isPlaced(replacement)
    ? 'the replacement did not start or did not keep running'
    : 'the node did not take the replacement';
}

function skipRest(moves: readonly PlannedMove[], message: string): RebalanceStep {
  const skip = (move: PlannedMove): PlannedMove =>
    move.state === MoveState.moveWaiting
      ? { ...move, state: MoveState.moveSkipped, message }
      : move;
  return { kind: 'record', moves: moves.map(skip) };
}
