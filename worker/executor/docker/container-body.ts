import type {
  ContainerCreateBody,
  EndpointSettings,
  ExecBody,
  HealthConfigBody,
  HostConfigBody,
  PortBinding,
  StringMap,
} from '../../../common/ports/engine-api.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { hookEnvPrefix, isHookVariable } from '../../../common/pure/docker/hook-env.ts';
import { isNameServer } from '../../../common/pure/net/name-server.ts';
import { SpecTemplates } from '../../../common/pure/template/spec-templates.ts';
import type { TemplateNode } from '../../../common/pure/template/task-context.ts';
import type { Assignment } from '../../../proto/gen/dispatcher.ts';
import {
  portProtocolName,
  type ContainerSpec,
  type HealthConfig,
  type PortConfig,
  type TaskSpec,
} from '../../../proto/gen/specs.ts';
import { containerOptions, resourceEnv } from './container-options.ts';
import { mountBody } from './mount-body.ts';
import { taskLabels } from '../../../common/pure/docker/task-labels.ts';
import { taskName } from './names.ts';
import type { Attachment } from './task-attachments.ts';
import { jsonInteger } from '../../../common/pure/text/wide-integer.ts';
import { digestOf } from '../../../common/pure/images/image-reference.ts';

/**
 * Builds the container create request for `assignment`, as swarm mode would. It includes only the
 * first network, because engines before 25 accept only one at creation.
 *
 * @throws ShoalError `invalidArgument` for an assignment without a container, or a template that
 *   does not expand.
 */
export function containerBody(
  assignment: Assignment,
  node: TemplateNode,
  attachments: readonly Attachment[],
): ContainerCreateBody {
  const task = assignment.spec;
  const container = task?.container;
  if (task === undefined || container === undefined) {
    throw new ShoalError('invalidArgument', 'the task has no container');
  }
  const templates = new SpecTemplates(assignment, node);
  const command = processOf(container, templates);
  const first = attachments[0];
  const ports = [...assignment.hostPorts, ...assignment.addressedHostPorts];
  return {
    Image: container.pushedImage ? digestOf(container.image) : container.image,
    ...command,
    ...(assignment.closesStdin ? { StdinOnce: true } : {}),
    Env: [...(command.Env ?? []), ...resourceEnv(assignment.genericResources)],
    Labels: labelsOf(assignment, container, node.nodeId),
    ...(container.stopSignal === '' ? {} : { StopSignal: container.stopSignal }),
    ...(container.stopGracePeriodNs === undefined
      ? {}
      : { StopTimeout: Math.ceil(container.stopGracePeriodNs / 1e9) }),
    ...(container.healthcheck === undefined
      ? {}
      : { Healthcheck: healthBody(container.healthcheck) }),
    ExposedPorts: Object.fromEntries(ports.map((port) => [portKey(port), {}])),
    HostConfig: hostConfig(task, container, {
      templates,
      ports,
      networkName: first?.networkName,
      nameserver: attachments.find(({ nameserver }) => nameserver !== undefined)?.nameserver,
    }),
    ...(first === undefined
      ? {}
      : {
          NetworkingConfig: { EndpointsConfig: { [first.networkName]: endpointSettings(first) } },
        }),
  };
}

/** Builds the exec request for one of an event's hooks. */
export function hookBody(
  assignment: Assignment,
  node: TemplateNode,
  event: string,
  index: number,
): ExecBody {
  const { hooks = [], env = [] } = assignment.spec?.container ?? {};
  const hook = hooks.filter((one) => one.event === event)[index];
  if (hook === undefined) throw new ShoalError('invalidArgument', 'the task has no such hook');
  const templates = new SpecTemplates(assignment, node);
  const prefix = hookEnvPrefix(event, index);
  const Env = env
    .filter((line) => line.startsWith(prefix))
    .map((line) => templates.expand(line.slice(prefix.length), 'env'));
  return {
    Cmd: hook.command,
    Env,
    User: hook.user,
    WorkingDir: hook.dir,
    Privileged: hook.privileged,
  };
}

/** Builds the engine's endpoint settings (address and aliases) for one network. */
export function endpointSettings(attachment: Attachment): EndpointSettings {
  return {
    ...(attachment.address === '' ? {} : { IPAMConfig: { IPv4Address: attachment.address } }),
    ...(attachment.aliases.length === 0 ? {} : { Aliases: attachment.aliases }),
  };
}

type ProcessBody = Pick<
  ContainerCreateBody,
  'Hostname' | 'User' | 'Env' | 'Entrypoint' | 'Cmd' | 'WorkingDir' | 'Tty' | 'OpenStdin'
>;

/**
 * Builds the process settings. The spec's `command` replaces the image's entrypoint, and `args`
 * replaces its CMD.
 */
