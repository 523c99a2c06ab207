// Every `shoal.*` label that users set. The names are stored: never rename one. docs/reference/x-shoal.md is generated from this file.
import { type ErrorFields, ShoalError } from '../errors.ts';
import type { Feature } from '../cluster/feature-levels.ts';

export interface LabelDescription {
  readonly name: string;
  /** The allowed words, or a phrase that completes "must be". */
  readonly values: readonly string[] | string;
  readonly default?: string;
  /** Set if `x-shoal` takes a mapping, which the label holds as JSON. */
  readonly isMapping?: true;
  /** Set if a change of the label replaces the service's tasks. */
  readonly replacesTasks?: 'yes' | 'when added or removed';
  /** The page that explains the label, if that is not its group's. */
  readonly page?: string;
}

/** The labels of one feature. */
interface LabelGroup extends Pick<LabelDescription, 'replacesTasks'> {
  /** The page that explains the labels, relative to docs/guides. */
  readonly page: string;
  /** Set if the last release would ignore the labels. The managers and the client then refuse them on its cluster. */
  readonly feature?: Feature;
  /** What carries the labels; a service by default. */
  readonly on?: 'service or container' | 'container' | 'node' | 'cluster' | 'volume';
  /** True if the feature's parser checks the values. Otherwise admission checks the allowed words. */
  readonly hasParser?: true;
  readonly labels: Readonly<Record<string, LabelDescription>>;
}

