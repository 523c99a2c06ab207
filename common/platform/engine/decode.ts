import type {
  ContainerCreated,
  ContainerDetails,
  ContainerStateDetails,
  ContainerStatus,
  ContainerSummary,
  EndpointDetails,
  EngineEvent,
  EngineInfo,
  EngineVersion,
  HealthChecks,
  HealthStatus,
  ImageDetails,
  ManagedPlugin,
  NetworkDetails,
  PortBinding,
} from '../../ports/engine-api.ts';
import { imageIdentitySinceMinor } from '../../pure/images/image-reference.ts';
import { isOlder } from '../../pure/docker/engine-versions.ts';
import { listOf, mapOf, member, numberOf, textMapOf, textOf, textsOf } from './parse.ts';
import { isHiddenFromTraefik, proxiesAskedFor } from '../../pure/stacks/proxy-marks.ts';
import { majorVersionIn } from '../../pure/volumes/database-versions.ts';
import { pgdataIn } from '../../pure/volumes/databases.ts';

/**
 * The functions in this file convert engine responses into the `EngineApi` types. They accept any
 * input, and treat null as empty.
 */
export function readVersion(body: unknown): EngineVersion {
  return {
    Version: textOf(body, 'Version'),
    ApiVersion: textOf(body, 'ApiVersion'),
    MinAPIVersion: textOf(body, 'MinAPIVersion'),
    Os: textOf(body, 'Os'),
    Arch: textOf(body, 'Arch'),
  };
}

export function readInfo(body: unknown): EngineInfo {
  const plugins = member(body, 'Plugins');
  return {
    ID: textOf(body, 'ID'),
    Name: textOf(body, 'Name'),
    ServerVersion: textOf(body, 'ServerVersion'),
    DockerRootDir: textOf(body, 'DockerRootDir'),
    OperatingSystem: textOf(body, 'OperatingSystem'),
    SecurityOptions: textsOf(body, 'SecurityOptions'),
    LiveRestoreEnabled: member(body, 'LiveRestoreEnabled') === true,
    OSType: textOf(body, 'OSType'),
    Architecture: textOf(body, 'Architecture'),
    NCPU: numberOf(body, 'NCPU'),
    MemTotal: numberOf(body, 'MemTotal'),
    GenericResources: listOf(body, 'GenericResources').map(readGenericResource),
    ...readSwarm(member(body, 'Swarm')),
    Labels: textsOf(body, 'Labels'),
    Plugins: {
      Volume: textsOf(plugins, 'Volume'),
      Network: textsOf(plugins, 'Network'),
      Authorization: textsOf(plugins, 'Authorization'),
      Log: textsOf(plugins, 'Log'),
    },
  };
}

function readSwarm(swarm: unknown): Pick<EngineInfo, 'Swarm'> {
  const NodeID = textOf(swarm, 'NodeID');
  if (NodeID === '') return {};
  const own = listOf(swarm, 'RemoteManagers').find((one) => textOf(one, 'NodeID') === NodeID);
  const cluster = member(swarm, 'Cluster');
  return {
    Swarm: {
      NodeID,
      ControlAvailable: member(swarm, 'ControlAvailable') === true,
      ManagerPort: Number(textOf(own, 'Addr').split(':').at(-1)),
      DataPathPort: numberOf(cluster, 'DataPathPort'),
      DefaultAddrPool: textsOf(cluster, 'DefaultAddrPool'),
    },
  };
}

export function readPlugin(body: unknown): ManagedPlugin {
  return {
    Name: textOf(body, 'Name'),
    Enabled: member(body, 'Enabled') === true,
    Config: { Interface: { Types: textsOf(member(member(body, 'Config'), 'Interface'), 'Types') } },
  };
}

function readGenericResource(value: unknown): NonNullable<EngineInfo['GenericResources']>[number] {
  const named = member(value, 'NamedResourceSpec');
  const name = textOf(named, 'Value');
  if (name !== '') return { kind: textOf(named, 'Kind'), name, count: 1 };
  const discrete = member(value, 'DiscreteResourceSpec');
  return { kind: textOf(discrete, 'Kind'), name, count: numberOf(discrete, 'Value') };
}

export function readContainerCreated(body: unknown): ContainerCreated {
  return { Id: textOf(body, 'Id'), Warnings: textsOf(body, 'Warnings') };
}

