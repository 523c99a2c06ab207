// What a node needs to know to start its tasks in order after an outage, also without a manager.
import type { NodeId } from '../../../common/pure/ids.ts';
import { newStartOrder, type StartOrder } from '../../../proto/gen/dispatcher.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { appliedReleases, runtimeDependencies } from '../../stacks/rules/compose-dependencies.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { wasInterrupted } from '../../specs/tasks/exits.ts';
import { endedByItself } from '../../specs/tasks/serving.ts';
import { predecessorOf } from '../../specs/tasks/succession.ts';
import type { StoreEvent } from '../../store/events.ts';
import { isJobSpec } from '../../store/job.ts';
import type { TaskRow } from '../../store/rows.ts';
import { isLive } from '../../store/task-state.ts';
import type { StoreView } from '../../store/view.ts';

export function startOrderOf(view: StoreView, task: TaskRow): StartOrder | undefined {
  const { spec } = task.revision;
  if (!isLive(task) || isJobSpec(spec)) return undefined;
  const all = runtimeDependencies(view, spec);
  if (all.length === 0 && stackOf(spec) === '') return undefined;
  const old = task.byUpdate ? undefined : predecessorOf(view, task);
  return newStartOrder({
    after: all.map(({ name }) => name),
    afterHealthy: all.filter(({ condition }) => condition === 'healthy').map(({ name }) => name),
    isReplacement: old !== undefined && (wasInterrupted(old) || !endedByItself(old)),
  });
}

/** The node's tasks whose `depends_on` the event changes. Such a release leaves their specs alone. */
export function tasksWithNewOrder(
  view: StoreView,
  { table, before, after }: StoreEvent,
  nodeId: NodeId,
): readonly TaskRow[] {
  if (table !== Table.stacks || before === undefined || after === undefined) return [];
  if (appliedReleases(before)[0]?.id === appliedReleases(after)[0]?.id) return [];
  return view.tasksOfNode(nodeId).filter((task) => {
    const { spec } = task.revision;
    if (!isLive(task) || stackOf(spec) !== after.id) return false;
    const [old, now] = [before, after].map((stack) => runtimeDependencies(view, spec, stack));
    return JSON.stringify(old) !== JSON.stringify(now);
  });
}
