import { ShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import type { Filters } from '../../../proto/ports/cluster-api.ts';
import { TaskState, taskStateName } from '../../../proto/gen/objects.ts';
import { Freshness } from '../../orchestrator/slot/freshness.ts';
import { latestRun, shownDesiredState, shownSlot } from '../../specs/services/job.ts';
import type { TaskRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { anyOf, checkFilters, labelsMatch } from '../filters.ts';
import { lookUp } from '../lookup.ts';
import { findNode } from '../nodes/node.ts';
import { findService } from '../services/service.ts';

/**
 * Returns swarm mode's task name: `web.1.<task id>` for a replica, `web.<node id>.<task id>` for a
 * global service.
 */
export function taskName(task: TaskRow): string {
  return `${task.revision.spec.name}.${shownSlot(task) || task.nodeId}.${task.id}`;
}

/**
 * Finds a task by id, name or id prefix.
 *
 * @throws ShoalError `notFound`, `ambiguous`
 */
export function findTask(view: StoreView, ref: string): TaskRow {
  return lookUp(
    {
      kind: 'task',
      byId: (id) => view.task(asId<'task'>(id)),
      byName: (name) => namedTasks(view, name),
      all: () => view.tasks(),
    },
    ref,
  );
}

/** Finds a task by name using the id at the end of the name, which avoids a scan. */
function namedTasks(view: StoreView, name: string): TaskRow[] {
  const task = view.task(asId<'task'>(name.slice(name.lastIndexOf('.') + 1)));
  return task !== undefined && taskName(task) === name ? [task] : [];
}

const taskFilters = [
  'id',
  'name',
  'label',
  'service',
  'node',
  'desired-state',
  'runtime',
  '_up-to-date',
] as const;

/**
 * Lists the tasks that match `filters`.
 *
 * @throws ShoalError `notFound`, `ambiguous` for a service or node named in a filter
 */
export function filterTasks(view: StoreView, filters: Filters): TaskRow[] {
  checkFilters(filters, taskFilters);
  checkDesiredStates(filters);
  const nodeIds = (filters.get('node') ?? []).map((ref): string => findNode(view, ref).id);
  const upToDate = new UpToDate(view);
  const tasks: TaskRow[] = [];
  for (const task of candidates(view, filters)) {
    if (nodeIds.length > 0 && !nodeIds.includes(task.nodeId)) continue;
    if (matches(task, filters, upToDate)) tasks.push(task);
  }
  return tasks;
}

/**
 * Yields the tasks to filter. With a `service` filter only those services' tasks are read, which
 * keeps polling cheap.
 */
function* candidates(view: StoreView, filters: Filters): Iterable<TaskRow> {
  const refs = filters.get('service');
  if (refs === undefined || refs.length === 0) {
    yield* view.tasks();
    return;
  }
  const ids = new Set(refs.map((ref) => findService(view, ref).id));
  for (const id of ids) yield* view.tasksOfService(id);
}

function matches(task: TaskRow, filters: Filters, upToDate: UpToDate): boolean {
  return (
    anyOf(filters, 'id', (value) => task.id.startsWith(value)) &&
    anyOf(filters, 'name', (value) => taskName(task).startsWith(value)) &&
    anyOf(filters, 'desired-state', (value) => value === taskStateName(shownDesiredState(task))) &&
    anyOf(filters, 'runtime', (value) => value === 'container') &&
    anyOf(filters, '_up-to-date', (value) => value === String(upToDate.isSo(task))) &&
    labelsMatch(filters, 'label', task.revision.spec.labels)
  );
}

/**
 * Implements the `_up-to-date` task filter: whether a task matches its service's current spec.
 * Valid for one request.
 */
class UpToDate {
  readonly #view: StoreView;
  readonly #known = new Map<string, Freshness>();

  constructor(view: StoreView) {
    this.#view = view;
  }

  isSo(task: TaskRow): boolean {
    const service = this.#view.service(task.serviceId);
    // A run of a cron job outlasts an update of the spec, and clients wait for the newest run.
    if (service?.job !== undefined) return task.jobIteration === latestRun(service)?.iteration;
    if (service === undefined) return false;
    const newFreshness = (): Freshness => new Freshness(this.#view, service);
    return !this.#known.getOrInsertComputed(service.id, newFreshness).isStale(task);
  }
}

function checkDesiredStates(filters: Filters): void {
  for (const value of filters.get('desired-state') ?? []) {
    if (Object.hasOwn(TaskState, value)) continue;
    throw new ShoalError('invalidArgument', `Invalid desired-state filter: '${value}'`, {
      fields: { field: 'filters', filter: 'desired-state', value },
    });
  }
}
