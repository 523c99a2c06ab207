import {
  type EndpointSpec,
  EndpointMode,
  newEndpointSpec,
  newGlobalJobMode,
  newGlobalMode,
  newPlacement,
  newPlatform,
  newPortConfig,
  newReplicatedJobMode,
  newReplicatedMode,
  newResourceLimits,
  newResourceReservations,
  newRestartPolicy,
  newServiceMode,
  newServiceSpec,
  newTaskSpec,
  newUpdateConfig,
  type Placement,
  type PortConfig,
  PortProtocol,
  PublishMode,
  RestartCondition,
  type RestartPolicy,
  type ServiceMode,
  type ServiceSpec,
  type TaskSpec,
  type UpdateConfig,
  UpdateFailureAction,
  UpdateOrder,
} from '../../../proto/gen/specs.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { readContainerSpec } from './container-spec-reader.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { readLogDriver } from './log-driver.ts';
import { hasLegacyNetworks, readServiceNetworks } from './network-reader.ts';
import {
  endpointModeNames,
  failureActionNames,
  protocolNames,
  publishModeNames,
  restartConditionNames,
  updateOrderNames,
} from './enum-names.ts';
import { readGenericResources } from './generic-resources.ts';
import { everyAddress } from '../../../common/pure/net/port-addresses.ts';

/** The `Runtime` value of a container task. */
export const containerRuntime = 'container';

/**
 * Reads a ServiceSpec of the Docker API. The caller must first reject fields that Shoal cannot
 * store (`refuseUnsupportedService`).
 *
 * It fills in the same defaults as Docker, so that a spec that is inspected and sent back is
 * unchanged.
 * @throws ShoalError `invalidArgument {field}`
 */
export function readServiceSpec(spec: JsonFields): ServiceSpec {
  const task = spec.child('TaskTemplate');
  const endpoint = spec.child('EndpointSpec');
  return newServiceSpec({
    name: spec.text('Name'),
    labels: spec.textMap('Labels'),
    task:
      task === undefined
        ? newTaskSpec()
        : { ...readTaskSpec(task), networks: readServiceNetworks(spec) },
    hasLegacyNetworks: hasLegacyNetworks(spec),
    mode: readMode(spec.child('Mode')),
    update: readUpdateConfig(spec.child('UpdateConfig')),
    rollback: readUpdateConfig(spec.child('RollbackConfig')),
    endpoint: endpoint === undefined ? undefined : readEndpointSpec(endpoint),
  });
}

const modes = ['Replicated', 'Global', 'ReplicatedJob', 'GlobalJob'] as const;

/** Reads the service mode. The default is one replica, as in Docker. */
function readMode(mode: JsonFields | undefined): ServiceMode {
  if (modes.filter((name) => mode?.has(name)).length > 1)
    throw new ShoalError('invalidArgument', 'must specify only one service mode');
  const job = mode?.child('ReplicatedJob');
  if (mode?.has('Global'))
    return newServiceMode({ mode: { kind: 'global', value: newGlobalMode() } });
  if (mode?.has('GlobalJob')) {
    return newServiceMode({ mode: { kind: 'globalJob', value: newGlobalJobMode() } });
  }
  if (job !== undefined) {
    const maxConcurrent = job.optionalCount('MaxConcurrent') ?? 1;
    const totalCompletions = job.optionalCount('TotalCompletions') ?? maxConcurrent;
    const value = newReplicatedJobMode({ maxConcurrent, totalCompletions });
    return newServiceMode({ mode: { kind: 'replicatedJob', value } });
  }
  const replicas = mode?.child('Replicated')?.optionalCount('Replicas') ?? 1;
  return newServiceMode({ mode: { kind: 'replicated', value: newReplicatedMode({ replicas }) } });
}

