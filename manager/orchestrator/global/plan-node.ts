import { TaskState } from '../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../proto/gen/specs.ts';
import { isReadyAndActive } from '../../lifecycle/node-health.ts';
import type { NodeRow, TaskRow } from '../../store/rows.ts';
import { isTerminal } from '../../store/task-state.ts';
import { isStillStopping } from '../restart/plan-restart.ts';
import { shouldRestart } from '../restart/policy.ts';
import type { SlotInput } from '../slot/freshness.ts';
import { isWanted, type Slot } from '../slot/slot.ts';
import { isDown, isDescribed } from '../../store/node-status.ts';
import { isParked } from '../../lifecycle/course.ts';

/** The action to take for one global service on one node. */
export type NodeStep =
  | { readonly kind: 'none' }
  /**
   * The node may not run the service, so its tasks are shut down. If the node has left the cluster,
   * they are removed along with their history.
   */
  | {
      readonly kind: 'stop';
      readonly tasks: readonly TaskRow[];
      readonly to: typeof TaskState.shutdown | typeof TaskState.remove;
    }
  /** The node needs a new task. `isWaiting` is true while an earlier task is still stopping. */
  | { readonly kind: 'create'; readonly isWaiting: boolean };

type StopStep = Extract<NodeStep, { readonly kind: 'stop' }>;

export interface NodeInput extends SlotInput {
  readonly node: NodeRow | undefined;
  readonly matches: (node: NodeRow) => boolean;
}

/**
 * Decides whether a node should have a task of a global service.
 *
 * A node that is removed, down, drained or fails the constraints loses its task, unless that `isParked`. A node that is
 * paused or not ready keeps its task but gets no new one. So does a node that may fail the
 * constraints only because its engine is unavailable.
 */
export function planNode(input: NodeInput): NodeStep {
  const { view, node, slot, matches } = input;
  if (node === undefined) return stop(slot.tasks, TaskState.remove);
  const wanted = slot.tasks.filter(isWanted);
  const isFit = matches(node);
  if (!isFit && isDescribed(node)) return stop(wanted, TaskState.shutdown);
  if (!mayKeep(node)) {
    const going = wanted.filter((task) => !isParked(view, task) || input.freshness.isStale(task));
    return stop(going, TaskState.shutdown);
  }
  if (wanted.length > 0 || !isFit || !isReadyAndActive(node) || hasEndedForGood(input)) return none;
  return { kind: 'create', isWaiting: slot.tasks.some((task) => isStillStopping(view, task)) };
}

const none: NodeStep = { kind: 'none' };

function stop(tasks: readonly TaskRow[], to: StopStep['to']): NodeStep {
  const going = tasks.filter((task) => task.desiredState < to);
  return going.length === 0 ? none : { kind: 'stop', tasks: going, to };
}

function mayKeep(node: NodeRow): boolean {
  return !isDown(node) && node.spec.availability !== NodeAvailability.drain;
}

/** True when the slot is spent and the task spec has not changed since. */
function hasEndedForGood({ slot, freshness }: NodeInput): boolean {
  const newest = slot.tasks.at(-1);
  return newest !== undefined && isSpent(slot) && !freshness.isStale(newest);
}

/** True when the slot's last task exited on its own and the restart policy does not replace it. */
export function isSpent(slot: Slot): boolean {
  const newest = slot.tasks.at(-1);
  if (newest === undefined || newest.desiredState !== TaskState.shutdown) return false;
  if (!isTerminal(newest) || newest.reportedState === TaskState.shutdown) return false;
  return !shouldRestart(slot, newest, newest.appliedAtMs);
}