export function readContainer(body: unknown): ContainerDetails {
  const network = member(body, 'NetworkSettings');
  const logs = member(member(body, 'HostConfig'), 'LogConfig');
  const Volumes = declaredVolumes(body);
  const names = listOf(body, 'Mounts').map(
    (one) => [textOf(one, 'Destination'), textOf(one, 'Name')] as const,
  );
  return {
    Id: textOf(body, 'Id'),
    ...(Volumes.length === 0 ? {} : { Volumes, VolumeNames: Object.fromEntries(names) }),
    ...sharedParts(body),
    ...(numberOf(member(body, 'HostConfig'), 'Memory') > 0 && { HasMemoryLimit: true }),
    ...(member(member(body, 'Config'), 'Tty') === true && { Tty: true }),
    Name: textOf(body, 'Name'),
    Image: textOf(member(body, 'Config'), 'Image'),
    ...(textOf(body, 'Image') !== '' && { ImageId: textOf(body, 'Image') }),
    Hostname: textOf(member(body, 'Config'), 'Hostname'),
    Created: textOf(body, 'Created'),
    State: readState(member(body, 'State'), member(member(body, 'Config'), 'Healthcheck')),
    Labels: textMapOf(member(body, 'Config'), 'Labels'),
    LogConfig: { Type: textOf(logs, 'Type'), Config: textMapOf(logs, 'Config') },
    Ports: mapOf(network, 'Ports', readBindings),
    Networks: mapOf(network, 'Networks', readEndpoint),
  };
}

function sharedParts(body: unknown): Pick<ContainerDetails, 'Mounts' | 'Joined'> {
  const Joined = ['NetworkMode', 'IpcMode', 'PidMode'].flatMap(
    (field) => /^container:(.+)/.exec(textOf(member(body, 'HostConfig'), field))?.[1] ?? [],
  );
  const Mounts = listOf(body, 'Mounts').flatMap((one) => {
    const Type = textOf(one, 'Type');
    if (Type !== 'volume' && Type !== 'bind') return [];
    const Source = textOf(one, Type === 'volume' ? 'Name' : 'Source');
    return {
      Type,
      Source,
      Target: textOf(one, 'Destination'),
      ReadOnly: member(one, 'RW') !== true,
    } as const;
  });
  return { ...(Joined.length > 0 && { Joined }), ...(Mounts.length > 0 && { Mounts }) };
}

function declaredVolumes(body: unknown): readonly string[] {
  return Object.keys(mapOf(member(body, 'Config'), 'Volumes', () => true));
}

function readState(state: unknown, healthcheck: unknown): ContainerStateDetails {
  const check = listOf(member(state, 'Health'), 'Log').at(-1);
  const ExitCode = numberOf(check, 'ExitCode');
  const Checks = readChecks(state, healthcheck);
  const Health = readHealth(state, Checks);
  return {
    Status: readStatus(textOf(state, 'Status')),
    Pid: numberOf(state, 'Pid'),
    ExitCode: numberOf(state, 'ExitCode'),
    Error: textOf(state, 'Error'),
    OOMKilled: member(state, 'OOMKilled') === true,
    StartedAt: textOf(state, 'StartedAt'),
    FinishedAt: textOf(state, 'FinishedAt'),
    Health,
    ...(Health !== 'none' && { Checks }),
    ...(ExitCode === 0 ? {} : { FailedCheck: { ExitCode, Output: textOf(check, 'Output') } }),
  };
}

const statuses: readonly ContainerStatus[] = [
  'created',
  'running',
  'paused',
  'restarting',
  'removing',
  'exited',
  'dead',
];

/**
 * Reads a container's status. An unknown status maps to `dead`, so that it counts as neither new
 * nor running.
 */
function readStatus(text: string): ContainerStatus {
  return statuses.find((status) => status === text) ?? 'dead';
}

const healths: readonly HealthStatus[] = ['none', 'starting', 'healthy', 'unhealthy'];

/** The engine's default for a health check's `Retries`. */
const defaultRetries = 3;

/**
 * Reads a container's health. The engine reports `unhealthy` from a pause (`docker pause`, `docker
 * commit`) until the next check passes. Only the count of failed checks distinguishes that from a
 * real failure.
 */
function readHealth(state: unknown, { failures, retries }: HealthChecks): HealthStatus {
  const health = member(state, 'Health');
  const status = healths.find((known) => known === textOf(health, 'Status')) ?? 'none';
  if (status !== 'unhealthy' || member(state, 'Running') !== true) return status;
  return failures >= retries ? 'unhealthy' : 'unknown';
}

