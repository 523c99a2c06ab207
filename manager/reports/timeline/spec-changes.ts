import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { filesLabel } from '../../../common/pure/labels/labels.ts';
import { shortList } from '../../../common/pure/text/phrases.ts';
import {
  nodeAvailabilityName,
  nodeRoleName,
  portProtocolName,
  type NodeSpec,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import { imageOf } from '../../images/rules/image-fetch.ts';
import { compareText } from '../../store/order.ts';
import { replicasUnder } from '../../store/replicas.ts';

type Pairs = Iterable<readonly [string, string]>;

/**
 * Summarises the difference between two service specs. Environment variables, labels, commands and
 * options may hold passwords, so their values never appear. Registry logins are ignored.
 */
export function serviceChanges(before: ServiceSpec, after: ServiceSpec): readonly string[] {
  const old = shownOf(before);
  const now = shownOf(after);
  const oldNames = namedOf(before);
  const names = namedOf(after);
  const oldRest = restOf(before);
  const rest = restOf(after);
  return [
    ...imageChange(before, after),
    ...Object.keys(now).flatMap((field) => valueChange(field, old[field], now[field])),
    ...Object.keys(names).flatMap((field) => keyChanges(field, oldNames[field], names[field])),
    ...Object.keys(rest)
      .filter((field) => canonical(oldRest[field]) !== canonical(rest[field]))
      .map((field) => `${field.replaceAll(/[A-Z]/g, ' $&').toLowerCase()} changed`),
    ...(canonical(forceOf(before)) === canonical(forceOf(after)) ? [] : ['forced']),
  ];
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

/** The image and the size of a new service. */
export function serviceOutline(spec: ServiceSpec): readonly string[] {
  const mode = spec.mode?.mode;
  const size =
    mode?.kind === 'replicated'
      ? `replicas ${replicasUnder(spec, undefined)}`
      : `mode ${(mode?.kind ?? '').replace('Job', '-job')}`;
  return [`image ${imageOf(spec).replace(/@.*/, '')}`, size];
}

/** Shows digests only if the names are the same. */
function imageChange(before: ServiceSpec, after: ServiceSpec): readonly string[] {
  const images = [before, after].map(imageOf);
  const [old, now] = images.map((image) => image.replace(/@.*/, ''));
  if (old !== now) return valueChange('image', old, now);
  const [was, is] = images.map((image) => image.replace(/(@\w+:\w{12})\w+/, '$1'));
  return valueChange('image', was, is);
}

function valueChange(field: string, old = '', now = ''): readonly string[] {
  return old === now ? [] : [`${field} ${old} → ${now}`];
}

/** Lists keys as `+added`, `-removed` and `~changed`. */
export function keyChanges(
  field: string,
  before: Pairs = [],
  after: Pairs = [],
): readonly string[] {
  const old = new Map(before);
  const now = new Map(after);
  const keys = [
    ...[...old.keys()].filter((key) => !now.has(key)).map((key) => `-${key}`),
    ...[...now]
      .filter(([key, value]) => old.get(key) !== value)
      .map(([key]) => `${old.has(key) ? '~' : '+'}${key}`),
  ];
  return keys.length === 0 ? [] : [`${field} ${shortList(keys)}`];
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
function namedOf({ labels, task, endpoint }: ServiceSpec): Readonly<Record<string, Pairs>> {
  const { env = [], secrets = [], configs = [], mounts = [], trees = [] } = task?.container ?? {};
  const by = <Item>(items: readonly Item[], keyOf: (item: Item) => string): Pairs =>
    items.map((item) => [keyOf(item), canonical(item)]);
  return {
    env: by(env, (entry) => entry.replace(/=.*/s, '')),
    labels,
    'container labels': [...(task?.container?.labels ?? [])].filter(([key]) => key !== filesLabel),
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
