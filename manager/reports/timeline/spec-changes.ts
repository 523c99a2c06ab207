import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { CronLabel, filesLabel, VolumeLabel } from '../../../common/pure/labels/labels.ts';
import { withShortDigest } from '../../../common/pure/images/image-reference.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import {
  nodeAvailabilityName,
  nodeRoleName,
  portProtocolName,
  UpdateOrder,
  type NodeSpec,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { imageOf } from '../../images/rules/image-fetch.ts';
import { compareText } from '../../store/order.ts';
import { replicasUnder } from '../../store/replicas.ts';
import { keyChanges, type Pairs } from './key-changes.ts';
import { isPlainLabel, labelChanges, routeText } from './label-changes.ts';

/** The keys of a Compose file for the fields that have another name there. Labels stand for the empty ones. */
const composeKeys: Readonly<Record<string, string>> = {
  env: 'environment',
  labels: 'deploy.labels',
  'container labels': 'labels',
  mounts: 'volumes',
  command: 'entrypoint',
  args: 'command',
  dir: 'working_dir',
  groups: 'group_add',
  openStdin: 'stdin_open',
  hosts: 'extra_hosts',
  capabilityAdd: 'cap_add',
  capabilityDrop: 'cap_drop',
  privileges: 'security_opt',
  restartPolicy: 'restart',
  logDriver: 'logging',
  updateSettings: 'deploy.update_config',
  rollbackSettings: 'deploy.rollback_config',
  placementGroup: 'the services on its node',
  hostOptions: '',
  shares: '',
  hooks: '',
};

/**
 * Summarises the difference between two service specs. Environment variables, labels, commands and
 * options may hold passwords, so their values never appear. Registry logins are ignored.
 */
export function serviceChanges(before: ServiceSpec, after: ServiceSpec): readonly string[] {
  const old = shownOf(before);
  const now = shownOf(after);
  const isInStack = after.labels.has(stackNamespaceLabel);
  const oldNames = namedOf(before, isInStack);
  const names = namedOf(after, isInStack);
  // An order that follows from a new volume policy is no change of its own.
  const hasNewPolicy = policyOf(before) !== policyOf(after);
  const oldRest = restOf(hasNewPolicy ? withoutDerivedOrder(before) : before);
  const rest = restOf(hasNewPolicy ? withoutDerivedOrder(after) : after);
  const wordOf = (field: string): string =>
    (isInStack ? composeKeys[field] : undefined) ??
    field.replaceAll(/[A-Z]/g, isInStack ? '_$&' : ' $&').toLowerCase();
  const changes = [
    ...imageChange(before, after),
    ...Object.keys(now).flatMap((field) => valueChange(field, old[field], now[field])),
    ...Object.keys(names).flatMap((field) =>
      keyChanges(wordOf(field), oldNames[field], names[field]),
    ),
    ...labelChanges(before, after, isInStack),
    ...Object.keys(rest)
      .filter(
        (field) => canonical(oldRest[field]) !== canonical(rest[field]) && wordOf(field) !== '',
      )
      .map((field) => `${wordOf(field)} changed`),
    ...(canonical(forceOf(before)) === canonical(forceOf(after)) ? [] : ['forced']),
  ];
  return [...new Set(changes)];
}

/** Names what differs between two specs for which `serviceChanges` has no words. */
export function derivedChange(before: ServiceSpec, after: ServiceSpec): string {
  const partsOf = (spec: ServiceSpec): Readonly<Record<string, unknown>> => ({
    'its registry login changes': spec.task?.container?.registryAuth,
    "its image's platforms change": spec.task?.placement?.platforms,
    'its route gets the current secrets and defaults': routesOf(spec),
    'the rules for its volumes change': spec.volumes,
  });
  const old = partsOf(before);
  const [text = 'Shoal updates its own record of the service'] =
    Object.entries(partsOf(after)).find(([key, part]) => canonical(old[key]) !== canonical(part)) ??
    [];
  return text;
}

/** Summarises the difference between two node specs. */
export function nodeChanges(before: NodeSpec, after: NodeSpec): readonly string[] {
  const [was, is] = [before, after].map(({ availability }) => nodeAvailabilityName(availability));
  return [
    ...valueChange('availability', was, is),
    ...valueChange('role', nodeRoleName(before.role), nodeRoleName(after.role)),
    ...keyChanges('labels', before.labels, after.labels),
  ];
}

/** The image, the size or schedule, and the routes of a new service. */
export function serviceOutline(spec: ServiceSpec): readonly string[] {
  const mode = spec.mode?.mode;
  const schedule = spec.labels.get(CronLabel.schedule);
  return [
    `image ${imageOf(spec).replace(/@.*/, '')}`,
    mode?.kind === 'replicated' ? `replicas ${replicasUnder(spec, undefined)}` : [],
    mode?.kind === 'global' || mode?.kind === 'globalJob' ? 'mode global' : [],
    schedule === undefined ? [] : `schedule "${schedule}"`,
    routesOf(spec).map(routeText),
  ].flat();
}

