import { shortList } from '../../../../common/pure/text/phrases.ts';
import { Table, TaskState } from '../../../../proto/gen/objects.ts';
import { describeImpairment, healthOf, isStalled } from '../../../lifecycle/node-health.ts';
import { nodeName } from '../../../specs/nodes/names.ts';
import type { ServiceRow, TaskRow } from '../../../store/rows.ts';
import { isTerminal } from '../../../store/task-state.ts';
import type { StoreView } from '../../../store/view.ts';
import { isWanted } from '../../../orchestrator/slot/slot.ts';
import type { Condition } from './condition.ts';
import { nodeHold } from '../../../lifecycle/update-hold.ts';
import { nodeIs } from '../../../store/node-status.ts';
import { engineDoubt } from '../../../reports/timeline/engine-outage.ts';
import { runtimeDependencies } from '../../rules/compose-dependencies.ts';
import { lacksEngine } from '../../../specs/tasks/serving.ts';
import { stackOf, tasksOfRemoved } from '../../rules/stack.ts';

/** Names the impaired nodes on which a service's tasks fail, start or stop, so that a verdict does not blame the version alone. */
export function withImpairedNodes(
  view: StoreView,
  service: ServiceRow,
  condition: Condition,
): Condition {
  if (condition.isUp || condition.cause === 'node-down') return condition;
  const hold = condition.cause === 'updating' ? nodeHold(view, service) : undefined;
  if (hold !== undefined) return { ...condition, message: `${hold.reason}; ${condition.message}` };
  const tasks = view
    .tasksOfService(service.id)
    .filter((task) => condition.taskIds.includes(task.id) || !(isWanted(task) || isTerminal(task)));
  const texts = [...new Set(tasks.flatMap(({ nodeId }) => view.node(nodeId) ?? []))]
    .filter((node) => healthOf(node) === 'impaired')
    .map((node) => `node ${nodeName(node)} is impaired (${describeImpairment(node)})`);
  if (condition.state === 'failed')
    texts.push(...lostDependencies(view, service), ...strandedTasks(view, service));
  if (texts.length === 0) return condition;
  // The message may quote a task's output, which must come last.
  return {
    ...condition,
    message: [shortList(texts), condition.message].filter(Boolean).join('; '),
  };
}

/** A migration fails if its database has died with an engine, which cannot report that. */
function lostDependencies(view: StoreView, { current }: ServiceRow): readonly string[] {
  return runtimeDependencies(view, current.spec).flatMap(({ name }) => {
    const lost = view
      .named(Table.services, name)
      .flatMap(({ id }) => view.tasksOfService(id))
      .find((task) => isWanted(task) && lacksEngine(view, task));
    return lost === undefined ? [] : [`${name} ${engineDoubt(view, lost)}`];
  });
}

/** A container that its node could not stop may hold a lock, even if its service was removed and created again. */
export function strandedTasks(
  view: StoreView,
  { id, current: { spec } }: ServiceRow,
  counts: (task: TaskRow) => boolean = () => true,
): readonly string[] {
  const nodes = [...view.tasksOfService(id), ...tasksOfRemoved(view, stackOf(spec))]
    .filter(
      (task) =>
        task.revision.spec.name === spec.name &&
        !isWanted(task) &&
        task.reportedState === TaskState.running,
    )
    .filter(counts)
    .flatMap(({ nodeId }) => view.node(nodeId) ?? []);
  return [...new Set(nodes)]
    .filter((node) => nodeIs(node, 'suspect', 'down') || isStalled(node))
    .map((node) => `an earlier task may still run on node ${nodeName(node)}`);
}
