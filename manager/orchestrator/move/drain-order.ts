import { NodeAvailability, UpdateOrder } from '../../../proto/gen/specs.ts';
import type { DecideTime } from '../../store/decider.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeLoss } from '../../lifecycle/course.ts';
import { remainingMs } from '../slot/decision-time.ts';
import { Freshness } from '../slot/freshness.ts';
import { keptRevision } from '../slot/kept-revision.ts';
import { settingsOf } from '../update/update-config.ts';
import { isLive, isPlaced, isUnplaced, isUp } from '../../store/task-state.ts';
import { whyNoOverlap } from '../../lifecycle/overlap.ts';
import { deadlines } from '../../deadlines.ts';
import { healthOf } from '../../lifecycle/node-health.ts';
import { wouldFit } from '../../scheduler/has-room.ts';
import { isServing, lacksEngine } from '../../specs/tasks/serving.ts';
import { destinationOf } from '../../lifecycle/destination.ts';
import { roomFacts } from '../../scheduler/fit-together.ts';

/** How often a drain checks whether it must still keep a last serving replica. */
const checkMs = 5000;

/** Returns why a drain stops the task before its replacement starts, or undefined if it does not. */
export function whyStopsFirst(view: StoreView, task: TaskRow): string | undefined {
  const service = view.service(task.serviceId);
  const why = whyNoOverlap(view, task);
  if (why !== undefined || service === undefined) return why;
  if (!isUp(task)) return 'not running';
  return awaitsStopFirstUpdate(view, service, task) ? 'waits for a stop-first update' : undefined;
}

/** True when the task's replacement would have a new spec that must not run beside the old one. */
export function awaitsStopFirstUpdate(
  view: StoreView,
  service: ServiceRow,
  task: TaskRow,
): boolean {
  const isStopFirst =
    settingsOf(view, service.current.spec, service.lifecycle).order === UpdateOrder.stopFirst;
  const isUpdated =
    new Freshness(view, service).isStale(task) &&
    keptRevision(view, service, task.revision) === undefined;
  return isStopFirst && isUpdated;
}

/** True when a drain has begun to move the task. */
export function isDrainMove({ move }: TaskRow): boolean {
  return move !== undefined && !move.byRebalance && !move.standIn;
}

/**
 * Returns how much longer a task on a drained node may run while it waits for its replacement, or 0.
 * Until then the task belongs to the move decider, and afterwards to the restart decider.
 */
export function msKeptForDrain(view: StoreView, task: TaskRow, now: DecideTime): number {
  if (!isUp(task) || nodeLoss(view, task) !== 'drained') return 0;
  const delayMs = deadlines.drainReplacementMs;
  if (task.move === undefined || !isDrainMove(task))
    return whyStopsFirst(view, task) === undefined ? delayMs : 0;
  const restMs = remainingMs({ sinceMs: task.move.sinceMs, delayMs }, now);
  return restMs > 0 || nodeAwaitedByDrain(view, task) === undefined ? restMs : checkMs;
}

/**
 * For a drained task of a service that serves only on drained nodes: the node that has its replacement, or that could
 * take one, if only after it has recovered. The drain keeps the task for as long as there is such a node.
 */
export function nodeAwaitedByDrain(view: StoreView, task: TaskRow): NodeRow | undefined {
  const service = view.service(task.serviceId);
  if (service === undefined || lacksEngine(view, task) || whyNoOverlap(view, task) !== undefined)
    return undefined;
  const staying = view
    .tasksOfService(service.id)
    .filter((one) => isLive(one) && isPlaced(one) && nodeLoss(view, one) === undefined);
  if (staying.some((one) => isServing(view, one) && !lacksEngine(view, one))) return undefined;
  const next = staying.find(({ slot }) => slot === task.slot) ?? staying[0];
  if (next !== undefined) return view.node(next.nodeId);
  const waiting = view.tasksOfSlot(service.id, task.slot).find(isUnplaced);
  const place = waiting && destinationOf(view, waiting, roomFacts(view)).place;
  const pinnedId = place !== undefined && 'nodeId' in place ? place.nodeId : undefined;
  const fitting = view
    .nodes()
    .filter(({ id }) => id === (pinnedId ?? id))
    .filter((node) => mayRecover(node) && wouldFit(view, service, node));
  return fitting.find((node) => healthOf(node) === 'healthy') ?? fitting[0];
}

/** A node that was given up for its engine is still connected, until its silence gives its status a message. */
function mayRecover(node: NodeRow): boolean {
  if (node.spec.availability !== NodeAvailability.active) return false;
  const { description, message } = node.status;
  return healthOf(node) !== 'down' || (description?.engineAvailable === false && message === '');
}
