import type { CollectedSpec, Sample } from '../../../common/ports/metrics.ts';
import {
  JobRunState,
  NodeState,
  UpdateState,
  type ServiceJob,
} from '../../../proto/gen/objects.ts';
import { nodeAvailabilityName, nodeRoleName } from '../../../proto/gen/specs.ts';
import { openCanary } from '../../specs/services/open-canary.ts';
import { shownStatus } from '../../store/node-status.ts';
import { liveNodeIds, serviceStatus } from '../../controlapi/views.ts';
import { withoutLeftBehind } from '../../standby/rules/fenced.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import { updateStateWords } from '../../controlapi/events/cluster-events.ts';
import { isActiveRun } from '../../store/job.ts';
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { isFinishedOneShot } from '../../stacks/release/rules/current-condition.ts';

const byService = { type: 'gauge', labels: ['service', 'stack'] } as const;
const byMode = { type: 'gauge', labels: ['service', 'stack', 'mode'] } as const;

const desired: CollectedSpec = {
  ...byMode,
  name: 'shoal_service_replicas_desired',
  help: 'Tasks that the service should have.',
};
const running: CollectedSpec = {
  ...byMode,
  name: 'shoal_service_replicas_running',
  help: 'Tasks of the service that run on nodes that are not down.',
};
const scaleMin: CollectedSpec = {
  ...byService,
  name: 'shoal_service_replicas_min',
  help: 'The fewest replicas of an autoscaled service.',
};
const scaleMax: CollectedSpec = {
  ...byService,
  name: 'shoal_service_replicas_max',
  help: 'The most replicas of an autoscaled service.',
};
const updateState: CollectedSpec = {
  name: 'shoal_service_update_state',
  help: '1 for the state of the latest update or rollback of the service.',
  type: 'gauge',
  labels: ['service', 'stack', 'state'],
};
const updateRequests: CollectedSpec = {
  name: 'shoal_service_update_requests',
  help: 'Requests during the latest update that was judged by its traffic, once it has failed or ended.',
  type: 'gauge',
  labels: ['service', 'stack', 'outcome'],
};
const canaryShare: CollectedSpec = {
  ...byService,
  name: 'shoal_service_canary_ratio',
  help: 'The share of the requests that the canary of the service gets, while it has one.',
};
const activeRuns: CollectedSpec = {
  ...byService,
  name: 'shoal_job_active_runs',
  help: 'Runs of the job that have not ended.',
};
const activeSince: CollectedSpec = {
  ...byService,
  name: 'shoal_job_active_since_timestamp_seconds',
  help: 'When the oldest active run of the job started, in seconds since 1970.',
};
const lastRunFailed: CollectedSpec = {
  ...byService,
  name: 'shoal_job_last_run_failed',
  help: '1 if the latest run of the job that has a result failed, 0 if it completed.',
};
const lastSuccess: CollectedSpec = {
  ...byService,
  name: 'shoal_job_last_success_timestamp_seconds',
  help: 'When the latest successful run of the job ended, in seconds since 1970.',
};
const skippedRuns: CollectedSpec = {
  ...byService,
  type: 'counter',
  name: 'shoal_job_skipped_runs_total',
  help: 'Scheduled runs that were skipped because an earlier run was still active.',
};
const nodeInfo: CollectedSpec = {
  name: 'shoal_cluster_node_info',
  help: '1 for each node of the cluster.',
  type: 'gauge',
  labels: ['node', 'node_id', 'role', 'state', 'availability'],
};

// The label values are the Docker API's words.
const nodeStates: Readonly<Record<NodeState, string>> = {
  [NodeState.nodeUnknown]: 'unknown',
  [NodeState.nodeDown]: 'down',
  [NodeState.nodeReady]: 'ready',
  [NodeState.nodeDisconnected]: 'disconnected',
};

/**
 * The series of all nodes, services and jobs. Replicas are counted as `service ls` counts them. The
 * store may change between samples, but all series of one service are of one moment.
 */
export function* clusterSamples(view: StoreView): Generator<Sample> {
  const nodes = view.nodes();
  const liveNodes = liveNodeIds(nodes);
  for (const node of nodes) yield nodeSample(node);
  for (const { id } of view.eachService()) {
    const row = view.service(id);
    if (row === undefined) continue;
    const { spec } = row.current;
    const labels = { service: spec.name, stack: spec.labels.get(stackNamespaceLabel) ?? '' };
    if (row.job !== undefined) {
      yield* jobSamples(row.job, labels);
      continue;
    }
    const all = withoutLeftBehind(view, view.tasksOfService(row.id));
    const status = serviceStatus(row, { all, liveNodes });
    if (status.runningTasks === 0 && isFinishedOneShot(view, row, view.clusterMs)) continue;
    const mode = spec.mode?.mode?.kind === 'global' ? 'global' : 'replicated';
    yield { spec: desired, labels: { ...labels, mode }, value: status.desiredTasks };
    yield { spec: running, labels: { ...labels, mode }, value: status.runningTasks };
    if (spec.scaling !== undefined) {
      yield { spec: scaleMin, labels, value: spec.scaling.min };
      yield { spec: scaleMax, labels, value: spec.scaling.max };
    }
    const state = updateStateWords[row.lifecycle?.updateState ?? UpdateState.updateNone];
    if (state !== undefined) yield { spec: updateState, labels: { ...labels, state }, value: 1 };
    yield* rolloutSamples(row, labels);
  }
}

function* rolloutSamples({ lifecycle }: ServiceRow, labels: Sample['labels']): Generator<Sample> {
  const canary = openCanary(lifecycle);
  if (canary !== undefined)
    yield { spec: canaryShare, labels, value: canary.takesAll ? 1 : canary.share };
  const tally = lifecycle?.traffic?.tally;
  if (tally === undefined) return;
  for (const outcome of ['served', 'failed'] as const)
    yield { spec: updateRequests, labels: { ...labels, outcome }, value: tally[outcome] };
}

function nodeSample({ id, spec, status }: NodeRow): Sample {
  const labels = {
    node: status.description?.hostname || id,
    node_id: id,
    role: nodeRoleName(spec.role),
    state: nodeStates[shownStatus(status).state],
    availability: nodeAvailabilityName(spec.availability),
  };
  return { spec: nodeInfo, labels, value: 1 };
}

function* jobSamples(job: ServiceJob, labels: Sample['labels']): Generator<Sample> {
  const active = job.runs.filter(isActiveRun);
  yield { spec: activeRuns, labels, value: active.length };
  const [oldest] = active;
  if (oldest !== undefined) yield { spec: activeSince, labels, value: oldest.startedAtMs / 1000 };
  yield { spec: skippedRuns, labels, value: job.skippedRuns };
  const success = job.runs.findLast(({ state }) => state === JobRunState.runComplete);
  const result = job.runs.findLast((run) => run === success || run.state === JobRunState.runFailed);
  if (result !== undefined)
    yield { spec: lastRunFailed, labels, value: Number(result !== success) };
  if (success !== undefined) yield { spec: lastSuccess, labels, value: success.endedAtMs / 1000 };
}
