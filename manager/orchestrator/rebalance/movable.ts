import { MoveState } from '../../../proto/gen/objects.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { storageOf, whyNoExtraTask } from '../move/drain-order.ts';
import { nodeLoss } from '../restart/node-health.ts';
import { Freshness } from '../slot/freshness.ts';
import { isWanted } from '../slot/slot.ts';
import { isInProgress } from '../slot/update-state.ts';
import { isUp } from '../../store/task-state.ts';
import { isGrouped } from '../../volumes/rules/groups.ts';

/** True while the service has planned moves that have not ended. */
export function isRebalancing({ rebalance }: ServiceRow): boolean {
  return rebalance?.moves.some(({ state }) => state <= MoveState.moveStarted) === true;
}

/**
 * Returns why no rebalance moves the tasks of this service, or undefined. Unlike a drain, a
 * rebalance never takes a task away from the data on its node.
 */
export function whyNeverMoved(view: StoreView, service: ServiceRow): string | undefined {
  if (isGrouped(view, service)) return 'placement group';
  return whyNoExtraTask(view, service) ?? storageOf(service.current.spec);
}

/** Returns why the service's tasks should not be moved at the moment, or undefined. */
export function whyUnsettled(view: StoreView, service: ServiceRow): string | undefined {
  if (isInProgress(service.lifecycle)) return 'update in progress';
  const freshness = new Freshness(view, service);
  const wanted = view.tasksOfService(service.id).filter(isWanted);
  if (wanted.some((task) => freshness.isStale(task))) return 'update not finished';
  const isSettled = (task: TaskRow): boolean =>
    isUp(task) && task.move === undefined && nodeLoss(view, task) === undefined;
  return wanted.every(isSettled) ? undefined : 'some tasks are starting or moving';
}
