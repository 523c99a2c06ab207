// The keys of a service, as the Compose specification defines them.
import { laterWins } from './merge.ts';
import { cleanPath } from './posix-path.ts';
import type { Shape } from './shape.ts';
import {
  isAddress,
  parseCommand,
  parseDevice,
  parseHost,
  parseMount,
  parsePorts,
} from './short-forms.ts';
import {
  isList,
  isScalar,
  type Plain,
  type PlainObject,
  refuse,
  textAt,
  type Tree,
  treeAt,
  treeOf,
  withEntry,
} from './tree.ts';
import {
  anyText,
  bytes,
  contextPath,
  count,
  decimal,
  duration,
  fileMode,
  flag,
  integer,
  integerIn,
  kept,
  labels,
  listOf,
  localPath,
  mappingOrList,
  matching,
  microseconds,
  oneOf,
  oneOrMore,
  options,
  path,
  period,
  setOf,
  splitPair,
  text,
  variables,
  withShortForm,
} from './values.ts';
import { integerValue } from './yaml-scalars.ts';

const texts = listOf(text);
const names = setOf(text);

const command: Shape = {
  ...kept(texts),
  isNullable: true,
  forms: 'text or a list',
  merge: laterWins,
  expand: (tree, { problems }) => {
    if (typeof tree.value !== 'string') return tree;
    const { words, isCut } = parseCommand(tree.value);
    if (isCut)
      problems.warn(
        tree.origin,
        'no shell runs it, so it ends at the first ; & | < or >; use sh -c "…"',
      );
    return treeOf(words, tree.origin);
  },
};

const hostAddress: Shape = { scalar: (value) => String(value).replace(/^\[(.+)\]$/, '$1') };
const extraHosts: Shape = {
  entry: oneOrMore(setOf(hostAddress)),
  forms: 'a mapping or a list',
  expand: (tree, { problems }) => {
    if (!isList(tree.value)) return tree;
    const hosts = new Map<string, Tree & { readonly value: Tree[] }>();
    for (const { value, origin } of tree.value) {
      if (value === undefined) continue;
      const host = problems.attempt(origin, () => parseHost(isScalar(value) ? String(value) : ''));
      if (host === undefined) continue;
      const addresses = hosts.getOrInsert(host[0], { origin, value: [] }).value;
      for (const address of host[1]) addresses.push(treeOf(address, origin));
    }
    return { ...tree, value: hosts };
  },
  present: (hosts) =>
    Object.entries(hosts as Record<string, string[]>)
      .flatMap(([name, addresses]) => addresses.map((address) => `${name}=${address}`))
      .sort(),
};

const ulimits: Shape = {
  entry: {
    ...integer,
    fields: { soft: integer, hard: integer },
    required: ['soft', 'hard'],
    present: (limit) => (limit === 0 ? {} : limit),
  },
};

/** The secrets or configs that a service uses. Those without a target are in `directory`. */
function fileUses(directory: string): Shape {
  const mode: Shape = { ...fileMode, present: (bits) => `0${Number(bits).toString(8)}` };
  const fields = { source: text, target: text, uid: text, gid: text, mode };
  return {
    item: withShortForm({ fields }, (source) => ({ source })),
    identity: (use) => textAt(use, 'target') ?? `${directory}/${textAt(use, 'source')}`,
  };
}

const context: Shape = { scalar: (value, reading) => contextPath(String(value), reading) };

const build = withShortForm(
  {
    fields: {
      context,
      dockerfile: text,
      dockerfile_inline: text,
      entitlements: texts,
      args: variables,
      ssh: {
        ...mappingOrList({ ...path, isNullable: true }, splitPair),
        present: (keys) =>
          Object.entries(keys as Record<string, string | null>).map(([id, file]) =>
            file === null ? id : `${id}=${file}`,
          ),
      },
      labels,
      cache_from: texts,
      cache_to: texts,
      no_cache: flag,
      no_cache_filter: oneOrMore(texts),
      additional_contexts: mappingOrList(context, splitPair),
      network: text,
      provenance: anyText,
      sbom: anyText,
      pull: flag,
      target: text,
      shm_size: bytes,
      extra_hosts: extraHosts,
      isolation: text,
      privileged: flag,
      secrets: { ...fileUses(''), identity: () => undefined },
      tags: names,
      ulimits,
      platforms: names,
    },
  },
  (given) => ({ context: given }),
);