const groups = {
  startOrder: {
    page: 'services.md#start-order',
    labels: {
      dependsOn: {
        name: 'shoal.depends-on',
        values:
          'SERVICE, SERVICE:started, SERVICE:healthy or SERVICE:completed, separated by commas',
      },
    },
  },
  balancing: {
    page: 'networking.md#load-balancing',
    labels: {
      mode: { name: 'shoal.lb.mode', values: ['kernel', 'proxy'], default: 'kernel' },
      proxyProtocol: { name: 'shoal.lb.proxy-protocol', values: ['v1', 'v2'] },
      affinity: { name: 'shoal.lb.affinity', values: ['client-ip', 'none'], default: 'none' },
    },
  },
  cron: {
    page: 'jobs.md#cron',
    hasParser: true,
    labels: {
      schedule: {
        name: 'shoal.cron.schedule',
        values: 'five cron fields, or a name such as @daily',
      },
      timeZone: { name: 'shoal.cron.timezone', values: 'an IANA time zone', default: 'UTC' },
      overlap: {
        name: 'shoal.cron.overlap',
        values: ['skip', 'replace', 'allow'],
        default: 'skip',
      },
    },
  },
  routes: {
    page: 'http-routes.md',
    hasParser: true,
    labels: {
      host: {
        name: 'shoal.http.host',
        values: 'a list of host names',
        replacesTasks: 'when added or removed',
      },
      path: { name: 'shoal.http.path', values: 'one path prefix', default: '/' },
      stripPath: { name: 'shoal.http.strip-path', values: ['false', 'true'], default: 'false' },
      port: {
        name: 'shoal.http.port',
        values: 'a port from 1 to 65535',
        default: '80',
        replacesTasks: 'yes',
      },
      protocol: { name: 'shoal.http.protocol', values: ['http', 'h2c'], default: 'http' },
      sticky: { name: 'shoal.http.sticky', values: ['none', 'cookie'], default: 'none' },
      tls: { name: 'shoal.http.tls', values: 'off, auto, internal or secret:NAME', default: 'off' },
    },
  },
  timeouts: {
    page: 'http-routes.md#slow-responses',
    hasParser: true,
    labels: {
      limit: { name: 'shoal.http.timeout', values: 'a duration from 1s to 1h', default: '120s' },
    },
  },
  probes: {
    page: 'rollouts.md#a-site-without-visitors',
    hasParser: true,
    labels: { path: { name: 'shoal.http.probe', values: 'off, or a path such as /login' } },
  },
  scale: {
    page: 'autoscaling.md',
    hasParser: true,
    labels: {
      min: {
        name: 'shoal.scale.min',
        values: 'a number of replicas, or 0 to sleep when idle',
        default: '1',
      },
      max: { name: 'shoal.scale.max', values: 'a number of replicas, at least 1' },
      requests: { name: 'shoal.scale.requests', values: 'a number of requests in flight, above 0' },
      rate: { name: 'shoal.scale.rate', values: 'a number of requests per second, above 0' },
      cpu: { name: 'shoal.scale.cpu', values: 'a percentage of one core, such as 70%' },
      downAfter: {
        name: 'shoal.scale.down-after',
        values: 'a duration from 1s to 24h',
        default: '60s',
      },
      idle: { name: 'shoal.scale.idle', values: 'a duration from 1s to 24h', default: '15m' },
    },
  },
  rollouts: {
    page: 'rollouts.md',
    hasParser: true,
    labels: {
      maxErrors: { name: 'shoal.update.max-errors', values: 'a share from 0% to 100%, or off' },
      canary: {
        name: 'shoal.update.canary',
        values:
          'a share above 0% and up to 100%, with a time from 1s to 24h or manual, such as 5%:2m or 5%:manual',
      },
    },
  },
  guards: {
    page: 'http-routes.md#passwords-and-rate-limits',
    hasParser: true,
    labels: {
      allow: { name: 'shoal.http.allow', values: 'a list of IP addresses or CIDR ranges' },
      auth: { name: 'shoal.http.auth', values: 'secret:NAME' },
      rateLimit: {
        name: 'shoal.http.rate-limit',
        values: 'a number of requests and a period, such as 20/s, 600/m or 5/10m',
      },
      connectionLimit: { name: 'shoal.http.connection-limit', values: 'a number from 1 to 50000' },
      maxBody: { name: 'shoal.http.max-body', values: 'a size such as 512k or 10m' },
      redirectFrom: {
        name: 'shoal.http.redirect-from',
        values: 'a list of host names',
        page: 'site-rules.md#redirecting-www-or-another-host-name',
      },
    },
  },
  rules: {
    page: 'site-rules.md',
    hasParser: true,
    labels: {
      requestHeaders: {
        name: 'shoal.http.request-headers',
        values: 'a JSON object of header names with their values, or null to remove one',
        isMapping: true,
      },
      responseHeaders: {
        name: 'shoal.http.response-headers',
        values: 'a JSON object of header names with their values, or null to remove one',
        isMapping: true,
      },
      redirects: {
        name: 'shoal.http.redirects',
        values: 'a JSON object of paths with their targets, such as {"/old/*":"/new/*"}',
        isMapping: true,
      },
      errorPage: {
        name: 'shoal.http.error-page',
        values: 'an HTML page of up to 32 KiB, or in x-shoal the path of its file',
      },
      compress: { name: 'shoal.http.compress', values: ['false', 'true'], default: 'false' },
    },
  },
  logins: {
    page: 'forward-auth.md',
    hasParser: true,
    labels: {
      forwardAuth: {
        name: 'shoal.http.forward-auth',
        values: 'SERVICE:PORT/PATH, such as login:4180/oauth2/auth',
      },
      headers: { name: 'shoal.http.identity-headers', values: 'a list of header names' },
      authOnly: {
        name: 'shoal.http.auth-only',
        values: ['false', 'true'],
        default: 'false',
        replacesTasks: 'yes',
      },
    },
  },
  openRoutes: {
    page: 'http-routes.md#guards-through-a-release',
    feature: 'openRoutes',
    hasParser: true,
    labels: { open: { name: 'shoal.http.open', values: ['false', 'true'], default: 'false' } },
  },
  moves: {
    page: 'nodes.md#draining-a-node',
    labels: {
      drain: { name: 'shoal.drain', values: ['auto', 'stop-first'], default: 'auto' },
      rebalance: { name: 'shoal.rebalance', values: ['auto', 'manual'], default: 'manual' },
    },
  },
  volumes: {
    page: 'volumes.md#policies',
    hasParser: true,
    labels: {
      policy: { name: 'shoal.volumes', values: ['exclusive', 'shared', 'per-node'] },
      paths: { name: 'shoal.volumes.paths', values: 'bind-mounted paths, separated by commas' },
    },
  },
  standbys: {
    page: 'standby.md',
    on: 'volume',
    labels: { size: { name: 'shoal.standby', values: 'a size from 64M to 1T, such as 20G' } },
  },
  imageVolumes: {
    page: 'deploy.md#what-a-container-keeps',
    labels: {
      disposable: {
        name: 'shoal.volumes.disposable',
        values: 'paths that the image declares as volumes, separated by commas',
      },
    },
  },
  backups: {
    page: 'backup.md',
    hasParser: true,
    labels: {
      schedule: {
        name: 'shoal.backup.schedule',
        values: 'five cron fields, a name such as @daily, or none',
      },
      keep: {
        name: 'shoal.backup.keep',
        values:
          'a number of snapshots such as 10, counts of hours, days, weeks, months and years such as 24h,7d,4w,6m,1y, or all',
        default: 'all',
      },
      mode: { name: 'shoal.backup.mode', values: ['pause', 'stop', 'command'] },
      command: { name: 'shoal.backup.command', values: 'a shell command' },
      load: { name: 'shoal.backup.load', values: 'a shell command' },
    },
  },
  dumps: {
    page: 'backup.md#back-up-a-database-as-a-dump',
    hasParser: true,
    labels: {
      paths: {
        name: 'shoal.backup.replaces',
        values: 'absolute paths in the container, separated by commas, or none',
      },
    },
  },
  rewind: {
    page: 'rewind.md',
    feature: 'rewind',
    hasParser: true,
    labels: { window: { name: 'shoal.backup.rewind', values: 'a duration from 1h to 366d' } },
  },
  hostOptions: {
    page: 'services.md#devices-gpus-and-privileges',
    on: 'service or container',
    replacesTasks: 'yes',
    hasParser: true,
    labels: {
      privileged: {
        name: 'shoal.container.privileged',
        values: ['true', 'false'],
        default: 'false',
      },
      devices: {
        name: 'shoal.container.devices',
        values: 'a comma-separated list of /HOST-PATH[:/CONTAINER-PATH][:rwm] or CDI names',
      },
      gpus: { name: 'shoal.container.gpus', values: 'all, a count, or device=ID[,ID...]' },
      shmSize: { name: 'shoal.container.shm-size', values: 'a size above 0, such as 256m' },
      pid: { name: 'shoal.container.pid', values: ['host'] },
    },
  },
  shares: {
    page: 'services.md#sidecars',
    replacesTasks: 'yes',
    hasParser: true,
    labels: {
      network: {
        name: 'shoal.share.network',
        values: 'none, service:NAME[:healthy] or container:NAME[:healthy]',
      },
      ipc: {
        name: 'shoal.share.ipc',
        values: 'host, shareable, none, service:NAME[:healthy] or container:NAME[:healthy]',
      },
      pid: {
        name: 'shoal.share.pid',
        values: 'service:NAME[:healthy] or container:NAME[:healthy]',
      },
      volumes: {
        name: 'shoal.share.volumes',
        values: 'service:NAME[:ro] or container:NAME[:ro], separated by commas',
      },
    },
  },
  hooks: {
    page: 'services.md#run-a-command-after-the-start-or-before-the-stop',
    replacesTasks: 'yes',
    hasParser: true,
    labels: {
      post_start: {
        name: 'shoal.hooks.post-start',
        values:
          'a JSON list of at most 64 objects with command (a list of words), and optionally user, working_dir and privileged',
      },
      pre_stop: {
        name: 'shoal.hooks.pre-stop',
        values:
          'a JSON list of at most 64 objects with command (a list of words), and optionally user, working_dir and privileged',
      },
    },
  },
  compose: {
    page: '../reference/services.md#behave-like-a-compose-container',
    hasParser: true,
    labels: {
      portAddresses: {
        name: 'shoal.ports.address',
        values: 'ADDRESS:[PUBLISHED]:TARGET[/PROTOCOL], separated by commas',
        replacesTasks: 'yes',
      },
      healthStartup: {
        name: 'shoal.health.startup',
        values: ['fail', 'wait'],
        default: 'fail',
      },
      ownName: {
        name: 'shoal.dns.self',
        values: ['false', 'true'],
        default: 'false',
      },
      vip: { name: 'shoal.vip', values: 'NETWORK=IPV4-ADDRESS, separated by commas' },
      replaceLost: { name: 'shoal.restart.lost', values: ['false', 'true'], default: 'false' },
      sticky: { name: 'shoal.placement.sticky', values: ['false', 'true'], default: 'false' },
      containerName: {
        name: 'shoal.container-name',
        values: 'a name of letters, digits, _, . and -',
      },
    },
  },
  placementGroups: {
    page: '../reference/services.md#opting-out',
    labels: { group: { name: 'shoal.placement.group', values: ['auto', 'none'], default: 'auto' } },
  },
  verbs: {
    page: 'compose.md#what-the-cluster-remembers',
    labels: {
      stopped: { name: 'shoal.stopped', values: ['false', 'true'], default: 'false' },
      stopTimeout: { name: 'shoal.stop-timeout', values: 'seconds, from 0 to 999999' },
      pull: { name: 'shoal.pull', values: ['false', 'true'], default: 'false' },
    },
  },
  keptLogs: {
    page: 'logs.md#logs-of-removed-tasks',
    labels: {
      keep: { name: 'shoal.logs.keep', values: 'a duration from 1m to 90d, or off', default: '7d' },
      maxSize: { name: 'shoal.logs.max-size', values: 'a size from 1m to 10g', default: '100m' },
    },
  },
  files: {
    page: 'deploy.md#files-and-data',
    on: 'service or container',
    replacesTasks: 'yes',
    hasParser: true,
    labels: {
      files: {
        name: 'shoal.files',
        values: 'ro:HASH:/TARGET or rw:HASH:/TARGET, separated by commas',
      },
    },
  },
  owners: {
    page: '../reference/project-data.md#the-label',
    on: 'container',
    replacesTasks: 'yes',
    hasParser: true,
    labels: {
      owners: { name: 'shoal.files.owners', values: 'UID:GID:MODE:/TARGET, separated by commas' },
    },
  },
  links: {
    page: '../reference/networking.md#links',
    on: 'container',
    replacesTasks: 'yes',
    labels: { links: { name: 'shoal.dns.links', values: 'NAME:ALIAS, separated by commas' } },
  },
  node: {
    page: 'volumes.md#move-it',
    on: 'node',
    labels: {
      keepVolumes: {
        name: 'shoal.keep-volumes',
        values: ['true', 'false', 'reboot'],
        default: 'false',
      },
      reboot: {
        name: 'shoal.reboot',
        values: 'the progress of shoal cluster reboot, which sets and removes it',
      },
    },
  },
  successors: {
    page: 'recovery.md#the-lost-nodes',
    on: 'node',
    labels: {
      replaces: {
        name: 'shoal.replaces',
        values: 'host names, ids, addresses and labels of lost nodes, separated by commas',
      },
    },
  },
  cluster: {
    page: 'security.md#after-expiry',
    on: 'cluster',
    labels: {
      renewExpired: { name: 'shoal.ca.renew-expired', values: ['true', 'false'], default: 'true' },
    },
  },
  disk: {
    page: 'disk-space.md',
    on: 'node',
    labels: {
      threshold: {
        name: 'shoal.disk.threshold',
        values: 'a percentage from 10 to 99, or off',
        default: '85',
      },
    },
  },
  api: {
    page: 'remote-api.md',
    on: 'cluster',
    labels: { api: { name: 'shoal.api', values: ['on', 'off'], default: 'off' } },
  },
  logs: {
    page: 'logs.md#log-rotation',
    on: 'cluster',
    labels: {
      rotate: {
        name: 'shoal.logs.rotate',
        values: ['stacks', 'all', 'none'],
        default: 'stacks',
      },
    },
  },
} as const;

