import { isShoalError } from '../../common/pure/errors.ts';
import { asId } from '../../common/pure/ids.ts';
import { isOverlay } from '../../common/pure/network-kinds.ts';
import { hostOptionLabels } from '../../common/pure/host-options.ts';
import {
  type ContainerSpec,
  type LogDriver,
  type Mount,
  MountType,
  type Privileges,
  type ServiceSpec,
  type TaskSpec,
} from '../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../proto/http/release-request.ts';
import type { StoreView } from '../store/view.ts';
import { parseHooks, parseShares } from './share-labels.ts';

/**
 * An allow-list with a rule for every field of a message: `true` allows any value, and a function returns what is not allowed about a
 * value. A new field does not compile until it has a rule.
 */
type Rules<Message> = {
  readonly [Field in Exclude<keyof Message, 'unknown'>]-?:
    | true
    | ((value: Message[Field]) => string | undefined);
};

/** Log drivers that write only where the engine chooses. The others connect to an address or a socket, as root on the host. */
const localLogDrivers: ReadonlySet<string> = new Set(['none', 'json-file', 'local', 'journald']);

/** Log options that name no address or path. */
const plainLogOption = /^(max-(size|file|buffer-size)|compress|mode|tag|(labels|env)(-regex)?)$/;

const when = (isPrivileged: boolean, what: string): string | undefined =>
  isPrivileged ? what : undefined;

const hostOptions = (labels: ReadonlyMap<string, string>): string | undefined => {
  const name = hostOptionLabels.find((label) => labels.has(label));
  return name === undefined ? undefined : `the label ${name}`;
};

/** Without a name, the options go to the engine's default driver, which may be any driver. */
const logDriver = (driver: LogDriver | undefined): string | undefined => {
  if (driver === undefined || localLogDrivers.has(driver.name)) return undefined;
  if (driver.name !== '') return 'a log driver that connects to an address';
  const option = [...driver.options.keys()].find((name) => !plainLogOption.test(name));
  return option === undefined ? undefined : `the log option ${option}`;
};

const fileModes = (files: readonly { readonly mode: number }[]): string | undefined =>
  when(
    files.some(({ mode }) => mode > 0o777),
    'a setuid, setgid or sticky file mode',
  );

const securityOption = (value: string | boolean): string | undefined =>
  when(value !== false && value !== '' && value !== 'default', 'a security option');

const selinux = (value: string): string | undefined => when(value !== '', 'an SELinux option');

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
  type: (type) => when(type !== MountType.volume && type !== MountType.tmpfs, 'a bind mount'),
  source: true,
  target: true,
  readOnly: true,
  bindPropagation: true,
  volumeNoCopy: true,
  volumeLabels: true,
  volumeDriver: (driver) => when(driver !== '' && driver !== 'local', 'a volume driver'),
  volumeDriverOptions: (options) => when(options.size > 0, 'a volume option'),
  tmpfsSizeBytes: true,
  tmpfsMode: true,
  tmpfsOptions: (options) =>
    when(options.includes('dev') || options.includes('suid'), 'a tmpfs with dev or suid'),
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
  mounts: (mounts) => mounts.map((mount) => violation(mountRules, mount)).find(Boolean),
  stopGracePeriodNs: true,
  healthcheck: true,
  hosts: true,
  dns: true,
  sysctls: (sysctls) => when(sysctls.size > 0, 'a sysctl'),
  capabilityAdd: (added) => when(added.length > 0, 'an added capability'),
  capabilityDrop: true,
  ulimits: true,
  oomScoreAdj: (score) => when(score < 0, 'a negative OOM score adjustment'),
  registryAuth: true,
  pushedImage: true,
  isolation: true,
  secrets: fileModes,
  configs: fileModes,
  trees: (trees) =>
    when(
      trees.some(({ keepsSetId }) => keepsSetId),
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
  limits: true,
  reservations: true,
  restart: true,
  placement: true,
  // The callers check them, because they have to look them up.
  networks: true,
  logDriver,
  forceUpdate: true,
  forceUpdateDigits: true,
  runtime: (runtime) => when(runtime !== '' && runtime !== 'container', 'a runtime'),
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
  volumes: true,
  operatorVolumes: true,
  operatorShares: true,
  hasLegacyNetworks: true,
  behaviours: true,
  fixedVips: true,
  scaling: true,
  rollout: true,
  oneOff: true,
  group: true,
};

/** Names the first setting of `spec` that reaches into the host, such as `a bind mount`. Undefined if there is none. Ignores networks. */
export function privilegedSetting(spec: ServiceSpec): string | undefined {
  return violation(serviceRules, spec) ?? sharingSetting(spec);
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
function sharingSetting({ name, labels, task }: ServiceSpec): string | undefined {
  const { shares = [], hooks = [] } = task?.container ?? {};
  const stack = labels.get(stackNamespaceLabel);
  try {
    if ([...hooks, ...parseHooks(labels)].some(({ privileged }) => privileged))
      return 'a privileged hook';
    for (const { mode, service, container } of [...shares, ...parseShares(labels)]) {
      if (mode === 'host') return "the host's IPC namespace";
      const isInStack = name === '' || (stack !== undefined && service.startsWith(`${stack}_`));
      if (container !== '' || (service !== '' && !isInStack))
        return `a namespace or volumes of ${service || container}, which is outside its stack,`;
    }
    return undefined;
  } catch (error) {
    if (!isShoalError(error)) throw error;
    return `an invalid label (${error.message})`;
  }
}

/** As `privilegedSetting`, for one mount. */
export function isPrivilegedMount(mount: Mount): boolean {
  return violation(mountRules, mount) !== undefined;
}

function violation<Message extends { readonly unknown?: Uint8Array }>(
  rules: Rules<Message>,
  message: Message | undefined,
): string | undefined {
  if (message === undefined) return undefined;
  if ((message.unknown?.length ?? 0) > 0) return 'a setting of a newer version';
  for (const [field, rule] of Object.entries<true | ((value: never) => string | undefined)>(
    rules,
  )) {
    const found = rule === true ? undefined : rule(message[field as keyof Message] as never);
    if (found !== undefined) return found;
  }
  return undefined;
}
