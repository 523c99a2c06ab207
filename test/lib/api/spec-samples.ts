import { isJsonObject, type JsonObject, type JsonValue } from '../../../common/pure/text/json.ts';

/**
 * A sample value for a spec field, with its expected handling: stored and echoed, refused as
 * unsupported, or ignored.
 */
export type Sample =
  | { readonly kept: JsonValue }
  | { readonly refused: JsonValue; readonly as: string }
  /** A value that is invalid in any service spec, also in Docker's swarm mode. */
  | { readonly invalid: JsonValue }
  /** A value that requests a rotation of the root CA. */
  | { readonly rotates: JsonValue }
  | { readonly unread: JsonValue; readonly why: string };

export type Samples = Readonly<Record<string, Sample>>;

const second = 1_000_000_000;

function kept(value: JsonValue): Sample {
  return { kept: value };
}

function refused(as: string, value: JsonValue): Sample {
  return { refused: value, as };
}

function invalid(value: JsonValue): Sample {
  return { invalid: value };
}

function unread(why: string, value: JsonValue): Sample {
  return { unread: value, why };
}

const legacy = 'ended with API 1.43, as in swarm mode; it is refused below';
const credentials = 'TaskTemplate.ContainerSpec.Privileges.CredentialSpec';
const plugin = 'TaskTemplate.PluginSpec';
const generic = 'TaskTemplate.Resources.Reservations.GenericResources';

/** A sample value for each field below `TaskTemplate.ContainerSpec`. */
const containerSamples: Samples = {
  Image: kept('shoal-test/web:1'),
  Labels: kept({ 'com.example.tier': 'front' }),
  Command: kept(['/web']),
  Args: kept(['80']),
  Hostname: kept('web-{{.Task.Slot}}'),
  Env: kept(['A=1', 'B=two words']),
  Dir: kept('/data'),
  User: kept('0:0'),
  Groups: kept(['44', '45']),
  'Privileges.CredentialSpec.Config': refused(credentials, 'id'),
  'Privileges.CredentialSpec.File': refused(credentials, 'spec.json'),
  'Privileges.CredentialSpec.Registry': refused(credentials, 'spec'),
  'Privileges.SELinuxContext.Disable': kept(true),
  'Privileges.SELinuxContext.User': kept('u'),
  'Privileges.SELinuxContext.Role': kept('r'),
  'Privileges.SELinuxContext.Type': kept('t'),
  'Privileges.SELinuxContext.Level': kept('l'),
  'Privileges.Seccomp.Mode': kept('unconfined'),
  'Privileges.Seccomp.Profile': kept('e30='),
  'Privileges.AppArmor.Mode': kept('disabled'),
  'Privileges.NoNewPrivileges': kept(true),
  TTY: kept(true),
  OpenStdin: kept(true),
  ReadOnly: kept(true),
  'Mounts.*.Target': kept('/data'),
  'Mounts.*.Source': kept('/usr'),
  'Mounts.*.Type': kept('tmpfs'),
  'Mounts.*.ReadOnly': kept(true),
  'Mounts.*.Consistency': kept('cached'),
  'Mounts.*.BindOptions.Propagation': kept('rprivate'),
  'Mounts.*.BindOptions.NonRecursive': kept(true),
  'Mounts.*.BindOptions.CreateMountpoint': kept(true),
  'Mounts.*.BindOptions.ReadOnlyNonRecursive': refused(
    'TaskTemplate.ContainerSpec.Mounts.BindOptions.ReadOnlyNonRecursive',
    true,
  ),
  'Mounts.*.BindOptions.ReadOnlyForceRecursive': refused(
    'TaskTemplate.ContainerSpec.Mounts.BindOptions.ReadOnlyForceRecursive',
    true,
  ),
  'Mounts.*.VolumeOptions.NoCopy': kept(true),
  'Mounts.*.VolumeOptions.Labels': kept({ keep: 'yes' }),
  'Mounts.*.VolumeOptions.DriverConfig.Name': kept('local'),
  'Mounts.*.VolumeOptions.DriverConfig.Options': kept({ type: 'tmpfs', device: 'tmpfs' }),
  'Mounts.*.VolumeOptions.Subpath': kept('inner'),
  'Mounts.*.ImageOptions.Subpath': refused(
    'TaskTemplate.ContainerSpec.Mounts.ImageOptions',
    'inner',
  ),
  'Mounts.*.TmpfsOptions.SizeBytes': kept(1_048_576),
  'Mounts.*.TmpfsOptions.Mode': kept(0o1770),
  'Mounts.*.TmpfsOptions.Options': kept([['exec'], ['uid', '1000']]),
  StopSignal: kept('SIGINT'),
  StopGracePeriod: kept(3 * second),
  'HealthCheck.Test': kept(['CMD', '/web', '--version']),
  'HealthCheck.Interval': kept(7 * second),
  'HealthCheck.Timeout': kept(2 * second),
  'HealthCheck.Retries': kept(4),
  'HealthCheck.StartPeriod': kept(5 * second),
  'HealthCheck.StartInterval': kept(second),
  Hosts: kept(['10.9.8.7 db', '10.9.8.6 cache']),
  'DNSConfig.Nameservers': kept(['10.9.8.5']),
  'DNSConfig.Search': kept(['example.org']),
  'DNSConfig.Options': kept(['timeout:3']),
  ...referenceSamples('Secret'),
  ...referenceSamples('Config'),
  'Configs.*.Runtime': refused('TaskTemplate.ContainerSpec.Configs.Runtime', { any: 'thing' }),
  OomScoreAdj: kept(17),
  Isolation: kept('default'),
  Init: kept(true),
  Sysctls: kept({ 'net.core.somaxconn': '1024' }),
  CapabilityAdd: kept(['CAP_NET_ADMIN']),
  CapabilityDrop: kept(['CAP_MKNOD']),
  'Ulimits.*.Name': kept('nofile'),
  'Ulimits.*.Soft': kept(512),
  'Ulimits.*.Hard': kept(1024),
};

