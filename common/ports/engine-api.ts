import type { HostOptions } from '../pure/labels/host-options.ts';

/**
 * The part of the Docker Engine API that Shoal uses on a node.
 *
 * Bodies use the engine's field names, so its API reference explains them. Null values become empty
 * ones. Unknown fields are dropped, unless a type says otherwise.
 *
 * Every call ends with a response, with the signal's reason, or with `engineUnavailable` after its
 * timeout in `limits.engine…`. Failures are `ShoalError`s with the engine's own message:
 * - `engineUnavailable`: no connection, connection lost, or timeout. The call may or may not have
 *   taken effect.
 * - `notFound`: no such container, image or network (404).
 * - `conflict`: name taken, wrong state (409).
 * - `engineRefused`: any other refusal.
 *
 * All but the first carry the HTTP status in `fields.statusCode`.
 */
export interface EngineApi {
  /** Checks that the engine is up. */
  ping(signal: AbortSignal): Promise<void>;
  version(signal: AbortSignal): Promise<EngineVersion>;
  info(signal: AbortSignal): Promise<EngineInfo>;
  /** Plugins from `docker plugin install`. `info` lists them only in part. */
  listPlugins(signal: AbortSignal): Promise<readonly ManagedPlugin[]>;

  /**
   * Creates a container. Fails with `conflict` if the name is taken, `notFound` if the image is
   * missing.
   */
  createContainer(
    name: string,
    body: ContainerCreateBody,
    signal: AbortSignal,
  ): Promise<ContainerCreated>;
  /** Inspects a container. Here and below, `container` is an id, a unique id prefix, or a name. */
  inspectContainer(container: string, signal: AbortSignal): Promise<ContainerDetails>;
  /** Starts a container. Succeeds if it is already running. */
  startContainer(container: string, signal: AbortSignal): Promise<void>;
  /**
   * Sends the stop signal, and kills the container after `graceSeconds` (an integer; 0 kills at
   * once). Resolves when it has exited. Succeeds if it is not running.
   */
  stopContainer(container: string, graceSeconds: number, signal: AbortSignal): Promise<void>;
  /**
   * Runs the container's health check once, beside the engine's own checks. Returns undefined if it has none, or if the check
   * outlasts its timeout; its process is then left running. Fails with `conflict` if the container is paused or has ended.
   */
  runHealthCheck(container: string, signal: AbortSignal): Promise<boolean | undefined>;
  /** The program that the container's health check needs and the container lacks; otherwise empty. */
  missingCheckProgram(container: string, signal: AbortSignal): Promise<string>;
  /** Prepares a command in a running container, and returns its id. */
  createExec(container: string, body: ExecBody, signal: AbortSignal): Promise<string>;
  /** Starts that command unless it has been started, and waits for its end. */
  finishExec(execId: string, signal: AbortSignal): Promise<ExecResult>;
  /** Fails with `conflict` if the name is taken. */
  renameContainer(container: string, name: string, signal: AbortSignal): Promise<void>;
  /** Resolves when the container is gone, also if another caller's removal was already in progress. */
  removeContainer(
    container: string,
    options: RemoveContainerOptions,
    signal: AbortSignal,
  ): Promise<void>;
  /**
   * Streams a container's log in batches, oldest first. The iteration ends after the last line or,
   * with `follow`, when the container exits. The promise resolves once connected. The stream
   * applies backpressure, and ending the iteration closes it. Fails with `notFound`, or with
   * `engineRefused` if the log cannot be read.
   */
  containerLogs(
    container: string,
    options: ContainerLogsOptions,
    signal: AbortSignal,
  ): Promise<AsyncIterable<readonly ContainerLogLine[]>>;
  /** Reads the container's counters once. All are zero if it does not run. */
  containerStats(container: string, signal: AbortSignal): Promise<ContainerStats>;
  /** Containers in any state that match all of the filters, in no particular order. */
  listContainers(filters: EngineFilters, signal: AbortSignal): Promise<readonly ContainerSummary[]>;

