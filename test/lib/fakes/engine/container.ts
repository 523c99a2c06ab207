import type {
  ContainerCreateBody,
  ContainerDetails,
  ContainerStatus,
  EndpointDetails,
  EndpointSettings,
  HealthStatus,
  PortBinding,
} from '../../../../common/ports/engine-api.ts';
import { FakeLog } from './log.ts';
import type { FakeProgram } from './program.ts';

/** A container of the fake engine. Only the engine changes it. */
export interface FakeContainer {
  readonly id: string;
  name: string;
  readonly body: ContainerCreateBody;
  /**
   * The networks that the container joins when it starts, keyed by the name or id that the client
   * gave.
   */
  readonly networks: Map<string, EndpointSettings>;
  /** The paths that its image declares as volumes. */
  imageVolumes: readonly string[];
  /** The container's position in the engine's order of creation. */
  readonly sequence: number;
  readonly createdAtMs: number;
  status: ContainerStatus;
  /** True while a backup has frozen it. Its status stays `running`. */
  isPaused: boolean;
  /** Set once its cgroup was written during this pause. The engine knows nothing of that. */
  cgroup?: 'thawed' | 'frozen';
  /** Pending while its unpause hangs. Calls that would end it hang too. */
  stuck?: PromiseWithResolvers<void>;
  pid: number;
  exitCode: number;
  error: string;
  oomKilled: boolean;
  health: HealthStatus;
  /** What the health check would find now, whatever the engine has seen. Unset, it passes once the container is healthy. */
  passesCheck?: boolean;
  startedAtMs: number | undefined;
  finishedAtMs: number | undefined;
  starts: number;
  program: FakeProgram;
  ports: Record<string, readonly PortBinding[]>;
  /** The container's endpoints on the networks that it is attached to now, by network name. */
  endpoints: Record<string, EndpointDetails>;
  /** Cancels the timers of the container's current run. Replaced at each start. */
  run: AbortController;
  /** Callbacks that run when the container exits. */
  readonly waiters: Set<() => void>;
  /** The output of the container's process. */
  readonly log: FakeLog;
}

export function newContainer(
  given: Pick<FakeContainer, 'id' | 'name' | 'body' | 'sequence' | 'createdAtMs'>,
): FakeContainer {
  const mode = given.body.HostConfig?.NetworkMode ?? 'default';
  const named = mode === 'default' ? 'bridge' : mode;
  const endpoints = given.body.NetworkingConfig?.EndpointsConfig ?? {};
  return {
    ...given,
    networks: new Map([[named, endpoints[named] ?? {}]]),
    imageVolumes: [],
    status: 'created',
    isPaused: false,
    pid: 0,
    exitCode: 0,
    error: '',
    oomKilled: false,
    health: 'none',
    startedAtMs: undefined,
    finishedAtMs: undefined,
    starts: 0,
    program: {},
    ports: {},
    endpoints: {},
    run: new AbortController(),
    waiters: new Set(),
    log: new FakeLog(),
  };
}

export function containerDetails(container: FakeContainer): ContainerDetails {
  const Output = container.health === 'healthy' ? undefined : container.program.checkOutput;
  return {
    Id: container.id,
    Name: `/${container.name}`,
    Image: container.body.Image,
    Created: formatTime(container.createdAtMs),
    State: {
      Status: container.isPaused ? 'paused' : container.status,
      Pid: container.pid,
      ExitCode: container.exitCode,
      Error: container.error,
      OOMKilled: container.oomKilled,
      StartedAt: formatTime(container.startedAtMs),
      FinishedAt: formatTime(container.finishedAtMs),
      Health: container.health,
      ...(Output === undefined ? {} : { FailedCheck: { ExitCode: 1, Output } }),
    },
    Labels: container.body.Labels ?? {},
    LogConfig: container.body.HostConfig?.LogConfig ?? { Type: 'json-file', Config: {} },
    ...sharedParts(container),
    Ports: container.ports,
    Networks: { ...joinedNetworks(container), ...container.endpoints },
  };
}

function sharedParts({ body, imageVolumes: Volumes }: FakeContainer): Partial<ContainerDetails> {
  const { Mounts = [], NetworkMode = '' } = body.HostConfig ?? {};
  const names = Mounts.map(({ Target, Source = '' }) => [Target, Source]);
  return {
    ...(Volumes.length > 0 && { Volumes, VolumeNames: Object.fromEntries(names) }),
    ...(NetworkMode.startsWith('container:') && { Joined: [NetworkMode.split(':')[1]] }),
  };
}

/**
 * Lists a container's networks without addresses, as Docker does for a container that is not
 * running.
 */
function joinedNetworks({ networks }: FakeContainer): ContainerDetails['Networks'] {
  const detached = { NetworkID: '', IPAddress: '', IPPrefixLen: 0, Gateway: '' };
  return Object.fromEntries([...networks.keys()].map((name) => [name, detached]));
}

/** Formats a timestamp as the Docker Engine does. An unset time becomes the year 1. */
function formatTime(wallMs: number | undefined): string {
  if (wallMs === undefined) return '0001-01-01T00:00:00Z';
  return new Date(wallMs).toISOString();
}