const deviceRequest: Shape = {
  fields: {
    capabilities: texts,
    count: {
      scalar: (value) => {
        if (/^all$/i.test(String(value))) return -1;
        return /^[-+]?\d+$/.test(String(value))
          ? Number(value)
          : refuse('it must be a number or "all"');
      },
    },
    device_ids: texts,
    driver: text,
    options: labels,
  },
  refine: (request) => {
    const [hasCount, hasIds] = ['count', 'device_ids'].map((key) => treeAt(request, key));
    if (hasCount && hasIds) refuse('give either count or device_ids');
    return hasCount || hasIds ? request : withEntry(request, 'count', treeOf(-1, request.origin));
  },
};

const rollout: Shape = {
  fields: {
    parallelism: kept(count),
    delay: period,
    failure_action: text,
    monitor: period,
    max_failure_ratio: decimal,
    order: oneOf('start-first', 'stop-first'),
  },
};

const deploy: Shape = {
  isNullable: true,
  defaults: { resources: {}, placement: {} },
  fields: {
    mode: text,
    endpoint_mode: text,
    replicas: kept(count),
    labels,
    rollback_config: rollout,
    update_config: rollout,
    resources: {
      fields: {
        limits: { fields: { cpus: decimal, memory: bytes, pids: integer } },
        reservations: {
          fields: {
            cpus: decimal,
            memory: bytes,
            generic_resources: listOf({
              fields: { discrete_resource_spec: { fields: { kind: text, value: kept(integer) } } },
            }),
            devices: listOf({ ...deviceRequest, required: ['capabilities'] }),
          },
        },
      },
    },
    restart_policy: {
      fields: { condition: text, delay: duration, max_attempts: kept(count), window: duration },
    },
    placement: {
      fields: {
        constraints: texts,
        preferences: listOf({ fields: { spread: text } }),
        max_replicas_per_node: count,
      },
    },
  },
};

const hook: Shape = {
  fields: { command, user: text, privileged: flag, working_dir: text, environment: variables },
  required: ['command'],
};

const develop: Shape = {
  isNullable: true,
  fields: {
    watch: listOf({
      fields: {
        path,
        action: oneOf('rebuild', 'sync', 'restart', 'sync+restart', 'sync+exec'),
        target: text,
        ignore: oneOrMore(texts),
        include: oneOrMore(texts),
        exec: hook,
        initial_sync: flag,
      },
      required: ['path', 'action'],
      defaults: { exec: { command: null } },
    }),
  },
};

/** Compose prints the keys of these items with a capital letter. */
function blockDevices(fields: Readonly<Record<string, Shape>>): Shape {
  const capitalised = ([key, value]: [string, Plain]): [string, Plain] => [
    key.charAt(0).toUpperCase() + key.slice(1),
    value,
  ];
  return listOf({
    fields: { path: text, ...fields },
    present: (item) => Object.fromEntries(Object.entries(item as PlainObject).map(capitalised)),
  });
}

const blockRates = blockDevices({ rate: bytes });

const port: Shape = {
  fields: {
    name: text,
    mode: text,
    host_ip: {
      scalar: (value) =>
        value === '' || isAddress(String(value)) ? value : refuse('it must be an IP address'),
    },
    target: integerIn(1, 65_535),
    published: {
      scalar: (value) =>
        /^(?:\d+(?:-\d+)?)?$/.test(String(value).trim())
          ? String(value)
          : refuse('it must be a port or a range of ports'),
    },
    protocol: text,
    app_protocol: text,
  },
  required: ['target'],
  defaults: { mode: 'ingress', protocol: 'tcp' },
};

