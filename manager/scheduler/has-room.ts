import type { NodeId } from '../../common/pure/ids.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import type { NodeRow, ServiceRow, TaskRow } from '../store/rows.ts';
import { isPlaced, isTerminal, isUnplaced } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';
import { Candidate } from './candidate.ts';
import { dependsOnLoad, FilterPipeline } from './filters/pipeline.ts';
import { noLoad, withTasks } from './node-index.ts';
import { demandOf } from './place-group.ts';
import type { NodeScore } from './node-score.ts';
import { isDescribed } from '../store/node-status.ts';

/**
 * True when the node could run a task of the service's current spec once the tasks in `without`
 * have ended, and no pending task of another service could take that capacity first.
 *
 * Scans all tasks of the node and all services.
 */
export function hasRoom(
  view: StoreView,
  service: ServiceRow,
  { nodeId, without }: { readonly nodeId: NodeId; readonly without: readonly TaskRow[] },
): boolean {
  const row = view.node(nodeId);
  if (row === undefined) return false;
  const gone = new Set(without.map(({ id }) => id));
  const here = view.tasksOfNode(nodeId);
  const tasks = here.filter((task) => isPlaced(task) && !isTerminal(task) && !gone.has(task.id));
  const load = withTasks(noLoad, tasks);
  const fits = (serviceId: string, spec: ServiceSpec): boolean => {
    const score = scoreOf(row, tasks, serviceId);
    const demand = demandOf(view, serviceId, spec);
    return new FilterPipeline(demand).admits(new Candidate(score, load, demand));
  };
  if (!fits(service.id, service.current.spec)) return false;
  const pending = [
    ...here.filter(isUnplaced),
    ...view.services().flatMap((of) => pendingOf(view, of)),
  ];
  return !pending.some(
    ({ serviceId, revision }) => serviceId !== service.id && fits(serviceId, revision.spec),
  );
}

/** True when only the node's state could keep one more task of the service off it. A node without its engine reports no resources, so it may fit. */
export function wouldFit(view: StoreView, { id, current }: ServiceRow, row: NodeRow): boolean {
  const demand = demandOf(view, id, current.spec);
  const rivals = dependsOnLoad(demand) ? view.tasksOfNode(row.id) : [];
  const tasks = rivals.filter((task) => isPlaced(task) && !isTerminal(task));
  const candidate = new Candidate(scoreOf(row, tasks, id), withTasks(noLoad, tasks), demand);
  const unknown = isDescribed(row) ? [] : ['resources', 'plugins', 'platform'];
  return new FilterPipeline(demand)
    .refusing(candidate)
    .every(({ kind }) => kind === 'ready' || unknown.includes(kind));
}

function scoreOf(row: NodeRow, tasks: readonly TaskRow[], serviceId: string): NodeScore {
  const occupants = tasks.filter((task) => task.serviceId === serviceId).length;
  return { row, occupants, serviceTasks: 0, totalTasks: 0, failures: 0, failedAtMs: 0 };
}

/** Returns one pending task for each of the service's spec revisions that cannot be scheduled. */
function pendingOf(view: StoreView, { id, placement }: ServiceRow): readonly TaskRow[] {
  return (placement?.unplaced ?? []).flatMap(
    ({ specVersion }) =>
      view
        .tasksOfService(id)
        .find((task) => task.revision.version === specVersion && isUnplaced(task)) ?? [],
  );
}