type Groups = typeof groups;
type Names<Key extends keyof Groups> = Readonly<Record<keyof Groups[Key]['labels'], string>>;
export type KnownLabel = LabelDescription & Omit<LabelGroup, 'labels'>;

export const dependsOnLabel: string = groups.startOrder.labels.dependsOn.name;
export const BalancingLabel: Names<'balancing'> = namesOf('balancing');
export const CronLabel: Names<'cron'> = namesOf('cron');
export const RouteLabel: Names<'routes'> = namesOf('routes');
export const ProbeLabel: Names<'probes'> = namesOf('probes');
export const ScaleLabel: Names<'scale'> = namesOf('scale');
export const RolloutLabel: Names<'rollouts'> = namesOf('rollouts');
export const GuardLabel: Names<'guards'> = namesOf('guards');
export const RuleLabel: Names<'rules'> = namesOf('rules');
export const OpenLabel: Names<'openRoutes'> = namesOf('openRoutes');
export const LoginLabel: Names<'logins'> = namesOf('logins');
export const MoveLabel: Names<'moves'> = namesOf('moves');
export const VolumeLabel: Names<'volumes'> = namesOf('volumes');
export const BackupLabel: Names<'backups'> = namesOf('backups');
export const HostOptionLabel: Names<'hostOptions'> = namesOf('hostOptions');
export const ShareLabel: Names<'shares'> = namesOf('shares');
export const HookLabel: Names<'hooks'> = namesOf('hooks');
export const ComposeLabel: Names<'compose'> = namesOf('compose');
export const VerbLabel: Names<'verbs'> = namesOf('verbs');
export const LogLabel: Names<'keptLogs'> = namesOf('keptLogs');
export const timeoutLabel: string = groups.timeouts.labels.limit.name;
export const disposableLabel: string = groups.imageVolumes.labels.disposable.name;
export const rewindLabel: string = groups.rewind.labels.window.name;
export const dumpPathsLabel: string = groups.dumps.labels.paths.name;
export const standbyLabel: string = groups.standbys.labels.size.name;
export const groupLabel: string = groups.placementGroups.labels.group.name;
export const filesLabel: string = groups.files.labels.files.name;
export const ownersLabel: string = groups.owners.labels.owners.name;
export const linksLabel: string = groups.links.labels.links.name;
export const keepVolumesLabel: string = groups.node.labels.keepVolumes.name;
export const rebootLabel: string = groups.node.labels.reboot.name;
export const replacesLabel: string = groups.successors.labels.replaces.name;
export const renewExpiredLabel: string = groups.cluster.labels.renewExpired.name;
export const diskThresholdLabel: string = groups.disk.labels.threshold.name;
export const apiLabel: string = groups.api.labels.api.name;
export const rotateLogsLabel: string = groups.logs.labels.rotate.name;

