import { parseRfc3339 } from '../../common/pure/time/rfc3339.ts';
import type { Node, Service, Task } from '../../proto/http/docker-objects.ts';
import type { Info } from '../../proto/http/docker-responses.ts';
import type { Port } from '../../proto/http/docker-specs.ts';
import type { Sparse } from '../../proto/http/sparse.ts';

/** A published port, of a service or of one task. */
export interface PortView {
  readonly protocol: string;
  readonly targetPort: number;
  readonly publishedPort: number;
  /** Absent or empty for a port that is open on all addresses. */
  readonly addresses?: readonly string[];
  readonly publishMode: string;
}

export type ServiceMode = 'replicated' | 'global' | 'replicated job' | 'global job';

/** The fields of a service that the CLI displays. */
export interface ServiceView {
  readonly id: string;
  readonly name: string;
  readonly mode: ServiceMode;
  readonly image: string;
  /** The spec's replica count; `undefined` for a mode that has none. */
  readonly replicas: number | undefined;
  /** True while the service is scaled to zero until a request comes. */
  readonly isAsleep?: true;
  /** Maximum number of tasks per node; 0 means unlimited. */
  readonly maxPerNode: number;
  readonly ports: readonly PortView[];
  /** The service's task counts; `undefined` when the response had none. */
  readonly status: ServiceStatusView | undefined;
  /** State and message of a rolling update; empty without one. */
  readonly updateState: string;
  readonly updateMessage: string;
  /**
   * How long tasks must stay up before the service counts as converged; `undefined` if the spec
   * does not set it.
   */
  readonly monitorMs: number | undefined;
}

export interface ServiceStatusView {
  readonly running: number;
  readonly desired: number;
  readonly completed: number;
}

/** The fields of a task that the CLI displays. */
export interface TaskView {
  readonly id: string;
  readonly serviceId: string;
  readonly nodeId: string;
  /** The slot number, starting at 1; 0 for a task of a global service. */
  readonly slot: number;
  /** The run of a job that the task belongs to; 0 for other tasks. */
  readonly jobIteration: number;
  readonly image: string;
  readonly state: string;
  readonly desiredState: string;
  /** Why the task failed or waits; empty otherwise. */
  readonly error: string;
  readonly message: string;
  /** The note on a failed health check, which also ends `message`. */
  readonly output?: string | undefined;
  /** How often its container was restarted in place, and the exit code before the last restart. */
  readonly restarts?: number | undefined;
  readonly lastExitCode?: number | undefined;
  /** The error of the last exit, apart from a stop on request or for a reboot. */
  readonly lastError?: string | undefined;
  readonly ports: readonly PortView[];
  /** When the task was created, in milliseconds since the Unix epoch; 0 if unknown. */
  readonly createdMs: number;
  /** When its state last changed; 0 if unknown. */
  readonly changedMs: number;
}

/** The fields of a node that the CLI displays. */
export interface NodeView {
  readonly id: string;
  readonly hostname: string;
  readonly state: string;
  readonly message: string;
  readonly availability: string;
  readonly engineVersion: string;
  /** The node's manager status; `undefined` for a worker. */
  readonly manager: ManagerView | undefined;
}

export interface ManagerView {
  readonly isLeader: boolean;
  readonly reachability: string;
  readonly address: string;
}

/** The fields of `/info` that the CLI displays. */
export interface InfoView {
  readonly hostname: string;
  readonly engineVersion: string;
  readonly nodeId: string;
  readonly nodeAddress: string;
  /** `inactive`, `pending`, `active`, `error` or `locked`. */
  readonly swarmState: string;
  readonly isManager: boolean;
  readonly error: string;
  readonly nodes: number;
  readonly managers: number;
  readonly clusterId: string;
  readonly remoteManagers: readonly string[];
  readonly warnings: readonly string[];
}

const nanosecondsPerMs = 1_000_000;

/** Parses a service from the API. Missing fields get empty values. */
export function readService(value: Sparse<Service>): ServiceView {
  const mode = readMode(value);
  const template = value?.Spec?.TaskTemplate;
  const monitor = value?.Spec?.UpdateConfig?.Monitor ?? 0;
  return {
    id: value?.ID ?? '',
    name: value?.Spec?.Name ?? '',
    mode,
    image: template?.ContainerSpec?.Image ?? '',
    replicas: readReplicas(value, mode),
    ...(value?.Autoscaling?.Asleep === true && { isAsleep: true }),
    maxPerNode: template?.Placement?.MaxReplicas ?? 0,
    ports: Array.from(value?.Endpoint?.Ports ?? [], readPort),
    status: readServiceStatus(value),
    updateState: value?.UpdateStatus?.State ?? '',
    updateMessage: value?.UpdateStatus?.Message ?? '',
    monitorMs: monitor <= 0 ? undefined : monitor / nanosecondsPerMs,
  };
}

