import { isShoalError } from '../../../common/pure/errors.ts';
import { asId } from '../../../common/pure/ids.ts';
import { isOverlay } from '../../../common/pure/net/network-kinds.ts';
import { HostOptionLabel, VolumeLabel } from '../../../common/pure/labels/labels.ts';
import {
  type ContainerSpec,
  type LogDriver,
  type Mount,
  MountType,
  type Privileges,
  type ServiceSpec,
  type TaskSpec,
} from '../../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../../proto/http/release-request.ts';
import type { StoreView } from '../../store/view.ts';
import { parseHooks, parseShares } from './share-labels.ts';

/** A setting that reaches into the host, such as `a bind mount`, with its Compose key. */
export interface Privilege {
  readonly key: string;
  readonly what: string;
}

type Found = readonly Privilege[];

/**
 * An allow-list with a rule for every field of a message: `true` allows any value, and a function returns what is not allowed about a
 * value. A new field does not compile until it has a rule.
 */
type Rules<Message> = {
  readonly [Field in Exclude<keyof Message, 'unknown'>]-?:
    | true
    | ((value: Message[Field]) => Found);
};

/** Log drivers that write only where the engine chooses. The others connect to an address or a socket, as root on the host. */
const localLogDrivers: ReadonlySet<string> = new Set(['none', 'json-file', 'local', 'journald']);

/** Log options that name no address or path. */
const plainLogOption = /^(max-(size|file|buffer-size)|compress|mode|tag|(labels|env)(-regex)?)$/;

/** What the engine gives every container, so that adding one only undoes a `cap_drop`. */
const defaultCapability =
  /^(?:CAP_)?(?:AUDIT_WRITE|CHOWN|DAC_OVERRIDE|FOWNER|FSETID|KILL|MKNOD|NET_BIND_SERVICE|NET_RAW|SETFCAP|SETGID|SETPCAP|SETUID|SYS_CHROOT)$/i;

/** The Compose key of each kind of share. */
export const shareKeys: Readonly<Record<string, string>> = {
  network: 'network_mode',
  ipc: 'ipc',
  pid: 'pid',
  volumes: 'volumes_from',
};

const when = (isPrivileged: boolean, key: string, what: string): Found =>
  isPrivileged ? [{ key, what }] : [];

const hostOptions = (labels: ReadonlyMap<string, string>): Found =>
  Object.entries(HostOptionLabel).flatMap(([key, name]) =>
    when(labels.has(name) && name !== HostOptionLabel.shmSize, key, `the label ${name}`),
  );

/** Without a name, the options go to the engine's default driver, which may be any driver. */
const logDriver = (driver: LogDriver | undefined): Found => {
  if (driver === undefined || localLogDrivers.has(driver.name)) return [];
  if (driver.name !== '')
    return [{ key: 'logging', what: 'a log driver that connects to an address' }];
  return [...driver.options.keys()].flatMap((name) =>
    when(!plainLogOption.test(name), 'logging', `the log option ${name}`),
  );
};

const fileModes = (key: string, files: readonly { readonly mode: number }[]): Found =>
  when(
    files.some(({ mode }) => mode > 0o777),
    key,
    'a setuid, setgid or sticky file mode',
  );

const securityOption = (value: string | boolean): Found =>
  when(value !== false && value !== '' && value !== 'default', 'security_opt', 'a security option');

const selinux = (value: string): Found => when(value !== '', 'security_opt', 'an SELinux option');

const isLocalTime = ({ type, source, readOnly, bindPropagation }: Mount): boolean =>
  type === MountType.bind && source === '/etc/localtime' && readOnly && bindPropagation === '';

const mountPrivileges = (mount: Mount): Found => [
  ...when(
    mount.type !== MountType.volume && mount.type !== MountType.tmpfs && !isLocalTime(mount),
    'volumes',
    `a bind mount of ${mount.source}`,
  ),
  ...violation(mountRules, mount),
];

const privilegeRules: Rules<Privileges> = {
  selinuxDisable: securityOption,
  selinuxUser: selinux,
  selinuxRole: selinux,
  selinuxType: selinux,
  selinuxLevel: selinux,
  seccompMode: securityOption,
  seccompProfile: (profile) => securityOption(profile.length > 0),
  apparmorMode: securityOption,
  noNewPrivileges: true,
};

const mountRules: Rules<Mount> = {
  // `mountPrivileges` checks it together with the source.
  type: true,
  source: true,
  target: true,
  readOnly: true,
  bindPropagation: true,
  volumeNoCopy: true,
  volumeLabels: true,
  volumeDriver: (driver) => when(driver !== '' && driver !== 'local', 'volumes', 'a volume driver'),
  volumeDriverOptions: (options) => when(options.size > 0, 'volumes', 'a volume option'),
  tmpfsSizeBytes: true,
  tmpfsMode: true,
  tmpfsOptions: (options) =>
    when(options.includes('dev') || options.includes('suid'), 'tmpfs', 'a tmpfs with dev or suid'),
  bindNonRecursive: true,
  bindCreateMountpoint: true,
  volumeSubpath: true,
  consistency: true,
};