function readTaskSpec(task: JsonFields): TaskSpec {
  const container = task.child('ContainerSpec');
  const runtime = task.text('Runtime') || containerRuntime;
  if (runtime !== containerRuntime) throw new ShoalError('invalidArgument', 'unsupported runtime');
  const resources = task.child('Resources');
  const reservations = resources?.child('Reservations');
  const resourceLimits = resources?.child('Limits');
  const forceUpdate = task.count64('ForceUpdate');
  return newTaskSpec({
    container: container === undefined ? undefined : readContainerSpec(container),
    limits:
      resourceLimits === undefined
        ? undefined
        : newResourceLimits({
            nanoCpus: resourceLimits.integer('NanoCPUs'),
            memoryBytes: resourceLimits.integer('MemoryBytes'),
            pids: resourceLimits.integer('Pids'),
          }),
    reservations:
      reservations === undefined
        ? undefined
        : newResourceReservations({
            nanoCpus: reservations.integer('NanoCPUs'),
            memoryBytes: reservations.integer('MemoryBytes'),
            genericResources: readGenericResources(reservations),
          }),
    ...readSwap(resources),
    restart: readRestartPolicy(task.child('RestartPolicy')),
    placement: readPlacement(task.child('Placement')),
    logDriver: readLogDriver(task.child('LogDriver')),
    forceUpdate: forceUpdate.value,
    forceUpdateDigits: forceUpdate.digits,
    runtime,
  });
}

/** A swappiness of -1 unsets it. */
function readSwap(resources: JsonFields | undefined): Partial<TaskSpec> {
  const swappiness = resources?.optionalInteger('MemorySwappiness');
  return {
    swapBytes: resources?.optionalInteger('SwapBytes'),
    memorySwappiness: swappiness === -1 ? undefined : swappiness,
  };
}

function readRestartPolicy(policy: JsonFields | undefined): RestartPolicy | undefined {
  if (policy === undefined) return undefined;
  const maxAttempts = policy.count64('MaxAttempts');
  return newRestartPolicy({
    condition: policy.choice(
      'Condition',
      'RestartCondition',
      restartConditionNames,
      RestartCondition.restartAny,
    ),
    delayNs: policy.optionalInteger('Delay'),
    maxAttempts: maxAttempts.value,
    maxAttemptsDigits: maxAttempts.digits,
    windowNs: policy.optionalInteger('Window'),
  });
}

function readPlacement(placement: JsonFields | undefined): Placement | undefined {
  if (placement === undefined) return undefined;
  return newPlacement({
    constraints: placement.texts('Constraints'),
    spreadPreferences: placement
      .children('Preferences')
      .map((preference) => preference.child('Spread')?.text('SpreadDescriptor') ?? ''),
    maxReplicas: placement.count('MaxReplicas'),
    platforms: placement
      .children('Platforms')
      .map((platform) =>
        newPlatform({ architecture: platform.text('Architecture'), os: platform.text('OS') }),
      ),
  });
}

function readUpdateConfig(config: JsonFields | undefined): UpdateConfig | undefined {
  if (config === undefined) return undefined;
  return newUpdateConfig({
    parallelism: config.count('Parallelism'),
    delayNs: config.integer('Delay'),
    failureAction: config.choice(
      'FailureAction',
      'update failure action',
      failureActionNames,
      UpdateFailureAction.updatePause,
    ),
    monitorNs: config.integer('Monitor'),
    maxFailureRatio: config.number('MaxFailureRatio'),
    order: config.choice('Order', 'update order', updateOrderNames, UpdateOrder.stopFirst),
  });
}

function readEndpointSpec(endpoint: JsonFields): EndpointSpec {
  return newEndpointSpec({
    mode: endpoint.choice('Mode', 'resolution mode', endpointModeNames, EndpointMode.vip),
    ports: endpoint.children('Ports').map(readPort),
  });
}

function readPort(port: JsonFields): PortConfig {
  return newPortConfig({
    name: port.text('Name'),
    protocol: port.choiceInAnyCase(
      'Protocol',
      'PortConfigProtocol',
      protocolNames,
      PortProtocol.tcp,
    ),
    addresses: port.texts('Addresses').filter((one) => one === everyAddress),
    targetPort: port.count32('TargetPort'),
    publishedPort: port.count32('PublishedPort'),
    publishMode: port.choiceInAnyCase(
      'PublishMode',
      'PortConfigPublishMode',
      publishModeNames,
      PublishMode.ingress,
    ),
  });
}