function referenceSamples(kind: 'Secret' | 'Config'): Samples {
  return {
    [`${kind}s.*.File.Name`]: kept('name'),
    [`${kind}s.*.File.UID`]: kept('1'),
    [`${kind}s.*.File.GID`]: kept('1'),
    [`${kind}s.*.File.Mode`]: kept(0o444),
    [`${kind}s.*.${kind}ID`]: kept('id'),
    [`${kind}s.*.${kind}Name`]: kept('name'),
  };
}

/** A sample value for each ServiceSpec field in Docker's API definition. */
export const serviceSamples: Samples = {
  Name: kept('web'),
  Labels: kept({ 'com.example.team': 'a' }),
  ...below('TaskTemplate.ContainerSpec.', containerSamples),
  [`${plugin}.Name`]: refused(plugin, 'p'),
  [`${plugin}.Remote`]: refused(plugin, 'example.org/p'),
  [`${plugin}.Disabled`]: refused(plugin, true),
  [`${plugin}.PluginPrivilege.*.Name`]: refused(plugin, 'n'),
  [`${plugin}.PluginPrivilege.*.Description`]: refused(plugin, 'd'),
  [`${plugin}.PluginPrivilege.*.Value`]: refused(plugin, ['v']),
  'TaskTemplate.NetworkAttachmentSpec.ContainerID': refused(
    'TaskTemplate.NetworkAttachmentSpec',
    'c0ffee',
  ),
  'TaskTemplate.Resources.Limits.NanoCPUs': kept(500_000_000),
  'TaskTemplate.Resources.Limits.MemoryBytes': kept(67_108_864),
  'TaskTemplate.Resources.Limits.Pids': kept(50),
  'TaskTemplate.Resources.Reservations.NanoCPUs': kept(10_000_000),
  'TaskTemplate.Resources.Reservations.MemoryBytes': kept(8_388_608),
  [`${generic}.*.NamedResourceSpec.Kind`]: invalid('GPU'),
  [`${generic}.*.NamedResourceSpec.Value`]: invalid('UUID1'),
  [`${generic}.*.DiscreteResourceSpec.Kind`]: kept('SSD'),
  [`${generic}.*.DiscreteResourceSpec.Value`]: kept(3),
  'TaskTemplate.Resources.SwapBytes': kept(1_048_576),
  'TaskTemplate.Resources.MemorySwappiness': kept(10),
  'TaskTemplate.RestartPolicy.Condition': kept('on-failure'),
  'TaskTemplate.RestartPolicy.Delay': kept(2 * second),
  'TaskTemplate.RestartPolicy.MaxAttempts': kept(3),
  'TaskTemplate.RestartPolicy.Window': kept(60 * second),
  'TaskTemplate.Placement.Constraints': kept(['node.role==manager']),
  'TaskTemplate.Placement.Preferences.*.Spread.SpreadDescriptor': kept('node.labels.zone'),
  'TaskTemplate.Placement.MaxReplicas': kept(7),
  'TaskTemplate.Placement.Platforms.*.Architecture': kept('x86_64'),
  'TaskTemplate.Placement.Platforms.*.OS': kept('linux'),
  'TaskTemplate.ForceUpdate': kept(2),
  'TaskTemplate.Runtime': kept('container'),
  'TaskTemplate.Networks.*.Target': kept('net2'),
  'TaskTemplate.Networks.*.Aliases': kept(['a']),
  'TaskTemplate.Networks.*.DriverOpts': refused('TaskTemplate.Networks.DriverOpts', { a: 'b' }),
  'TaskTemplate.LogDriver.Name': kept('json-file'),
  'TaskTemplate.LogDriver.Options': kept({ 'max-size': '1m' }),
  'Mode.Replicated.Replicas': kept(2),
  'Mode.Global': kept({}),
  'Mode.ReplicatedJob.MaxConcurrent': kept(1),
  'Mode.ReplicatedJob.TotalCompletions': kept(1),
  'Mode.GlobalJob': kept({}),
  ...updateSamples('UpdateConfig', 'rollback'),
  ...updateSamples('RollbackConfig', 'continue'),
  'Networks.*.Target': unread(legacy, 'net'),
  'Networks.*.Aliases': unread(legacy, ['a']),
  'Networks.*.DriverOpts': unread(legacy, { a: 'b' }),
  'EndpointSpec.Mode': kept('vip'),
  'EndpointSpec.Ports.*.Name': kept('http'),
  'EndpointSpec.Ports.*.Protocol': kept('tcp'),
  'EndpointSpec.Ports.*.TargetPort': kept(80),
  'EndpointSpec.Ports.*.PublishedPort': kept(8080),
  'EndpointSpec.Ports.*.PublishMode': kept('ingress'),
};

