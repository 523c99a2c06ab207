import {
  newResourceReservations,
  newContainerSpec,
  newEndpointSpec,
  MountType,
  newMount,
  newNetworkAttachmentConfig,
  newPlacement,
  newPlatform,
  newPortConfig,
  newRestartPolicy,
  newServiceMode,
  newTaskSpec,
  newUpdateConfig,
  PortProtocol,
  PublishMode,
  RestartCondition,
  UpdateFailureAction,
  UpdateOrder,
  type PortConfig,
  type ServiceMode,
  type ServiceSpec,
  type UpdateConfig,
} from '../../../proto/gen/specs.ts';

/**
 * A parsed line of a decider script: the command name, its positional arguments, and its
 * `name=value` options.
 */
export interface Command {
  readonly name: string;
  readonly words: readonly string[];
  readonly options: ReadonlyMap<string, string>;
}

export function parseCommand(line: string): Command {
  const [name = '', ...rest] = line.split(/\s+/);
  const options = new Map<string, string>();
  const words: string[] = [];
  for (const word of rest) {
    const match = /^([a-z]+)=(.*)$/.exec(word);
    if (match === null) words.push(word);
    else options.set(match[1] ?? '', (match[2] ?? '').replaceAll('_', ' '));
  }
  return { name, words, options };
}

const unitsMs: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };

/** Parses a duration such as `5s` or `250ms` into milliseconds. */
export function parseMs(text: string): number {
  const match = /^(\d+)(ms|s|m|h)$/.exec(text);
  if (match === null) throw new Error(`not a duration: ${text}`);
  return Number(match[1]) * (unitsMs[match[2] ?? ''] ?? 1);
}

/** Parses labels written as `a:x,b:y` into a map. */
export function parseLabels(text: string | undefined): ReadonlyMap<string, string> {
  const pairs = list(text).map((pair) => pair.split(':') as [string, string]);
  return new Map(pairs);
}

export function list(text: string | undefined): readonly string[] {
  return text === undefined || text === '' ? [] : text.split(',');
}

/** Builds a service spec from the options of a script's `service` command. */
export function parseServiceSpec(options: ReadonlyMap<string, string>): Partial<ServiceSpec> {
  const grace = options.get('grace');
  return {
    mode: newServiceMode({ mode: parseMode(options) }),
    endpoint: newEndpointSpec({ ports: list(options.get('ports')).map(parsePort) }),
    labels: new Map([
      ...parseLabels(options.get('labels')),
      ...cronLabels(options),
      ...dependencyLabels(options),
    ]),
    update: parseUpdate(options),
    rollback: parseUpdate(options),
    task: newTaskSpec({
      container: newContainerSpec({
        image: options.get('image') ?? '',
        mounts: list(options.get('volumes')).map((source) =>
          newMount({ type: MountType.volume, source, target: `/${source}` }),
        ),
        registryAuth: options.get('login') ?? '',
        stopGracePeriodNs: grace === undefined ? undefined : parseMs(grace) * 1e6,
      }),
      networks: list(options.get('networks')).map((target) =>
        newNetworkAttachmentConfig({ target }),
      ),
      restart: parseRestart(options),
      reservations: newResourceReservations({
        nanoCpus: Number(options.get('cpus') ?? '0') * 1e9,
        memoryBytes: Number(options.get('memory') ?? '0') * 1024 * 1024,
      }),
      placement: newPlacement({
        constraints: list(options.get('constraints')),
        spreadPreferences: list(options.get('spread')),
        maxReplicas: Number(options.get('max') ?? '0'),
        platforms: list(options.get('platforms')).map((text) => {
          const [os = '', architecture = ''] = text.split('/');
          return newPlatform({ os, architecture });
        }),
      }),
    }),
  };
}