/** Shows digests only if the names are the same. */
function imageChange(before: ServiceSpec, after: ServiceSpec): readonly string[] {
  const images = [before, after].map(imageOf);
  const [old, now] = images.map((image) => image.replace(/@.*/, ''));
  if (old !== now) return valueChange('image', old, now);
  const [was, is] = images.map(withShortDigest);
  return valueChange('image', was, is);
}

function valueChange(field: string, old = '', now = ''): readonly string[] {
  return old === now ? [] : [`${field} ${old} → ${now}`];
}

/** The fields whose values are shown. */
function shownOf({ mode, task }: ServiceSpec): Readonly<Record<string, string>> {
  const bytes = (amount = 0): string => (amount === 0 ? 'none' : humanBytes(amount));
  const number = (amount = 0, unit = 1): string => (amount === 0 ? 'none' : String(amount / unit));
  return {
    replicas: mode?.mode?.kind === 'replicated' ? String(mode.mode.value.replicas) : '',
    'replicas per node': number(task?.placement?.maxReplicas),
    'CPU reservation': number(task?.reservations?.nanoCpus, 1e9),
    'memory reservation': bytes(task?.reservations?.memoryBytes),
    'CPU limit': number(task?.limits?.nanoCpus, 1e9),
    'memory limit': bytes(task?.limits?.memoryBytes),
    'process limit': number(task?.limits?.pids),
  };
}

/** The collections whose keys are shown. */
function namedOf(spec: ServiceSpec, isInStack: boolean): Readonly<Record<string, Pairs>> {
  const { labels, task, endpoint } = spec;
  const plain = (all: Pairs = []): Pairs =>
    [...all].filter(([key]) => key !== filesLabel && isPlainLabel(key, spec, isInStack));
  const { env = [], secrets = [], configs = [], mounts = [], trees = [] } = task?.container ?? {};
  const by = <Item>(items: readonly Item[], keyOf: (item: Item) => string): Pairs =>
    items.map((item) => [keyOf(item), canonical(item)]);
  return {
    env: by(env, (entry) => entry.replace(/=.*/s, '')),
    labels: plain(labels),
    'container labels': plain(task?.container?.labels),
    files: by(trees, ({ target }) => target),
    constraints: by(task?.placement?.constraints ?? [], String),
    secrets: by(secrets, ({ name }) => name),
    configs: by(configs, ({ name }) => name),
    mounts: by(mounts, ({ target }) => target),
    ports: by(
      endpoint?.ports ?? [],
      (port) => `${port.publishedPort}:${port.targetPort}/${portProtocolName(port.protocol)}`,
    ),
  };
}

/** The fields of which only the name is shown. New container fields land here by default. */
function restOf(spec: ServiceSpec): Readonly<Record<string, unknown>> {
  const { task, mode, update, rollback, endpoint } = spec;
  const covered = [
    'image',
    'env',
    'labels',
    'secrets',
    'configs',
    'mounts',
    'trees',
    'registryAuth',
  ];
  const container = Object.entries(task?.container ?? {})
    .filter(([field]) => !covered.includes(field) && field !== 'pushedImage')
    .map(([field, value]): [string, unknown] => [field.replace(/Ns$/, ''), value]);
  return {
    ...Object.fromEntries(container),
    networks: task?.networks,
    restartPolicy: task?.restart,
    logDriver: task?.logDriver,
    swap: [task?.swapBytes, task?.memorySwappiness],
    genericResources: task?.reservations?.genericResources ?? [],
    placementPreferences: task?.placement?.spreadPreferences ?? [],
    placementGroup: spec.group?.links ?? [],
    jobSize: mode?.mode?.kind === 'replicatedJob' ? mode.mode.value : undefined,
    updateSettings: update,
    rollbackSettings: rollback,
    endpointMode: endpoint?.mode ?? 0,
  };
}

function policyOf({ labels, volumes }: ServiceSpec): string {
  return canonical([labels.get(VolumeLabel.policy), volumes?.isDeclared]);
}

/** A release derives `start-first` only for a service that would otherwise stop first. */
function withoutDerivedOrder(spec: ServiceSpec): ServiceSpec {
  if (spec.volumes?.isOrderDerived !== true) return spec;
  const [update, rollback] = [spec.update, spec.rollback].map(
    (config) => config && { ...config, order: UpdateOrder.stopFirst },
  );
  return { ...spec, update, rollback };
}

function forceOf({ task }: ServiceSpec): unknown {
  return [task?.forceUpdate, task?.forceUpdateDigits];
}

/** Text that is equal for equal values, whatever the order of their maps. */
function canonical(value: unknown): string {
  return JSON.stringify([value], (_, part: unknown) =>
    part instanceof Map
      ? [...(part as Map<string, string>)].toSorted(([left], [right]) => compareText(left, right))
      : part,
  );
}