  /** The image that the engine holds under `reference`; `notFound` when it has none. */
  inspectImage(reference: string, signal: AbortSignal): Promise<ImageDetails>;
  /**
   * Pulls `reference` (`:latest` if it has neither tag nor digest). Ends when the image is present;
   * throws if the pull fails.
   * @param registryAuth value of `X-Registry-Auth`, empty for none
   */
  pullImage(
    reference: string,
    registryAuth: string,
    signal: AbortSignal,
  ): AsyncIterable<PullProgress>;

  /**
   * Creates a network. Fails with `conflict` if the name is taken, `engineRefused` if the subnet
   * overlaps another.
   */
  createNetwork(body: NetworkCreateBody, signal: AbortSignal): Promise<void>;
  /** Inspects a network. Here and below, `network` is an id or a name. */
  inspectNetwork(network: string, signal: AbortSignal): Promise<NetworkDetails>;
  removeNetwork(network: string, signal: AbortSignal): Promise<void>;
  connectNetwork(
    network: string,
    container: string,
    endpoint: EndpointSettings,
    signal: AbortSignal,
  ): Promise<void>;
  /** Force-disconnects a container from a network. */
  forceDisconnect(network: string, container: string, signal: AbortSignal): Promise<void>;
  listNetworks(filters: EngineFilters, signal: AbortSignal): Promise<readonly NetworkDetails[]>;

  /**
   * Streams the engine's events in order. The promise resolves once connected. The iteration never
   * ends normally: it throws `engineUnavailable` when the stream breaks.
   */
  events(options: EventsOptions, signal: AbortSignal): Promise<AsyncIterable<EngineEvent>>;
}

/** `{ label: ['a=b'], name: ['web'] }`: each key must match, by any of its values; labels must all match. */
export type EngineFilters = Readonly<Record<string, readonly string[]>>;

/** A map of strings, such as labels. */
export type StringMap = Readonly<Record<string, string>>;

export interface EngineVersion {
  readonly Version: string;
  readonly ApiVersion: string;
  readonly MinAPIVersion: string;
  readonly Os: string;
  readonly Arch: string;
}

export interface EngineInfo {
  readonly ID: string;
  readonly Name: string;
  readonly ServerVersion: string;
  /** Where the engine keeps images and containers. */
  readonly DockerRootDir?: string;
  readonly OperatingSystem?: string;
  /** Such as `name=userns`. */
  readonly SecurityOptions?: readonly string[];
  /** True when containers keep running while the engine restarts. */
  readonly LiveRestoreEnabled?: boolean;
  readonly OSType: string;
  /** The CPU architecture in the kernel's notation, such as `x86_64`. */
  readonly Architecture: string;
  readonly NCPU: number;
  /** The host's memory in bytes. */
  readonly MemTotal: number;
  /** From `node-generic-resources`. A named resource has the count 1, and a discrete one has no name. */
  readonly GenericResources?: readonly {
    readonly kind: string;
    readonly name: string;
    readonly count: number;
  }[];
  /** Absent unless the engine is part of a Docker swarm. */
  readonly Swarm?: EngineSwarm;
  /** The engine's labels, each as `key=value`. */
  readonly Labels: readonly string[];
  readonly Plugins: {
    readonly Volume: readonly string[];
    readonly Network: readonly string[];
    readonly Authorization: readonly string[];
    readonly Log: readonly string[];
  };
}

/** Only a manager of the swarm knows its ports and pools. They are 0 and empty on a worker. */
export interface EngineSwarm {
  readonly NodeID: string;
  readonly ControlAvailable: boolean;
  readonly ManagerPort: number;
  readonly DataPathPort: number;
  readonly DefaultAddrPool: readonly string[];
}

export interface ManagedPlugin {
  /** The plugin's name, including its tag. */
  readonly Name: string;
  readonly Enabled: boolean;
  /** The plugin's interface types, such as `docker.volumedriver/1.0`. */
  readonly Config: { readonly Interface: { readonly Types: readonly string[] } };
}

export interface HealthConfigBody {
  readonly Test?: readonly string[];
  /** The check interval in nanoseconds, like all durations of a health check. */
  readonly Interval?: number;
  readonly Timeout?: number;
  readonly StartPeriod?: number;
  readonly StartInterval?: number;
  readonly Retries?: number;
}