/** Builds the service labels for the script options `depends` and `stack`. */
function dependencyLabels(options: ReadonlyMap<string, string>): (readonly [string, string])[] {
  const labels = { depends: 'shoal.depends-on', stack: 'com.docker.stack.namespace' };
  return Object.entries(labels).flatMap(([option, label]) => {
    const value = options.get(option);
    return value === undefined ? [] : [[label, value] as const];
  });
}

/** Parses a script command's rolling-update options; undefined if it has none. */
function parseUpdate(options: ReadonlyMap<string, string>): UpdateConfig | undefined {
  const words = ['parallel', 'pause', 'monitor', 'ratio', 'onfailure', 'order'];
  if (!words.some((word) => options.has(word))) return undefined;
  const actions: Readonly<Record<string, UpdateFailureAction>> = {
    pause: UpdateFailureAction.updatePause,
    continue: UpdateFailureAction.updateContinue,
    rollback: UpdateFailureAction.updateRollback,
  };
  return newUpdateConfig({
    parallelism: Number(options.get('parallel') ?? '1'),
    delayNs: parseMs(options.get('pause') ?? '0s') * 1e6,
    monitorNs: parseMs(options.get('monitor') ?? '0s') * 1e6,
    maxFailureRatio: Number(options.get('ratio') ?? '0'),
    failureAction: actions[options.get('onfailure') ?? 'pause'] ?? UpdateFailureAction.updatePause,
    order: options.get('order') === 'start-first' ? UpdateOrder.startFirst : UpdateOrder.stopFirst,
  });
}

function parseRestart(options: ReadonlyMap<string, string>): ReturnType<typeof newRestartPolicy> {
  const conditions: Readonly<Record<string, RestartCondition>> = {
    any: RestartCondition.restartAny,
    none: RestartCondition.restartNone,
    'on-failure': RestartCondition.restartOnFailure,
  };
  const delay = options.get('delay');
  const window = options.get('window');
  const attempts = options.get('attempts');
  return newRestartPolicy({
    condition: conditions[options.get('restart') ?? 'any'] ?? RestartCondition.restartAny,
    delayNs: delay === undefined ? undefined : parseMs(delay) * 1e6,
    windowNs: window === undefined ? undefined : parseMs(window) * 1e6,
    maxAttempts: attempts === undefined ? undefined : Number(attempts),
  });
}

/** Parses a published port such as `8080:80`, `0:80/udp` or `host:8080:80`. */
function parsePort(text: string): PortConfig {
  const match = /^(host:)?(\d+):(\d+)(?:\/(tcp|udp))?$/.exec(text);
  if (match === null) throw new Error(`not a port: ${text}`);
  return newPortConfig({
    protocol: match[4] === 'udp' ? PortProtocol.udp : PortProtocol.tcp,
    targetPort: Number(match[3]),
    publishedPort: Number(match[2]),
    publishMode: match[1] === undefined ? PublishMode.ingress : PublishMode.host,
  });
}

/**
 * Parses a script command's service mode. For a replicated job, `replicas` is the total completions
 * and `concurrent` the concurrency limit.
 */
function parseMode(options: ReadonlyMap<string, string>): ServiceMode['mode'] {
  const replicas = Number(options.get('replicas') ?? '1');
  const mode = options.get('mode');
  if (mode === 'global') return { kind: 'global', value: {} };
  if (mode === 'global-job') return { kind: 'globalJob', value: {} };
  if (mode !== 'replicated-job') return { kind: 'replicated', value: { replicas } };
  const maxConcurrent = Number(options.get('concurrent') ?? replicas);
  return { kind: 'replicatedJob', value: { maxConcurrent, totalCompletions: replicas } };
}

/**
 * Builds cron labels from script options such as `schedule=30_2_*_*_* timezone=Europe/Berlin
 * overlap=allow`. An empty value omits the label.
 */
function cronLabels(options: ReadonlyMap<string, string>): readonly [string, string][] {
  return ['schedule', 'timezone', 'overlap']
    .map((name): [string, string] => [`shoal.cron.${name}`, options.get(name) ?? ''])
    .filter(([, value]) => value !== '');
}