const mount: Shape = {
  fields: {
    type: oneOf('bind', 'volume', 'tmpfs', 'cluster', 'npipe', 'image'),
    source: text,
    target: { scalar: (value) => cleanPath(String(value)) },
    read_only: flag,
    consistency: text,
    bind: {
      fields: {
        propagation: text,
        // True is the default, which the model omits.
        create_host_path: {
          ...kept(flag),
          present: (value) => (value === true ? undefined : value),
        },
        recursive: oneOf('enabled', 'disabled', 'writable', 'readonly'),
        selinux: oneOf('z', 'Z'),
      },
    },
    volume: { fields: { labels, nocopy: flag, subpath: text } },
    tmpfs: { fields: { size: bytes, mode: fileMode } },
    image: { fields: { subpath: text } },
  },
  required: ['type', 'target'],
  refine: (tree, reading) => {
    if (textAt(tree, 'type') !== 'bind') return tree;
    const { value, origin } = treeAt(tree, 'source') ?? refuse('a bind mount needs a source');
    if (value === '') refuse('the source of the bind mount is empty');
    if (typeof value !== 'string' || /^(?:\/|\\\\|[a-z]:[\\/])/i.test(value)) return tree;
    const source = localPath(value, reading);
    if (!value.startsWith('~')) reading.relativeSources.add(source);
    return withEntry(tree, 'source', { value: source, origin });
  },
};

const attachment: Shape = {
  isNullable: true,
  fields: {
    aliases: names,
    interface_name: text,
    ipv4_address: text,
    ipv6_address: text,
    link_local_ips: names,
    mac_address: text,
    driver_opts: options,
    priority: integer,
    gw_priority: integer,
    use_service_name_alias: kept(flag),
  },
};

const dependency: Shape = {
  fields: {
    condition: oneOf('service_started', 'service_healthy', 'service_completed_successfully'),
    restart: flag,
    required: kept(flag),
  },
  required: ['condition'],
  defaults: { required: true },
};

const healthcheck: Shape = {
  fields: {
    test: { ...withShortForm(texts, (line) => ['CMD-SHELL', line]), merge: laterWins },
    disable: flag,
    interval: duration,
    timeout: duration,
    start_period: duration,
    start_interval: duration,
    retries: kept(count),
  },
};

const logging: Shape = {
  fields: { driver: text, options },
  // The options of one driver mean nothing to another.
  merge: (earlier, later) => {
    const before = textAt(earlier, 'driver');
    const after = textAt(later, 'driver');
    return before !== undefined && after !== undefined && before !== after ? later : undefined;
  },
};

/** Unlike a file's mode, it is octal only with a leading zero, also as text. */
const umask: Shape = {
  scalar: (value) =>
    Number(integerValue(String(value)) ?? refuse('it must be a mask such as 0027')),
  isNullable: true,
  keepsZero: true,
};

const envFile = withShortForm(
  { fields: { path, format: oneOf('raw'), required: kept(flag) }, required: ['path'] },
  (file) => ({ path: file }),
);

