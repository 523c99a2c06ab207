import type {
  ClusterView,
  NetworkView,
  NodeView,
  ServiceStatusView,
  ServiceView,
} from '../../proto/ports/cluster-api.ts';
import { NodeState, TaskState } from '../../proto/gen/objects.ts';
import { NodeRole } from '../../proto/gen/specs.ts';
import { isStopped, replicasOf, withReplicas } from '../store/replicas.ts';
import type { ClusterRow, NetworkRow, NodeRow, ServiceRow, TaskRow } from '../store/rows.ts';
import { shownStatus } from '../store/node-status.ts';
import { previousRevision } from '../specs/services/previous-revision.ts';
import { cronOf } from '../specs/services/cron-labels.ts';
import { latestRun } from '../specs/services/job.ts';
import { isBarred } from '../stacks/rules/stack-copy.ts';
import { isLive, isUp } from '../store/task-state.ts';
import type { StoreView } from '../store/view.ts';

export function clusterView(row: ClusterRow): ClusterView {
  return { meta: meta(row, row.specVersion), spec: row.spec, lifecycle: row.lifecycle };
}

/** This manager's view of the leader and of the other managers' reachability. */
export interface ManagersView {
  /** Id of the current leader, or empty if there is none. */
  readonly leaderId: string;
  readonly isReachable: (row: NodeRow) => boolean;
}

export function nodeView(row: NodeRow, { leaderId, isReachable }: ManagersView): NodeView {
  const isManager = row.lifecycle.role === NodeRole.manager;
  return {
    meta: meta(row, row.specVersion),
    spec: row.spec,
    status: shownStatus(row.status),
    lifecycle: row.lifecycle,
    manager: isManager
      ? {
          leader: row.id === leaderId,
          reachable: row.id === leaderId || isReachable(row),
          address: row.lifecycle.managerAddress,
        }
      : undefined,
  };
}

/** The input for counting a service's running tasks. */
export interface ServiceTasks {
  readonly all: readonly TaskRow[];
  readonly liveNodes: ReadonlySet<string>;
}

/**
 * Returns the ids of nodes that are not down. Task states reported by other nodes may be out of
 * date.
 */
export function liveNodeIds(nodes: readonly NodeRow[]): ReadonlySet<string> {
  const live = nodes.filter(({ status }) => status.state !== NodeState.nodeDown);
  return new Set(live.map(({ id }) => id));
}

/** Hides the next run of a job whose stack is a copy that skips scheduled runs. */
export function withoutSkippedRun(view: StoreView, row: ServiceRow): ServiceRow {
  const { job, current } = row;
  if (!job?.nextRunAtMs || !isBarred(view, current.spec, 'cron')) return row;
  return { ...row, job: { ...job, nextRunAtMs: 0 } };
}

/** Converts a service row to its API view. Task counts are omitted if `tasks` is undefined. */
export function serviceView(row: ServiceRow, tasks: ServiceTasks | undefined): ServiceView {
  const { spec } = row.current;
  return {
    meta: meta(row, row.current.version),
    // Docker's client waits until as many tasks run as the spec says.
    spec: spec.scaling === undefined ? spec : withReplicas(spec, replicasOf(row)),
    scale: row.scale,
    previousSpec: previousRevision(row)?.spec,
    endpoint: row.endpoint,
    lifecycle: row.lifecycle,
    job: row.job,
    cron: cronOf(row.current.spec),
    status: tasks && (row.job === undefined ? serviceStatus : jobStatus)(row, tasks),
  };
}

export function networkView(row: NetworkRow): NetworkView {
  return { meta: meta(row, row.specVersion), spec: row.spec, allocation: row.allocation };
}

/**
 * Counts a service's tasks. Every running task on a live node counts, regardless of its desired
 * state, so a start-first update shows 4/3 as in swarm mode.
 */
export function serviceStatus(
  row: ServiceRow,
  { all, liveNodes }: ServiceTasks,
): ServiceStatusView {
  const running = all.filter((task) => isUp(task) && liveNodes.has(task.nodeId));
  const wanted = all.filter(
    (task) =>
      task.desiredState === TaskState.running &&
      (task.reportedState !== TaskState.running || liveNodes.has(task.nodeId)),
  );
  return {
    runningTasks: running.length,
    desiredTasks: replicasOf(row) ?? (isStopped(row.current.spec) ? 0 : wanted.length),
    completedTasks: 0,
  };
}

/** Counts the tasks of a job's newest run, as swarm mode does. */
function jobStatus(row: ServiceRow, { all, liveNodes }: ServiceTasks): ServiceStatusView {
  const mode = row.current.spec.mode?.mode;
  const iteration = latestRun(row)?.iteration;
  const tasks = all.filter((task) => task.jobIteration === iteration);
  const completed = tasks.filter((task) => task.reportedState === TaskState.complete);
  return {
    runningTasks: serviceStatus(row, { all: tasks, liveNodes }).runningTasks,
    desiredTasks:
      mode?.kind === 'replicatedJob' ? mode.value.maxConcurrent : tasks.filter(isLive).length,
    // A slot completes twice if its task was replaced while its node was unreachable.
    completedTasks: new Set(completed.map((task) => task.slot || task.nodeId)).size,
  };
}

function meta(
  row: { readonly id: string; readonly createdAtMs: number; readonly updatedAtMs: number },
  version: number,
): ServiceView['meta'] {
  return { id: row.id, version, createdAtMs: row.createdAtMs, updatedAtMs: row.updatedAtMs };
}