export const knownLabels: readonly KnownLabel[] = Object.values<LabelGroup>(groups).flatMap(
  ({ labels, ...group }) => Object.values(labels).map((label) => ({ ...group, ...label })),
);

/** The labels that a service may carry, by name. */
export const serviceLabels: ReadonlyMap<string, KnownLabel> = new Map(
  knownLabels
    .filter(({ on }) => on !== 'node' && on !== 'cluster' && on !== 'volume')
    .map((one) => [one.name, one]),
);

function namesOf<Key extends keyof Groups>(key: Key): Names<Key> {
  const labels = Object.entries<LabelDescription>(groups[key].labels);
  return Object.fromEntries(labels.map(([id, { name }]) => [id, name])) as Names<Key>;
}

/** Reads a label or its default, ignoring case and the spaces or carriage return that a label file may leave. */
export function labelWord(labels: ReadonlyMap<string, string>, name: string): string | undefined {
  return labels.get(name)?.trim().toLowerCase() ?? serviceLabels.get(name)?.default;
}

export function labelDefault(name: string): string {
  return serviceLabels.get(name)?.default ?? '';
}

/** False when the label has a list of allowed words and `word` is not in it. */
export function isAllowedWord(name: string, word: string): boolean {
  const values = serviceLabels.get(name)?.values;
  return typeof values !== 'object' || values.includes(word);
}

/** Says which values a label takes, such as `must be skip, replace or allow`. */
export function labelRule(name: string): string {
  const values = serviceLabels.get(name)?.values ?? '';
  return `must be ${typeof values === 'string' ? values : values.join(', ').replace(/, (?=[^,]*$)/, ' or ')}`;
}

/** The error for labels that cannot be accepted. The message must name the label. */
export function labelError(message: string, fields: ErrorFields = {}): ShoalError {
  return new ShoalError('invalidSpec', message, { fields: { field: 'Labels', ...fields } });
}

export function labelValueError(
  name: string,
  value: string,
  rule: string = labelRule(name),
  fields: ErrorFields = {},
): ShoalError {
  return labelError(`invalid value ${JSON.stringify(value)} for label ${name}: ${rule}`, {
    label: name,
    ...fields,
  });
}