const containerRules: Rules<ContainerSpec> = {
  image: true,
  labels: hostOptions,
  command: true,
  args: true,
  hostname: true,
  env: true,
  dir: true,
  user: true,
  groups: true,
  init: true,
  stopSignal: true,
  tty: true,
  openStdin: true,
  readOnly: true,
  mounts: (mounts) => mounts.flatMap(mountPrivileges),
  stopGracePeriodNs: true,
  healthcheck: true,
  hosts: true,
  dns: true,
  sysctls: (sysctls) => when(sysctls.size > 0, 'sysctls', 'a sysctl'),
  capabilityAdd: (added) =>
    added.flatMap((name) =>
      when(!defaultCapability.test(name), 'cap_add', `an added capability (${name})`),
    ),
  capabilityDrop: true,
  ulimits: true,
  oomScoreAdj: (score) => when(score < 0, 'oom_score_adj', 'a negative OOM score adjustment'),
  registryAuth: true,
  pushedImage: true,
  isolation: true,
  secrets: (files) => fileModes('secrets', files),
  configs: (files) => fileModes('configs', files),
  trees: (trees) =>
    when(
      trees.some(({ keepsSetId }) => keepsSetId),
      'volumes',
      'a file tree with a setuid or setgid file',
    ),
  privileges: (privileges) => violation(privilegeRules, privileges),
  hostOptions,
  // `sharingSetting` checks these two together with their labels.
  shares: true,
  hooks: true,
};

const taskRules: Rules<TaskSpec> = {
  container: (container) => violation(containerRules, container),
  isIsolated: true,
  limits: true,
  reservations: true,
  restart: true,
  placement: true,
  // The callers check them, because they have to look them up.
  networks: true,
  logDriver,
  forceUpdate: true,
  forceUpdateDigits: true,
  runtime: (runtime) => when(runtime !== '' && runtime !== 'container', 'runtime', 'a runtime'),
  swapBytes: true,
  memorySwappiness: true,
};

const serviceRules: Rules<ServiceSpec> = {
  name: true,
  labels: hostOptions,
  task: (task) => violation(taskRules, task),
  mode: true,
  update: true,
  rollback: true,
  endpoint: true,
  route: true,
  moreRoutes: true,
  volumes: true,
  operatorVolumes: true,
  operatorShares: true,
  barredProxies: true,
  hasLegacyNetworks: true,
  behaviours: true,
  fixedVips: true,
  scaling: true,
  rollout: true,
  oneOff: true,
  group: true,
};

/** Lists the settings of `spec` that reach into the host. Ignores networks. */
export function privilegesOf(spec: ServiceSpec): Found {
  // Shoal would move and restore the host's file as the service's data.
  const claimsLocalTime =
    spec.labels.get(VolumeLabel.paths)?.trim() &&
    spec.task?.container?.mounts.every((one) => !isPrivilegedMount(one));
  return [
    ...violation(serviceRules, spec),
    ...when(Boolean(claimsLocalTime), 'labels', `the label ${VolumeLabel.paths}`),
    ...sharingSetting(spec),
  ];
}

/** Names the first of `privilegesOf`. Undefined if there is none. */
export function privilegedSetting(spec: ServiceSpec): string | undefined {
  return privilegesOf(spec)[0]?.what;
}

/** True for a stack's service with which an operator's container may share a namespace or volumes. */
export function isOpenToOperators(view: StoreView, spec: ServiceSpec): boolean {
  if (!spec.labels.has(stackNamespaceLabel) || privilegedSetting(spec) !== undefined) return false;
  return (spec.task?.networks ?? []).every(({ target }) => {
    const network = view.network(asId<'network'>(target));
    return network !== undefined && isOverlay(network.spec);
  });
}

/** A client's spec has only the labels, and the spec of a task has neither labels nor a name. */
function sharingSetting({ name, labels, task }: ServiceSpec): Found {
  const { shares = [], hooks = [] } = task?.container ?? {};
  const stack = labels.get(stackNamespaceLabel);
  try {
    const ofHooks = [...hooks, ...parseHooks(labels)].flatMap(({ privileged, event }) =>
      when(privileged, event, 'a privileged hook'),
    );
    const ofShares = [...shares, ...parseShares(labels)].flatMap(
      ({ kind, mode, service, container }) => {
        const key = shareKeys[kind] ?? kind;
        if (mode === 'host') return [{ key, what: "the host's IPC namespace" }];
        const isInStack = name === '' || (stack !== undefined && service.startsWith(`${stack}_`));
        const what = `a namespace or volumes of ${service || container}, which is outside its stack,`;
        return when(container !== '' || (service !== '' && !isInStack), key, what);
      },
    );
    return [...ofHooks, ...ofShares];
  } catch (error) {
    if (!isShoalError(error)) throw error;
    return [{ key: 'labels', what: `an invalid label (${error.message})` }];
  }
}

/** As `privilegedSetting`, for one mount. */
export function isPrivilegedMount(mount: Mount): boolean {
  return mountPrivileges(mount).length > 0;
}

function violation<Message extends { readonly unknown?: Uint8Array }>(
  rules: Rules<Message>,
  message: Message | undefined,
): Found {
  if (message === undefined) return [];
  if ((message.unknown?.length ?? 0) > 0)
    return [{ key: 'deploy', what: 'a setting of a newer version' }];
  return Object.entries<true | ((value: never) => Found)>(rules).flatMap(([field, rule]) =>
    rule === true ? [] : rule(message[field as keyof Message] as never),
  );
}
