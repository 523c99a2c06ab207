import { UpdateOrder } from '../../../proto/gen/specs.ts';
import type { DecideTime } from '../../store/decider.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeLoss } from '../../lifecycle/course.ts';
import { remainingMs } from '../slot/decision-time.ts';
import { Freshness } from '../slot/freshness.ts';
import { keptRevision } from '../slot/kept-revision.ts';
import { settingsOf } from '../update/update-config.ts';
import { isUp } from '../../store/task-state.ts';
import { whyNoOverlap } from '../../lifecycle/overlap.ts';

/** How long a task on a drained node keeps running while its replacement is not. */
const drainMs = 60_000;

/** Returns why a drain stops the task before its replacement starts, or undefined if it does not. */
export function whyStopsFirst(view: StoreView, task: TaskRow): string | undefined {
  const service = view.service(task.serviceId);
  const why = whyNoOverlap(view, task);
  if (why !== undefined || service === undefined) return why;
  if (!isUp(task)) return 'not running';
  const isStopFirst =
    settingsOf(view, service.current.spec, service.lifecycle).order === UpdateOrder.stopFirst;
  const isUpdated =
    new Freshness(view, service).isStale(task) &&
    keptRevision(view, service, task.revision) === undefined;
  return isStopFirst && isUpdated ? 'waits for a stop-first update' : undefined;
}

/** True when a drain has begun to move the task. */
export function isDrainMove({ move }: TaskRow): boolean {
  return move !== undefined && !move.byRebalance;
}

/**
 * Returns how much longer a task on a drained node may run while it waits for its replacement, or 0.
 * Until then the task belongs to the move decider, and afterwards to the restart decider.
 */
export function msKeptForDrain(view: StoreView, task: TaskRow, now: DecideTime): number {
  if (!isUp(task) || nodeLoss(view, task) !== 'drained') return 0;
  if (task.move !== undefined && isDrainMove(task))
    return remainingMs({ sinceMs: task.move.sinceMs, delayMs: drainMs }, now);
  return whyStopsFirst(view, task) === undefined ? drainMs : 0;
}