export function isJob({ mode }: ServiceView): boolean {
  return mode === 'replicated job' || mode === 'global job';
}

function readMode(value: Sparse<Service>): ServiceMode {
  const mode = value?.Spec?.Mode;
  if (mode?.Global) return 'global';
  if (mode?.ReplicatedJob) return 'replicated job';
  if (mode?.GlobalJob) return 'global job';
  return 'replicated';
}

function readReplicas(value: Sparse<Service>, mode: ServiceMode): number | undefined {
  if (mode === 'replicated') return value?.Spec?.Mode?.Replicated?.Replicas ?? 1;
  if (mode !== 'replicated job') return undefined;
  return value?.Spec?.Mode?.ReplicatedJob?.TotalCompletions ?? 1;
}

function readServiceStatus(value: Sparse<Service>): ServiceStatusView | undefined {
  const status = value?.ServiceStatus;
  if (status === undefined || status === null) return undefined;
  return {
    running: status.RunningTasks ?? 0,
    desired: status.DesiredTasks ?? 0,
    completed: status.CompletedTasks ?? 0,
  };
}

function readPort(value: Sparse<Port>): PortView {
  return {
    protocol: value?.Protocol || 'tcp',
    targetPort: value?.TargetPort ?? 0,
    publishedPort: value?.PublishedPort ?? 0,
    publishMode: value?.PublishMode || 'ingress',
    addresses: value?.Addresses ?? [],
  };
}

/** Parses a task from the API. Missing fields get empty values. */
export function readTask(value: Sparse<Task>): TaskView {
  return {
    id: value?.ID ?? '',
    serviceId: value?.ServiceID ?? '',
    nodeId: value?.NodeID ?? '',
    slot: value?.Slot ?? 0,
    jobIteration: value?.JobIteration?.Index ?? 0,
    image: value?.Spec?.ContainerSpec?.Image ?? '',
    state: value?.Status?.State ?? '',
    desiredState: value?.DesiredState ?? '',
    error: value?.Status?.Err ?? '',
    message: value?.Status?.Message ?? '',
    output: value?.Status?.Output ?? undefined,
    restarts: value?.Status?.Restarts?.Count ?? undefined,
    lastExitCode: value?.Status?.Restarts?.LastExitCode ?? undefined,
    lastError: value?.Status?.Restarts?.LastErr ?? undefined,
    ports: Array.from(value?.Status?.PortStatus?.Ports ?? [], readPort),
    createdMs: timeMs(value?.CreatedAt),
    changedMs: timeMs(value?.Status?.Timestamp),
  };
}

/** Go's zero time lies in the year 1 and means "unknown", as a missing time does. */
function timeMs(time: Sparse<string>): number {
  return Math.max(0, parseRfc3339(time ?? '') ?? 0);
}

/** Parses a node from the API. Missing fields get empty values. */
export function readNode(value: Sparse<Node>): NodeView {
  return {
    id: value?.ID ?? '',
    hostname: value?.Description?.Hostname ?? '',
    state: value?.Status?.State ?? '',
    message: value?.Status?.Message ?? '',
    availability: value?.Spec?.Availability ?? '',
    engineVersion: value?.Description?.Engine?.EngineVersion ?? '',
    manager: readManager(value),
  };
}

function readManager(value: Sparse<Node>): ManagerView | undefined {
  const status = value?.ManagerStatus;
  if (status === undefined || status === null) return undefined;
  return {
    isLeader: status.Leader === true,
    reachability: status.Reachability ?? '',
    address: status.Addr ?? '',
  };
}

/** Parses `/info`. A response without swarm information counts as inactive. */
export function readInfo(value: Sparse<Info>): InfoView {
  const swarm = value?.Swarm;
  // Without its engine, the daemon answers with its own version.
  const isEngineDown = value?.Driver === '';
  return {
    hostname: value?.Name ?? '',
    engineVersion: isEngineDown ? '' : (value?.ServerVersion ?? ''),
    nodeId: swarm?.NodeID ?? '',
    nodeAddress: swarm?.NodeAddr ?? '',
    swarmState: swarm?.LocalNodeState || 'inactive',
    isManager: swarm?.ControlAvailable === true,
    error: swarm?.Error ?? '',
    nodes: swarm?.Nodes ?? 0,
    managers: swarm?.Managers ?? 0,
    clusterId: swarm?.Cluster?.ID ?? '',
    remoteManagers: (swarm?.RemoteManagers ?? []).map((manager) => manager.Addr ?? ''),
    warnings: swarm?.Warnings ?? [],
  };
}

/** The states of a task that no longer runs. */
export const endedStates: ReadonlySet<string> = new Set([
  'complete',
  'failed',
  'rejected',
  'shutdown',
  'orphaned',
  'remove',
]);