export interface MountBody {
  readonly Type: 'bind' | 'volume' | 'tmpfs';
  readonly Source?: string;
  readonly Target: string;
  readonly ReadOnly?: boolean;
  readonly Consistency?: string;
  readonly BindOptions?: {
    readonly Propagation?: string;
    readonly NonRecursive?: boolean;
    readonly CreateMountpoint?: boolean;
  };
  readonly VolumeOptions?: {
    readonly NoCopy?: boolean;
    readonly Labels?: StringMap;
    readonly DriverConfig?: { readonly Name?: string; readonly Options?: StringMap };
    readonly Subpath?: string;
  };
  readonly TmpfsOptions?: {
    readonly SizeBytes?: number;
    readonly Mode?: number;
    readonly Options?: readonly (readonly string[])[];
  };
}

export interface PortBinding {
  readonly HostIp?: string;
  /** The host port in decimal; `0` or empty picks a free port. */
  readonly HostPort: string;
}

export interface UlimitBody {
  readonly Name: string;
  readonly Soft: number;
  readonly Hard: number;
}

export interface HostConfigBody extends HostOptions {
  readonly NetworkMode?: string;
  readonly IpcMode?: string;
  readonly RestartPolicy?: { readonly Name: 'no' };
  readonly Mounts?: readonly MountBody[];
  /** `SOURCE:TARGET:OPTIONS`. */
  readonly Binds?: readonly string[];
  /** Mount options by target. */
  readonly Tmpfs?: StringMap;
  readonly PortBindings?: Readonly<Record<string, readonly PortBinding[]>>;
  readonly NanoCpus?: number;
  readonly Memory?: number;
  /** Memory and swap together; -1 = unlimited swap. */
  readonly MemorySwap?: number;
  readonly MemorySwappiness?: number;
  readonly SecurityOpt?: readonly string[];
  readonly PidsLimit?: number;
  readonly Ulimits?: readonly UlimitBody[];
  readonly Sysctls?: StringMap;
  readonly CapAdd?: readonly string[];
  readonly CapDrop?: readonly string[];
  readonly GroupAdd?: readonly string[];
  readonly OomScoreAdj?: number;
  readonly ReadonlyRootfs?: boolean;
  readonly Init?: boolean;
  readonly Isolation?: string;
  readonly Dns?: readonly string[];
  readonly DnsSearch?: readonly string[];
  readonly DnsOptions?: readonly string[];
  /** Extra /etc/hosts entries, each as `name:address`. */
  readonly ExtraHosts?: readonly string[];
  readonly LogConfig?: { readonly Type: string; readonly Config: StringMap };
}

export interface EndpointSettings {
  readonly IPAMConfig?: { readonly IPv4Address: string };
  readonly Aliases?: readonly string[];
  readonly DriverOpts?: StringMap;
}

export interface ContainerCreateBody {
  readonly Image: string;
  readonly Hostname?: string;
  readonly User?: string;
  readonly Env?: readonly string[];
  readonly Entrypoint?: readonly string[];
  readonly Cmd?: readonly string[];
  readonly WorkingDir?: string;
  readonly Labels?: StringMap;
  readonly StopSignal?: string;
  /** The seconds that the container gets when the engine itself stops. */
  readonly StopTimeout?: number;
  readonly Tty?: boolean;
  readonly OpenStdin?: boolean;
  readonly StdinOnce?: boolean;
  readonly ExposedPorts?: Readonly<Record<string, Readonly<Record<string, never>>>>;
  readonly Healthcheck?: HealthConfigBody;
  readonly HostConfig?: HostConfigBody;
  /**
   * Engines before 25 accept only one network at creation; further ones are connected afterwards.
   */
  readonly NetworkingConfig?: {
    readonly EndpointsConfig: Readonly<Record<string, EndpointSettings>>;
  };
}

export interface ContainerCreated {
  readonly Id: string;
  readonly Warnings: readonly string[];
}

export type ContainerStatus =
  | 'created'
  | 'running'
  | 'paused'
  | 'restarting'
  | 'removing'
  | 'exited'
  | 'dead';

/** `unknown`: a pause interrupted the checks, and they have not reached a verdict since. */
export type HealthStatus = 'none' | 'starting' | 'healthy' | 'unhealthy' | 'unknown';

