import type { NodeView, ServiceView, TaskView } from '../../../proto/ports/cluster-api.ts';
import { openCanary } from '../../../manager/specs/services/open-canary.ts';
import { isStopped } from '../../../manager/store/replicas.ts';
import { JobRunState, NodeState, TaskState, UpdateState } from '../../../proto/gen/objects.ts';
import type {
  ClusterSummary,
  NodeSummary,
  ServiceSummary,
} from '../../../proto/http/cluster-summary.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import {
  availabilityNames,
  enumName,
  nodeStateNames,
  protocolNames,
  roleNames,
  updateStateNames,
} from './enum-names.ts';
import { bracketed } from '../../../common/pure/net/port-addresses.ts';
import { isShownAsleep } from './service.ts';
import type { ServiceCondition } from '../../../proto/http/conditions.ts';
import { runStateNames } from './job.ts';

export interface SummarySources {
  readonly warnings: readonly string[];
  readonly nodes: readonly NodeView[];
  /** With their status. */
  readonly services: readonly ServiceView[];
  readonly tasks: Iterable<TaskView>;
  readonly conditions: readonly ServiceCondition[];
}

/** What the tasks on one node add up to. */
interface NodeLoad {
  readonly reserved: { NanoCPUs: number; MemoryBytes: number };
  /** By the index of the service. */
  readonly tasks: Map<number, [service: number, running: number, starting: number]>;
}

const modeNames = {
  replicated: 'replicated',
  global: 'global',
  replicatedJob: 'replicated job',
  globalJob: 'global job',
} as const;

/** Builds the summary in one pass over the tasks. */
export function summarize({
  warnings,
  nodes,
  services,
  tasks,
  conditions,
}: SummarySources): ClusterSummary {
  const states = new Map(conditions.map(({ ID, State, Cause }) => [ID, { State, Cause }]));
  const indexes = new Map(services.map(({ meta }, index) => [meta.id, index]));
  const loads = new Map(nodes.filter(isUp).map(({ meta }) => [meta.id, emptyLoad()]));
  const lacking = new Map(
    services.filter(lacksTasks).map(({ meta }) => [meta.id, [] as TaskView[]]),
  );
  const images = services.map(() => new Set<string>());
  for (const task of tasks) {
    lacking.get(task.serviceId)?.push(task);
    const load = loads.get(task.nodeId);
    const index = indexes.get(task.serviceId);
    if (load === undefined || index === undefined) continue;
    addTask(load, index, task);
    if (task.status.state === TaskState.running)
      images[index]?.add(task.spec.container?.image ?? '');
  }
  return {
    Warnings: warnings,
    Nodes: nodes.map((node) => writeNode(node, loads.get(node.meta.id) ?? emptyLoad())),
    Services: services.map((service, index) => ({
      ...writeService(
        service,
        newestError(lacking.get(service.meta.id) ?? [], loads),
        images[index],
      ),
      Condition: states.get(service.meta.id),
    })),
  };
}

function isUp({ status }: NodeView): boolean {
  return status.state !== NodeState.nodeDown;
}

function lacksTasks({ status, job }: ServiceView): boolean {
  if (job !== undefined) return job.runs.at(-1)?.state !== JobRunState.runComplete;
  return status !== undefined && status.runningTasks < status.desiredTasks;
}

function emptyLoad(): NodeLoad {
  return { reserved: { NanoCPUs: 0, MemoryBytes: 0 }, tasks: new Map() };
}

function addTask(load: NodeLoad, index: number, { status, spec }: TaskView): void {
  if (status.state < TaskState.assigned || status.state > TaskState.running) return;
  load.reserved.NanoCPUs += spec.reservations?.nanoCpus ?? 0;
  load.reserved.MemoryBytes += spec.reservations?.memoryBytes ?? 0;
  const counts = load.tasks.getOrInsert(index, [index, 0, 0]);
  counts[status.state === TaskState.running ? 1 : 2] += 1;
}

function newestError(
  tasks: readonly TaskView[],
  upNodes: ReadonlyMap<string, unknown>,
): string | undefined {
  const slotOf = (task: TaskView): string => `${task.jobIteration}.${task.slot || task.nodeId}`;
  const isRunning = (task: TaskView): boolean =>
    task.status.state === TaskState.running && upNodes.has(task.nodeId);
  const served = new Set(tasks.filter(isRunning).map(slotOf));
  const iteration = tasks.reduce((newest, task) => Math.max(newest, task.jobIteration ?? 0), 0);
  return tasks
    .filter((task) => (task.jobIteration ?? 0) === iteration)
    .filter((task) => task.status.error !== '' && !served.has(slotOf(task)))
    .toSorted((left, right) => left.meta.createdAtMs - right.meta.createdAtMs)
    .at(-1)?.status.error;
}

function writeNode({ meta, spec, status, manager }: NodeView, load: NodeLoad): NodeSummary {
  const { description } = status;
  const reachability = manager?.reachable === true ? 'reachable' : 'unreachable';
  return {
    ID: meta.id,
    Hostname: description?.hostname || meta.id,
    Address: status.address,
    Role: enumName(roleNames, spec.role),
    Availability: enumName(availabilityNames, spec.availability),
    State: enumName(nodeStateNames, status.state),
    Message: status.message,
    Manager: manager && (manager.leader ? 'leader' : reachability),
    EngineVersion: description?.engineVersion ?? '',
    Warnings: description?.warnings ?? [],
    Capacity: { NanoCPUs: description?.nanoCpus ?? 0, MemoryBytes: description?.memoryBytes ?? 0 },
    Reserved: load.reserved,
    Tasks: [...load.tasks.values()],
  };
}

function writeService(
  service: ServiceView,
  error: string | undefined,
  images: Iterable<string> = [],
): ServiceSummary {
  const { meta, spec, status, lifecycle, endpoint } = service;
  const run = service.job?.runs.at(-1);
  const Image = shortImage(spec.task?.container?.image ?? '');
  const running = [...new Set([...images].map(shortImage))].toSorted();
  return {
    ID: meta.id,
    Name: spec.name,
    Stack: spec.labels.get(stackNamespaceLabel) ?? '',
    Mode: modeNames[spec.mode?.mode?.kind ?? 'replicated'],
    Image,
    RunningImages: running.some((image) => image !== Image) ? running : undefined,
    HasRoute: spec.route !== undefined,
    Ports: (endpoint?.ports ?? []).flatMap(({ addresses, publishedPort, targetPort, protocol }) => {
      const text = `${publishedPort || '*'}:${targetPort}/${enumName(protocolNames, protocol)}`;
      return addresses.length === 0 ? text : addresses.map((one) => `${bracketed(one)}:${text}`);
    }),
    Running: status?.runningTasks ?? 0,
    Desired: status?.desiredTasks ?? 0,
    Update:
      lifecycle === undefined || lifecycle.updateState === UpdateState.updateNone
        ? undefined
        : { State: enumName(updateStateNames, lifecycle.updateState), Message: lifecycle.message },
    HasCanary: openCanary(lifecycle) && true,
    IsAsleep: isShownAsleep(spec) || undefined,
    IsStopped: isStopped(spec) || undefined,
    LastRun: run && runStateNames[run.state],
    Error: error,
  };
}

/** Drops the digest of an image that has a tag. */
function shortImage(image: string): string {
  return image.replace(/(:[\w.-]+)@sha256:\w+$/, '$1');
}
