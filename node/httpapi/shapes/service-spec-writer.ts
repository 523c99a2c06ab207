import type {
  EndpointSpec,
  Placement,
  PortConfig,
  RestartPolicy,
  ServiceMode,
  ServiceSpec,
  TaskSpec,
  UpdateConfig,
} from '../../../proto/gen/specs.ts';
import type { SparseFields } from '../../../proto/http/sparse.ts';
import { writeContainerSpec } from './container-spec-writer.ts';
import type * as Docker from '../../../proto/http/docker-specs.ts';
import type { JsonRecord } from '../../../common/pure/text/json.ts';
import { writeLogDriver } from './log-driver.ts';
import { omit, textRecord } from '../../../proto/http/omit.ts';
import { containerRuntime } from './service-spec-reader.ts';
import {
  endpointModeNames,
  failureActionNames,
  protocolNames,
  publishModeNames,
  restartConditionNames,
  updateOrderNames,
  enumName,
} from './enum-names.ts';
import { jsonInteger } from '../../../common/pure/text/wide-integer.ts';
import { writeGenericResources } from './generic-resources.ts';

/** A ServiceSpec as the Docker API shows it. */
export function writeServiceSpec(spec: ServiceSpec): SparseFields<Docker.ServiceSpec> {
  return {
    Name: omit.text(spec.name),
    Labels: textRecord(spec.labels),
    TaskTemplate: spec.task === undefined ? {} : writeTaskTemplate(spec.task),
    Mode: writeMode(spec.mode),
    UpdateConfig: writeUpdateConfig(spec.update),
    RollbackConfig: writeUpdateConfig(spec.rollback),
    EndpointSpec: spec.endpoint === undefined ? undefined : writeEndpointSpec(spec.endpoint),
  };
}

/** A task's spec as the Docker API shows it in services. */
export function writeTaskTemplate(task: TaskSpec): SparseFields<Docker.TaskSpec> {
  return { ...writeTaskSpec(task), Runtime: task.runtime || containerRuntime };
}

/** A task's spec as the Docker API shows it in tasks. */
export function writeTaskSpec(task: TaskSpec): SparseFields<Docker.TaskSpec> {
  return {
    ContainerSpec: task.container === undefined ? undefined : writeContainerSpec(task.container),
    Resources: writeResources(task),
    RestartPolicy: writeRestartPolicy(task.restart),
    Placement: writePlacement(task.placement),
    Networks: omit.empty(
      task.networks.map((network) => ({
        Target: omit.text(network.target),
        Aliases: omit.empty(network.aliases),
        DriverOpts: omit.emptyMap(network.driverOptions),
      })),
    ),
    LogDriver: writeLogDriver(task.logDriver),
    ForceUpdate: jsonInteger(task.forceUpdate, task.forceUpdateDigits),
  };
}

export function writeEndpointSpec(endpoint: EndpointSpec): SparseFields<Docker.EndpointSpec> {
  return {
    Mode: enumName(endpointModeNames, endpoint.mode),
    Ports: omit.empty(endpoint.ports.map(writePort)),
  };
}

export function writePort(port: PortConfig): SparseFields<Docker.Port> {
  return {
    Name: omit.text(port.name),
    Protocol: enumName(protocolNames, port.protocol),
    TargetPort: omit.zero(port.targetPort),
    PublishedPort: omit.zero(port.publishedPort),
    PublishMode: enumName(publishModeNames, port.publishMode),
  };
}

function writeMode(mode: ServiceMode | undefined): SparseFields<Docker.Mode> {
  switch (mode?.mode?.kind) {
    case 'replicated':
      return { Replicated: { Replicas: mode.mode.value.replicas } };
    case 'global':
      return { Global: {} };
    case 'replicatedJob': {
      const { maxConcurrent, totalCompletions } = mode.mode.value;
      return {
        ReplicatedJob: { MaxConcurrent: maxConcurrent, TotalCompletions: totalCompletions },
      };
    }
    case 'globalJob':
      return { GlobalJob: {} };
    case undefined:
      return {};
  }
}

function writeResources(task: TaskSpec): SparseFields<Docker.Resources> | undefined {
  const { limits, reservations, swapBytes, memorySwappiness } = task;
  if ([limits, reservations, memorySwappiness].every((part) => part === undefined))
    return undefined;
  return {
    Limits:
      limits === undefined
        ? undefined
        : {
            NanoCPUs: omit.zero(limits.nanoCpus),
            MemoryBytes: omit.zero(limits.memoryBytes),
            Pids: omit.zero(limits.pids),
          },
    Reservations:
      reservations === undefined
        ? undefined
        : {
            NanoCPUs: omit.zero(reservations.nanoCpus),
            MemoryBytes: omit.zero(reservations.memoryBytes),
            GenericResources: writeGenericResources(reservations.genericResources),
          },
    SwapBytes: swapBytes,
    MemorySwappiness: memorySwappiness,
  };
}

function writeRestartPolicy(policy: RestartPolicy | undefined): JsonRecord | undefined {
  if (policy === undefined) return undefined;
  return {
    Condition: enumName(restartConditionNames, policy.condition),
    Delay: policy.delayNs,
    MaxAttempts: jsonInteger(policy.maxAttempts ?? 0, policy.maxAttemptsDigits),
    Window: policy.windowNs,
  };
}

function writePlacement(
  placement: Placement | undefined,
): SparseFields<Docker.Placement> | undefined {
  if (placement === undefined) return undefined;
  return {
    Constraints: omit.empty(placement.constraints),
    Preferences: omit.empty(
      placement.spreadPreferences.map((label) => ({ Spread: { SpreadDescriptor: label } })),
    ),
    MaxReplicas: omit.zero(placement.maxReplicas),
    Platforms: omit.empty(
      placement.platforms.map(({ architecture, os }) => ({
        Architecture: omit.text(architecture),
        OS: omit.text(os),
      })),
    ),
  };
}

function writeUpdateConfig(
  config: UpdateConfig | undefined,
): SparseFields<Docker.UpdateConfig> | undefined {
  if (config === undefined) return undefined;
  return {
    Parallelism: config.parallelism,
    Delay: omit.zero(config.delayNs),
    FailureAction: enumName(failureActionNames, config.failureAction),
    Monitor: omit.zero(config.monitorNs),
    MaxFailureRatio: config.maxFailureRatio,
    Order: enumName(updateOrderNames, config.order),
  };
}