function processOf(container: ContainerSpec, templates: SpecTemplates): ProcessBody {
  return {
    Hostname: templates.expand(container.hostname, 'hostname'),
    User: container.user,
    Env: container.env
      .filter((line) => !isHookVariable(line))
      .map((line) => templates.expand(line, 'env')),
    WorkingDir: container.dir,
    Tty: container.tty,
    OpenStdin: container.openStdin,
    ...(container.command.length === 0 ? {} : { Entrypoint: container.command }),
    ...(container.args.length === 0 ? {} : { Cmd: container.args }),
  };
}

/** Returns the container's labels: those of the spec, overridden by swarm mode's task labels. */
function labelsOf(assignment: Assignment, container: ContainerSpec, nodeId: string): StringMap {
  return {
    ...Object.fromEntries(container.labels),
    [taskLabels.nodeId]: nodeId,
    [taskLabels.serviceId]: assignment.serviceId,
    [taskLabels.serviceName]: assignment.serviceName,
    [taskLabels.task]: '',
    [taskLabels.taskId]: assignment.taskId,
    [taskLabels.taskName]: taskName(assignment, nodeId),
  };
}

function healthBody(health: HealthConfig): HealthConfigBody {
  return {
    ...(health.test.length === 0 ? {} : { Test: health.test }),
    Interval: health.intervalNs,
    Timeout: health.timeoutNs,
    StartPeriod: health.startPeriodNs,
    StartInterval: health.startIntervalNs,
    Retries: health.retries,
  };
}

interface HostParts {
  readonly templates: SpecTemplates;
  readonly ports: readonly PortConfig[];
  readonly networkName: string | undefined;
  /** The node's DNS server, which forwards to the spec's servers. */
  readonly nameserver: string | undefined;
}

/**
 * Builds the container's HostConfig. Its restart policy is always `no`, because the orchestrator
 * decides on restarts.
 */
function hostConfig(task: TaskSpec, container: ContainerSpec, parts: HostParts): HostConfigBody {
  return {
    ...(parts.networkName === undefined ? {} : { NetworkMode: parts.networkName }),
    RestartPolicy: { Name: 'no' },
    Mounts: container.mounts.map((mount) => mountBody(mount, parts.templates)),
    PortBindings: portBindings(parts.ports),
    ...resourcesOf(task),
    ...containerOptions(task, container),
    Ulimits: container.ulimits.map(({ name, soft, softDigits, hard, hardDigits }) => ({
      Name: name,
      Soft: jsonInteger(soft, softDigits),
      Hard: jsonInteger(hard, hardDigits),
    })),
    Sysctls: Object.fromEntries(container.sysctls),
    CapAdd: container.capabilityAdd,
    CapDrop: container.capabilityDrop,
    GroupAdd: container.groups,
    OomScoreAdj: container.oomScoreAdj,
    ReadonlyRootfs: container.readOnly,
    ...(container.init === undefined ? {} : { Init: container.init }),
    Isolation: container.isolation === '' ? 'default' : container.isolation,
    Dns:
      parts.nameserver === undefined
        ? (container.dns?.nameservers.filter(isNameServer) ?? [])
        : [parts.nameserver],
    DnsSearch: container.dns?.search ?? [],
    DnsOptions: container.dns?.options ?? [],
    ExtraHosts: container.hosts.flatMap(extraHosts),
    ...logConfig(task),
  };
}

/**
 * Converts resource limits to HostConfig fields. Reservations only affect scheduling and are not
 * passed to the engine.
 */
function resourcesOf({ limits }: TaskSpec): HostConfigBody {
  return {
    NanoCpus: limits?.nanoCpus ?? 0,
    Memory: limits?.memoryBytes ?? 0,
    ...(limits === undefined || limits.pids === 0 ? {} : { PidsLimit: limits.pids }),
  };
}

/**
 * Builds the log configuration. Without a driver name, the options apply to the engine's default
 * driver.
 */
function logConfig(task: TaskSpec): HostConfigBody {
  const driver = task.logDriver;
  if (driver === undefined) return {};
  return { LogConfig: { Type: driver.name, Config: Object.fromEntries(driver.options) } };
}

/** Converts a hosts(5) line ("address name [name ...]") to the engine's "name:address" entries. */
function extraHosts(line: string): readonly string[] {
  const [address, ...names] = line.split(/\s+/).filter((part) => part !== '');
  return names.map((name) => `${name}:${address}`);
}

function portKey(port: PortConfig): string {
  return `${port.targetPort}/${portProtocolName(port.protocol)}`;
}

function portBindings(ports: readonly PortConfig[]): Record<string, PortBinding[]> {
  const bindings: Record<string, PortBinding[]> = {};
  for (const port of ports) {
    const hostPort = port.publishedPort === 0 ? '' : String(port.publishedPort);
    const addressed = port.addresses.map((HostIp) => ({ HostIp, HostPort: hostPort }));
    const own = addressed.length > 0 ? addressed : [{ HostPort: hostPort }];
    (bindings[portKey(port)] ??= []).push(...own);
  }
  return bindings;
}