/** The engine's health checks of one container, with the settings of its image filled in. */
export interface HealthChecks {
  /** The failed checks in a row, outside the start period. */
  readonly failures: number;
  /** The `failures` that make the container unhealthy. */
  readonly retries: number;
  readonly startPeriodMs: number;
  /** 0 unless it was set, and before Engine 25. */
  readonly startIntervalMs: number;
}

export interface ContainerStateDetails {
  readonly Status: ContainerStatus;
  readonly Pid: number;
  readonly ExitCode: number;
  /** Why the container could not start, or empty. */
  readonly Error: string;
  readonly OOMKilled: boolean;
  /** The start time in RFC 3339; year 1 means never. */
  readonly StartedAt: string;
  readonly FinishedAt: string;
  /** The container's health; `none` without a health check. */
  readonly Health: HealthStatus;
  /** Absent without a health check. */
  readonly Checks?: HealthChecks;
  /** The last health check, if it has failed. */
  readonly FailedCheck?: { readonly ExitCode: number; readonly Output: string } | undefined;
}

export interface EndpointDetails {
  readonly NetworkID: string;
  /** The container's address on this network; empty while it is not running. */
  readonly IPAddress: string;
  readonly IPPrefixLen: number;
  /** From `--link`, each as `container:alias`. */
  readonly Links?: readonly string[];
  readonly Gateway: string;
}

export interface ContainerDetails {
  readonly Id: string;
  /** The container's name, with a leading slash. */
  readonly Name: string;
  readonly Image: string;
  readonly ImageId?: string;
  readonly Hostname?: string;
  /** The creation time in RFC 3339. */
  readonly Created: string;
  readonly State: ContainerStateDetails;
  readonly Labels: StringMap;
  readonly HasMemoryLimit?: boolean;
  readonly Tty?: boolean;
  /** With the engine's defaults filled in. */
  readonly LogConfig?: HostConfigBody['LogConfig'];
  /** The paths that the image declares as volumes; absent if there are none. */
  readonly Volumes?: readonly string[];
  /** The names of the mounted volumes by path; absent without `Volumes`. */
  readonly VolumeNames?: StringMap;
  /** The volumes and bind mounts; absent if there are none. */
  readonly Mounts?: readonly MountBody[];
  /** The ids of the containers whose namespaces it joins; absent if there are none. */
  readonly Joined?: readonly string[];
  /** The host port bindings, keyed by container port, such as `80/tcp`. */
  readonly Ports: Readonly<Record<string, readonly PortBinding[]>>;
  /** The container's endpoints, by network name. */
  readonly Networks: Readonly<Record<string, EndpointDetails>>;
}

export interface RemoveContainerOptions {
  /** Kills the container first if it is running. */
  readonly force: boolean;
  /** Also removes the container's anonymous volumes. */
  readonly volumes: boolean;
}

export interface ContainerSummary {
  readonly Id: string;
  /** The container's names, each with a leading slash. */
  readonly Names: readonly string[];
  readonly State: ContainerStatus;
  readonly Labels: StringMap;
  /** The addresses given with `--ip`, by network name. A stopped container has them too. */
  readonly FixedAddresses: StringMap;
}

export interface ContainerLogsOptions {
  readonly stdout: boolean;
  readonly stderr: boolean;
  /** Keeps streaming new lines while the container runs. */
  readonly follow: boolean;
  /** Only lines from this Unix time on, as `seconds.nanoseconds`; empty means all. */
  readonly since: string;
  /** Number of last lines to read; undefined means all. */
  readonly tail: number | undefined;
  /** True if the container has a TTY, which merges stdout and stderr into one stream. */
  readonly tty: boolean;
}

export interface ContainerLogLine {
  readonly source: 'stdout' | 'stderr';
  /** The line's timestamp: RFC 3339 in UTC with nine decimals. */
  readonly timestamp: string;
  /** The log driver's extra attributes, as URL-escaped `name=value,name=value`. */
  readonly details: string;
  /** The line with its newline. A line over `limits.logLineBytes` arrives in parts, and only the last has the newline. */
  readonly text: Uint8Array;
}

