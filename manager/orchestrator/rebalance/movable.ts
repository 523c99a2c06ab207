import { MoveState } from '../../../proto/gen/objects.ts';
import type { ServiceRow, TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { nodeLoss } from '../../lifecycle/course.ts';
import { Freshness } from '../slot/freshness.ts';
import { isWanted } from '../slot/slot.ts';
import { isInProgress } from '../slot/update-state.ts';
import { isUp } from '../../store/task-state.ts';

/** True while the service has planned moves that have not ended. */
export function isRebalancing({ rebalance }: ServiceRow): boolean {
  return rebalance?.moves.some(({ state }) => state <= MoveState.moveStarted) === true;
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
