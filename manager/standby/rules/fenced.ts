// The tasks that a promotion has left on the former home, which may be dead long before it counts as down.
import { Table } from '../../../proto/gen/objects.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isLive, isUp } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';
import { usersOf } from '../../volumes/rules/groups/group-volumes.ts';
import { membersWith } from '../../volumes/rules/groups/groups.ts';
import { boundUses } from '../../volumes/rules/mounts.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { activeStandby, pairReportOf } from './pairs.ts';

/** True for a task away from the home of its pair. DRBD acknowledges none of its writes, so no successor waits for its end. */
export function isFenced(view: StoreView, task: TaskRow): boolean {
  return boundUses(view, task).some(({ name }) => {
    const row = volumeRow(view, name);
    return activeStandby(row) !== undefined && row?.home.nodeId !== task.nodeId;
  });
}

/** True for a fenced task, and for the rest of its placement group until their node reports that it has stepped down. */
export function isLeftBehind(view: StoreView, task: TaskRow): boolean {
  if (isFenced(view, task)) return true;
  const service = view.service(task.serviceId);
  if (service?.current.spec.group === undefined || task.slot === 0) return false;
  const promoted = view.rows(Table.volumes).filter((row) => {
    const pair = activeStandby(row);
    if (pair?.nodeId !== task.nodeId || pair.isInSync) return false;
    return pairReportOf(view.node(task.nodeId), row)?.isServing === true;
  });
  if (promoted.length === 0 || boundUses(view, task).length > 0) return false;
  const users = new Set(usersOf(view, promoted).map(({ id }) => id));
  return membersWith(view, service).some(({ id }) => users.has(id));
}

/** The tasks without those that a failover has replaced, and whose last report still says that they run. */
export function withoutLeftBehind(view: StoreView, tasks: readonly TaskRow[]): readonly TaskRow[] {
  return tasks.filter((task) => isLive(task) || !isUp(task) || !isLeftBehind(view, task));
}