/** The keys that a service shares with a container of `pre_start`. */
const containerFields: Readonly<Record<string, Shape>> = {
  annotations: labels,
  blkio_config: {
    fields: {
      device_read_bps: blockRates,
      device_read_iops: blockRates,
      device_write_bps: blockRates,
      device_write_iops: blockRates,
      weight: count,
      weight_device: blockDevices({ weight: kept(count) }),
    },
  },
  cap_add: names,
  cap_drop: names,
  cgroup: oneOf('host', 'private'),
  cgroup_parent: text,
  command,
  configs: fileUses(''),
  cpu_count: count,
  cpu_percent: decimal,
  cpu_period: microseconds,
  cpu_quota: microseconds,
  cpu_rt_period: microseconds,
  cpu_rt_runtime: microseconds,
  cpu_shares: integer,
  cpus: decimal,
  cpuset: text,
  credential_spec: { fields: { config: text, file: text, registry: text } },
  device_cgroup_rules: names,
  devices: {
    item: withShortForm(
      { fields: { source: text, target: text, permissions: text }, required: ['source'] },
      parseDevice,
    ),
    identity: (device) => textAt(device, 'target') ?? textAt(device, 'source'),
  },
  dns: oneOrMore({ ...names, present: (list) => (list as string[]).filter(Boolean) }),
  dns_opt: names,
  dns_search: oneOrMore(names),
  domainname: text,
  entrypoint: command,
  env_file: oneOrMore({ item: envFile, identity: (file) => textAt(file, 'path') }),
  environment: variables,
  extra_hosts: extraHosts,
  gpus: withShortForm(listOf(deviceRequest), (word) =>
    word === 'all' ? [{}] : refuse('it must be "all" or a list'),
  ),
  group_add: setOf(anyText),
  hostname: text,
  image: text,
  init: kept(flag),
  ipc: text,
  isolation: text,
  label_file: oneOrMore(listOf(path)),
  labels,
  logging,
  mac_address: text,
  mem_limit: bytes,
  mem_reservation: bytes,
  mem_swappiness: bytes,
  memswap_limit: bytes,
  models: mappingOrList(
    { isNullable: true, fields: { endpoint_var: text, model_var: text } },
    (name) => [name, null],
  ),
  network_mode: text,
  networks: mappingOrList(attachment, (name) => [name, null]),
  oom_kill_disable: flag,
  oom_score_adj: integerIn(-1000, 1000),
  pid: { ...text, isNullable: true },
  pids_limit: integer,
  platform: text,
  privileged: flag,
  pull_policy: {
    ...matching(
      /^(?:always|never|build|if_not_present|missing|refresh|daily|weekly|every_(?:\d+[wdhms])+)$/,
      'always, never, missing, build, daily, weekly, or an interval such as every_12h',
    ),
    present: (policy) => (policy === 'if_not_present' ? 'missing' : policy),
  },
  pull_refresh_after: text,
  read_only: flag,
  runtime: text,
  secrets: fileUses('/run/secrets'),
  security_opt: names,
  shm_size: bytes,
  stop_grace_period: duration,
  stop_signal: text,
  storage_opt: options,
  sysctls: labels,
  tmpfs: oneOrMore({ item: text, identity: (item) => textAt(item)?.split('=', 1)[0] }),
  ulimits,
  umask,
  use_api_socket: flag,
  user: text,
  userns_mode: text,
  uts: text,
  volumes: { item: withShortForm(mount, parseMount), identity: (item) => textAt(item, 'target') },
  volumes_from: names,
  working_dir: text,
};

export const service: Shape = {
  defaults: { command: null, entrypoint: null },
  fields: {
    ...containerFields,
    attach: kept(flag),
    build,
    container_name: matching(/[a-zA-Z0-9][\w.-]/, 'a name of two or more letters, digits or _.-'),
    depends_on: mappingOrList(dependency, (name) => [
      name,
      { condition: 'service_started', required: true },
    ]),
    deploy,
    develop,
    expose: setOf(anyText),
    extends: withShortForm(
      { fields: { service: text, file: path }, required: ['service'] },
      (name) => ({
        service: name,
      }),
    ),
    external_links: names,
    healthcheck,
    links: names,
    ports: {
      item: withShortForm(port, parsePorts),
      identity: (item) =>
        [
          textAt(item, 'host_ip') || '0.0.0.0',
          textAt(item, 'published'),
          textAt(item, 'target'),
          textAt(item, 'protocol') ?? 'tcp',
        ].join(' '),
    },
    post_start: listOf(hook),
    pre_start: listOf({
      fields: { ...containerFields, per_replica: flag },
      defaults: { command: null },
    }),
    pre_stop: listOf(hook),
    profiles: names,
    provider: {
      fields: { type: text, options: { entry: oneOrMore(listOf(anyText)) } },
      required: ['type'],
    },
    restart: text,
    scale: kept(count),
    stdin_open: flag,
    tty: flag,
  },
};
