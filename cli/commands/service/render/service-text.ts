import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import { formatDuration } from '../../../../common/pure/time/duration.ts';
import { parseRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import type { Service, UpdateStatus } from '../../../../proto/http/docker-objects.ts';
import type {
  Amounts,
  ContainerSpec,
  DataReference,
  Healthcheck,
  Labels,
  Mount,
  NetworkAttachment,
  Placement,
  Port,
  Resources,
  UpdateConfig,
} from '../../../../proto/http/docker-specs.ts';
import type { Sparse } from '../../../../proto/http/sparse.ts';
import { humanDuration } from '../../../render/age.ts';
import { printable, sortedPairs } from '../../../render/text.ts';
import { readService } from '../../../render/views.ts';

/**
 * Renders one service for `service inspect --pretty`, with the wording and order of the Docker CLI.
 */
export function renderService(
  service: Sparse<Service>,
  nowMs: number,
  networkNames: ReadonlyMap<string, string> = new Map(),
): string {
  const spec = service?.Spec;
  const template = spec?.TaskTemplate;
  const container = template?.ContainerSpec;
  return [
    `ID:\t\t${service?.ID ?? ''}`,
    `Name:\t\t${spec?.Name ?? ''}`,
    ...labelLines(spec?.Labels),
    ...modeLines(service),
    ...statusLines(service?.UpdateStatus, nowMs),
    ...placementLines(template?.Placement),
    ...policyLines('UpdateConfig', ' Update order:      ', spec?.UpdateConfig),
    ...policyLines('RollbackConfig', ' Rollback order:    ', spec?.RollbackConfig),
    ...containerLines(container),
    ...mountLines(container?.Mounts ?? []),
    ...fileLines('Configs', container?.Configs ?? []),
    ...fileLines('Secrets', container?.Secrets ?? []),
    ...resourceLines(template?.Resources),
    ...networkLines(template?.Networks ?? [], networkNames),
    `Endpoint Mode:\t${service?.Endpoint?.Spec?.Mode || 'vip'}`,
    ...portLines(service?.Endpoint?.Ports ?? []),
    ...healthLines(container?.Healthcheck),
  ]
    .map((line) => `${printableLine(line)}\n`)
    .join('');
}

/** Escapes control characters in a line, but keeps the tabs between names and values. */
function printableLine(line: string): string {
  return line.split('\t').map(printable).join('\t');
}

function labelLines(labels: Sparse<Labels>): readonly string[] {
  const lines = sortedPairs(labels).map(
    ([key, value]) => ` ${key}${value === '' ? '' : `=${value}`}`,
  );
  return lines.length === 0 ? [] : ['Labels:', ...lines];
}

function modeLines(service: Sparse<Service>): readonly string[] {
  const { mode, replicas } = readService(service);
  const name = mode.replaceAll(/\b[a-z]/g, (letter) => letter.toUpperCase());
  const count = replicas === undefined ? [] : [` Replicas:\t${String(replicas)}`];
  return [`Service Mode:\t${name}`, ...count];
}

function statusLines(status: Sparse<UpdateStatus>, nowMs: number): readonly string[] {
  if ((status?.State ?? '') === '') return [];
  return [
    'UpdateStatus:',
    ` State:\t\t${status?.State ?? ''}`,
    ...timeLine(' Started:\t', status?.StartedAt ?? '', nowMs),
    ...timeLine(' Completed:\t', status?.CompletedAt ?? '', nowMs),
    ` Message:\t${status?.Message ?? ''}`,
  ];
}

/** Go's zero time lies in the year 1 and means "unknown". */
function timeLine(name: string, time: string, nowMs: number): readonly string[] {
  const atMs = parseRfc3339(time) ?? 0;
  return atMs <= 0 ? [] : [`${name}${humanDuration(nowMs - atMs)} ago`];
}

function placementLines(placement: Sparse<Placement>): readonly string[] {
  const constraints = placement?.Constraints ?? [];
  const maxReplicas = placement?.MaxReplicas ?? 0;
  return [
    'Placement:',
    ...(constraints.length === 0 ? [] : [` Constraints:\t[${constraints.join(' ')}]`]),
    ...(maxReplicas === 0 ? [] : [` Max Replicas Per Node:   ${String(maxReplicas)}`]),
  ];
}

function policyLines(
  title: string,
  orderName: string,
  policy: Sparse<UpdateConfig>,
): readonly string[] {
  if (!policy) return [];
  const delay = policy.Delay ?? 0;
  const monitor = policy.Monitor ?? 0;
  return [
    `${title}:`,
    ` Parallelism:\t${String(policy.Parallelism ?? 0)}`,
    ...(delay === 0 ? [] : [` Delay:\t\t${formatDuration(delay)}`]),
    ` On failure:\t${policy.FailureAction ?? ''}`,
    ...(monitor === 0 ? [] : [` Monitoring Period: ${formatDuration(monitor)}`]),
    ` Max failure ratio: ${String(policy.MaxFailureRatio ?? 0)}`,
    `${orderName}${policy.Order ?? ''}`,
  ];
}

function containerLines(container: Sparse<ContainerSpec>): readonly string[] {
  const words = (list: Sparse<readonly string[]>): string =>
    (list ?? []).map((word) => `${word} `).join('');
  const args = words(container?.Args);
  const env = words(container?.Env);
  const dir = container?.Dir ?? '';
  const user = container?.User ?? '';
  const init = container?.Init;
  return [
    'ContainerSpec:',
    ` Image:\t\t${container?.Image ?? ''}`,
    ...(args === '' ? [] : [` Args:\t\t${args}`]),
    ...(env === '' ? [] : [` Env:\t\t${env}`]),
    ...(dir === '' ? [] : [` Dir:\t\t${dir}`]),
    ...(typeof init === 'boolean' ? [` Init:\t\t${String(init)}`] : []),
    ...(user === '' ? [] : [` User: ${user}`]),
  ];
}

function mountLines(mounts: readonly Sparse<Mount>[]): readonly string[] {
  if (mounts.length === 0) return [];
  const lines = mounts.flatMap((mount) => [
    ` Target:\t${mount?.Target ?? ''}`,
    `  Source:\t${mount?.Source ?? ''}`,
    `  ReadOnly:\t${String(mount?.ReadOnly === true)}`,
    `  Type:\t\t${mount?.Type ?? ''}`,
  ]);
  return ['Mounts:', ...lines];
}

function fileLines(title: string, references: readonly Sparse<DataReference>[]): readonly string[] {
  const lines = references.flatMap((reference) => [
    ` Target:\t${reference?.File?.Name ?? ''}`,
    `  Source:\t${reference?.SecretName ?? reference?.ConfigName ?? ''}`,
  ]);
  return lines.length === 0 ? [] : [`${title}:`, ...lines];
}

function networkLines(
  networks: readonly Sparse<NetworkAttachment>[],
  names: ReadonlyMap<string, string>,
): readonly string[] {
  const shown = networks.map((each) => each?.Target ?? '').map((id) => names.get(id) ?? id);
  return shown.length === 0 ? [] : [`Networks: ${shown.join(' ')}`];
}

function resourceLines(resources: Sparse<Resources>): readonly string[] {
  const lines = [
    ...amountLines('Reservations', resources?.Reservations),
    ...amountLines('Limits', resources?.Limits),
  ];
  return lines.length === 0 ? [] : ['Resources:', ...lines];
}

function amountLines(title: string, amounts: Sparse<Amounts>): readonly string[] {
  const nanoCpus = amounts?.NanoCPUs ?? 0;
  const memoryBytes = amounts?.MemoryBytes ?? 0;
  if (nanoCpus === 0 && memoryBytes === 0) return [];
  return [
    ` ${title}:`,
    ...(nanoCpus === 0 ? [] : [`  CPU:\t\t${String(nanoCpus / 1e9)}`]),
    ...(memoryBytes === 0 ? [] : [`  Memory:\t${humanBytes(memoryBytes)}`]),
  ];
}

function portLines(ports: readonly Sparse<Port>[]): readonly string[] {
  if (ports.length === 0) return [];
  const lines = ports.flatMap((port) => [
    ` PublishedPort = ${String(port?.PublishedPort ?? 0)}`,
    `  Protocol = ${port?.Protocol ?? ''}`,
    `  TargetPort = ${String(port?.TargetPort ?? 0)}`,
    `  PublishMode = ${port?.PublishMode ?? ''}`,
    ...(port?.Addresses ?? []).map((address) => `  Address = ${address}`),
  ]);
  return ['Ports:', ...lines];
}

function healthLines(health: Sparse<Healthcheck>): readonly string[] {
  if (!health) return [];

  const tests = (health.Test ?? []).map((word) => `\t Test = ${word}`);
  return [
    'Healthcheck:',
    `  Interval = ${formatDuration(health.Interval ?? 0)}`,
    `  Retries = ${String(health.Retries ?? 0)}`,
    `  StartPeriod =\t${formatDuration(health.StartPeriod ?? 0)}`,
    `  Timeout =\t${formatDuration(health.Timeout ?? 0)}`,
    ...(tests.length === 0 ? [] : ['  Tests:', ...tests]),
  ];
}