export interface ImageDetails {
  readonly Id: string;
  /** The image's architecture in Go's notation, such as `amd64`. Empty if the image has none. */
  readonly Architecture: string;
  readonly Os: string;
  readonly RepoTags: readonly string[];
  readonly RepoDigests: readonly string[];
  /**
   * The repositories that the image was pulled from, on engines where `RepoDigests` does not show
   * that.
   */
  readonly PulledFrom?: readonly string[];
  /** True with the containerd image store, from Engine 28 on. */
  readonly HasDescriptor?: boolean;
  /** The paths that the image declares as volumes; absent if there are none. */
  readonly Volumes?: readonly string[];
  readonly Pgdata?: string;
  /** The result of `majorVersionIn`; absent if it is empty. */
  readonly Database?: string;
  /** The reverse proxies that the image's own labels and variables configure; absent if there are none. */
  readonly Proxies?: readonly string[];
}

/** A human-readable progress line of an image pull. */
export interface PullProgress {
  readonly status: string;
  /** Layer or tag that the line is about, or empty. */
  readonly id: string;
  /** The layer's bytes so far and in total; 0 if the line has no counts. */
  readonly current: number;
  readonly total: number;
}

export interface IpamConfig {
  /** The subnet in CIDR notation. */
  readonly Subnet: string;
  readonly Gateway: string;
  /** The range (CIDR) from which the engine assigns addresses itself. */
  readonly IPRange?: string;
}

export interface NetworkCreateBody {
  readonly Name: string;
  readonly Driver: string;
  /** Engines before 25 only refuse a taken name when this is true. */
  readonly CheckDuplicate: true;
  readonly Internal?: boolean;
  readonly IPAM: { readonly Driver: 'default'; readonly Config: readonly IpamConfig[] };
  readonly Options: StringMap;
  readonly Labels: StringMap;
}

export interface NetworkDetails {
  readonly Id: string;
  readonly Name: string;
  readonly Driver: string;
  readonly Scope: string;
  /** The network's creation time in RFC 3339. */
  readonly Created?: string;
  readonly IPAM: { readonly Config: readonly IpamConfig[] };
  readonly Options: StringMap;
  readonly Labels: StringMap;
  /** The network's running containers, by id. Empty in a list response. */
  readonly Containers: Readonly<
    Record<string, { readonly Name: string; readonly IPv4Address: string }>
  >;
}

export interface EventsOptions {
  /**
   * Replays the events that the engine still has from this time on: milliseconds since the Unix
   * epoch, on the engine's clock.
   */
  readonly sinceMs: number;
  readonly filters: EngineFilters;
}

export interface EngineEvent {
  /** The object type, such as `container`, `image` or `network`. */
  readonly Type: string;
  /** The event's action, such as `start`, `die` or `health_status: healthy`. */
  readonly Action: string;
  readonly Actor: {
    readonly ID: string;
    /** The event's attributes, including the object's labels and, for `die`, `exitCode`. */
    readonly Attributes: StringMap;
  };
  /** Nanoseconds since the Unix epoch, with a double's precision (256 ns). */
  readonly timeNano: number;
}

export interface ContainerStats {
  /** CPU time that the container has used since it started. */
  readonly cpuNs: number;
  /** CPU time of the host, busy or idle, summed over its cores. */
  readonly systemCpuNs: number;
  /** The host's online cores. */
  readonly cpus: number;
  /** Memory in use, without the inactive file cache. */
  readonly memoryBytes: number;
}

/** A container that mounts a volume or a host path. */
export interface VolumeUser {
  readonly containerId: string;
  readonly containerName: string;
  /** The names of the volumes and the host paths that it mounts. */
  readonly mounts: readonly string[];
  /** Those of `mounts` that it can write to. The default is all. */
  readonly writableMounts?: readonly string[] | undefined;
  /** The container's labels, which identify a task. */
  readonly labels: Readonly<Record<string, string>>;
  /** True while it runs, is paused or restarts. */
  readonly isRunning: boolean;
  /** True until its first start. */
  readonly isCreated: boolean;
}

export interface ExecBody {
  readonly Cmd: readonly string[];
  readonly Env: readonly string[];
  readonly User: string;
  readonly WorkingDir: string;
  readonly Privileged: boolean;
}

export interface ExecResult {
  readonly exitCode: number;
  /** The end of the output, on one line. Empty if another caller has started the command. */
  readonly output: string;
}