function readChecks(state: unknown, healthcheck: unknown): HealthChecks {
  const retries = numberOf(healthcheck, 'Retries');
  return {
    failures: numberOf(member(state, 'Health'), 'FailingStreak'),
    retries: retries > 0 ? retries : defaultRetries,
    startPeriodMs: numberOf(healthcheck, 'StartPeriod') / 1e6,
    startIntervalMs: numberOf(healthcheck, 'StartInterval') / 1e6,
  };
}

function readBindings(value: unknown): readonly PortBinding[] {
  if (!Array.isArray(value)) return [];
  return value.map((item: unknown) => ({
    HostIp: textOf(item, 'HostIp'),
    HostPort: textOf(item, 'HostPort'),
  }));
}

function readEndpoint(value: unknown): EndpointDetails {
  return {
    NetworkID: textOf(value, 'NetworkID'),
    IPAddress: textOf(value, 'IPAddress'),
    IPPrefixLen: numberOf(value, 'IPPrefixLen'),
    Links: textsOf(value, 'Links'),
    Gateway: textOf(value, 'Gateway'),
  };
}

export function readContainerSummary(value: unknown): ContainerSummary {
  return {
    Id: textOf(value, 'Id'),
    Names: textsOf(value, 'Names'),
    State: readStatus(textOf(value, 'State')),
    Labels: textMapOf(value, 'Labels'),
    FixedAddresses: readFixedAddresses(member(value, 'NetworkSettings')),
  };
}

function readFixedAddresses(settings: unknown): ContainerSummary['FixedAddresses'] {
  const all = mapOf(settings, 'Networks', (endpoint) =>
    textOf(member(endpoint, 'IPAMConfig'), 'IPv4Address'),
  );
  return Object.fromEntries(Object.entries(all).filter(([, address]) => address !== ''));
}

export function readImage(body: unknown, apiVersion: string): ImageDetails {
  const hasIdentity =
    member(body, 'Descriptor') !== undefined &&
    isOlder(`1.${imageIdentitySinceMinor - 1}`, apiVersion);
  const pulls = listOf(member(body, 'Identity'), 'Pull');
  const Volumes = declaredVolumes(body);
  const config = member(body, 'Config');
  const labels = new Map(Object.entries(textMapOf(config, 'Labels')));
  // A container's own label can turn Traefik on again.
  if (isHiddenFromTraefik(labels)) labels.delete('traefik.enable');
  const Proxies = proxiesAskedFor(labels, textsOf(config, 'Env'));
  const Pgdata = pgdataIn(textsOf(config, 'Env'));
  const Database = majorVersionIn(textsOf(config, 'Env'));
  return {
    ...(Pgdata === '' ? {} : { Pgdata }),
    ...(Database === '' ? {} : { Database }),
    ...(Volumes.length === 0 ? {} : { Volumes }),
    ...(Proxies.length === 0 ? {} : { Proxies }),
    ...(member(body, 'Descriptor') === undefined ? {} : { HasDescriptor: true }),
    ...(hasIdentity ? { PulledFrom: pulls.map((pull) => textOf(pull, 'Repository')) } : {}),
    Id: textOf(body, 'Id'),
    Architecture: textOf(body, 'Architecture'),
    Os: textOf(body, 'Os'),
    RepoTags: textsOf(body, 'RepoTags'),
    RepoDigests: textsOf(body, 'RepoDigests'),
  };
}

export function readNetwork(value: unknown): NetworkDetails {
  return {
    Id: textOf(value, 'Id'),
    Name: textOf(value, 'Name'),
    Driver: textOf(value, 'Driver'),
    Scope: textOf(value, 'Scope'),
    Created: textOf(value, 'Created'),
    IPAM: {
      Config: listOf(member(value, 'IPAM'), 'Config').map((item) => ({
        Subnet: textOf(item, 'Subnet'),
        Gateway: textOf(item, 'Gateway'),
      })),
    },
    Options: textMapOf(value, 'Options'),
    Labels: textMapOf(value, 'Labels'),
    Containers: mapOf(value, 'Containers', (item) => ({
      Name: textOf(item, 'Name'),
      IPv4Address: textOf(item, 'IPv4Address'),
    })),
  };
}

export function readEvent(value: unknown): EngineEvent {
  const actor = member(value, 'Actor');
  return {
    Type: textOf(value, 'Type'),
    Action: textOf(value, 'Action'),
    Actor: { ID: textOf(actor, 'ID'), Attributes: textMapOf(actor, 'Attributes') },
    timeNano: numberOf(value, 'timeNano'),
  };
}