function updateSamples(field: string, failureAction: string): Samples {
  return below(`${field}.`, {
    Parallelism: kept(3),
    Delay: kept(4 * second),
    FailureAction: kept(failureAction),
    Monitor: kept(6 * second),
    MaxFailureRatio: kept(0.25),
    Order: kept('start-first'),
  });
}

/** A sample value for each field of a cluster's spec. */
export const clusterSamples: Samples = {
  Name: kept('default'),
  Labels: kept({ site: 'north' }),
  'Orchestration.TaskHistoryRetentionLimit': kept(3),
  'Raft.SnapshotInterval': kept(5_000),
  'Raft.KeepOldSnapshots': kept(2),
  'Raft.LogEntriesForSlowFollowers': kept(400),
  'Raft.ElectionTick': kept(12),
  'Raft.HeartbeatTick': kept(2),
  'Dispatcher.HeartbeatPeriod': kept(7 * second),
  'CAConfig.NodeCertExpiry': kept(7_200 * second),
  'CAConfig.ExternalCAs.*.Protocol': refused('CAConfig.ExternalCAs', 'cfssl'),
  'CAConfig.ExternalCAs.*.URL': refused('CAConfig.ExternalCAs', 'https://example.org'),
  'CAConfig.ExternalCAs.*.Options': refused('CAConfig.ExternalCAs', { a: 'b' }),
  'CAConfig.ExternalCAs.*.CACert': refused('CAConfig.ExternalCAs', 'PEM'),
  'CAConfig.SigningCACert': { rotates: 'PEM' },
  'CAConfig.SigningCAKey': { rotates: 'PEM' },
  'CAConfig.ForceRotate': { rotates: 1 },
  'EncryptionConfig.AutoLockManagers': kept(true),
  'TaskDefaults.LogDriver.Name': kept('json-file'),
  'TaskDefaults.LogDriver.Options': kept({ 'max-file': '2' }),
};

/** A sample value for each field of a node's spec. */
export const nodeSamples: Samples = {
  Name: kept('north-1'),
  Labels: kept({ zone: 'a' }),
  Role: kept('manager'),
  Availability: kept('pause'),
};

function below(prefix: string, samples: Samples): Samples {
  return Object.fromEntries(
    Object.entries(samples).map(([path, sample]) => [prefix + path, sample]),
  );
}

/**
 * Copies the JSON value `base` with `value` set at `path`. A `*` step selects a list's first
 * element, creating it if needed.
 */
export function withValue(base: JsonValue, path: readonly string[], value: JsonValue): JsonValue {
  const [step, ...rest] = path;
  if (step === undefined) return value;
  if (step === '*') {
    const [first = {}, ...others] = Array.isArray(base) ? (base as readonly JsonValue[]) : [];
    return [withValue(first, rest, value), ...others];
  }
  const fields: JsonObject = isJsonObject(base) ? base : {};
  return { ...fields, [step]: withValue(fields[step] ?? (rest[0] === '*' ? [] : {}), rest, value) };
}

/**
 * The JSON value at `path`, or undefined if there is none. A `*` step selects a list's first
 * element.
 */
export function valueAt(
  root: JsonValue | undefined,
  path: readonly string[],
): JsonValue | undefined {
  let value = root;
  for (const step of path) {
    if (step === '*') value = Array.isArray(value) ? (value as readonly JsonValue[])[0] : undefined;
    else value = isJsonObject(value) ? value[step] : undefined;
  }
  return value;
}
