import {
  ComposeLabel,
  filesLabel,
  RouteLabel,
  serviceLabels,
  VolumeLabel,
  labelWord,
  LoginLabel,
} from '../../../common/pure/labels/labels.ts';
import { loginsIn } from '../../../common/pure/routes/login-address.ts';
import type { JsonRecord } from '../../../common/pure/text/json.ts';
import { stackNamespaceLabel, type ReleaseService } from '../../../proto/http/release-request.ts';
import type { ComposeModel } from '../model.ts';
import { translateContainer } from './container.ts';
import { readExtension } from './extension.ts';
import { withErrorPages, withRouteSecret } from './files.ts';
import { isSet } from './findings.ts';
import { translateHostOptions, translateResources } from './host-options.ts';
import {
  translateDependencies,
  translateMode,
  translateRestart,
  translateRollouts,
  type Mode,
} from './lifecycle.ts';
import { translateMounts, type Mounts } from './mounts.ts';
import { objectName } from './names.ts';
import { translateAttachments, translateLinks, translatePorts } from './networks.ts';
import type { ServiceScope } from './scope.ts';
import { translateSharing } from './sharing.ts';
import {
  makesRoute,
  routeLabel,
  plainLabel,
  labelsByRoute,
} from '../../../common/pure/routes/route-names.ts';

type Labels = ReadonlyMap<string, string>;

const translatedKeys = `image build platform pull_policy entrypoint command environment labels
  container_name hostname user group_add working_dir init tty stdin_open read_only stop_signal
  stop_grace_period healthcheck logging restart scale deploy depends_on network_mode networks ports
  links extra_hosts dns dns_search dns_opt volumes tmpfs secrets configs privileged cap_add cap_drop
  security_opt sysctls ulimits pid shm_size devices gpus cpus mem_limit mem_reservation
  mem_swappiness memswap_limit pids_limit oom_score_adj ipc volumes_from post_start pre_stop
  external_links`;

const deployKeys = 'mode replicas labels endpoint_mode resources restart_policy placement';

/** Keys that change nothing in a running container, or that the loader has applied. */
const harmlessKeys = 'attach develop expose profiles env_file label_file x-shoal';

/** Keys without which a service would not work, and the values of each that are the default. */
const refusedKeys: Readonly<Record<string, readonly unknown[]>> = {
  runtime: ['runc'],
  uts: [],
  cgroup: ['private'],
  userns_mode: [],
  provider: [],
  models: [],
  credential_spec: [],
  use_api_socket: [],
  pre_start: [],
  umask: [0o022],
};

/** The tag that a service runs, and that its build gets. */
export function imageOf(stack: string, name: string, image: string | undefined): string {
  return image ?? `${stack}-${name}`.toLowerCase();
}

export function translateService(scope: ServiceScope): ReleaseService {
  const { model, name, service, place, labels, containerLabels } = scope;
  checkKeys(scope);
  const { deploy = {} } = service;
  const extension = readExtension(service['x-shoal'], place.at('x-shoal'));
  const given = Object.entries(service.labels ?? {});
  const own = new Map([
    ...given.filter(([label]) => serviceLabels.has(plainLabel(label))),
    ...Object.entries(deploy.labels ?? {}),
    ...withErrorPages(scope, extension.labels),
  ]);
  const mode = translateMode(scope, own);
  const { mounts, hasHome, hasData } = translateMounts(scope, own);
  const ports = translatePorts(scope);
  if (labels.has(ComposeLabel.portAddresses) && own.has(ComposeLabel.portAddresses))
    place
      .at('ports')
      .refused(`the label ${ComposeLabel.portAddresses} would replace their addresses: remove it`);
  const rollouts = mode.isJob ? '' : 'update_config rollback_config';
  place.at('deploy').ignoreOthers(deploy, `${deployKeys} ${rollouts}`);
  const Image = imageOf(model.name, name, service.image);
  const LinkAliases = translateLinks(scope);
  const TaskTemplate = {
    ContainerSpec: {
      ...translateContainer(scope, extension.hasTemplates),
      Image,
      Mounts: mounts,
      Labels: Object.fromEntries([
        ...given.filter(([label]) => !serviceLabels.has(plainLabel(label))),
        ...containerLabels,
        [stackNamespaceLabel, model.name],
      ]),
    },
    Networks: translateAttachments(scope),
    Resources: translateResources(scope),
    RestartPolicy: translateRestart(scope, mode),
    Placement: placementOf(scope),
    LogDriver: service.logging && {
      Name: service.logging.driver,
      Options: service.logging.options,
    },
  };
  translateHostOptions(scope);
  const isShared = translateSharing(scope);
  addLabels(scope, own, mode, { hasHome, hasData });
  addLoginRoutes(scope, own);
  const isAlone = isShared || occupiesNode(scope, ports);
  const order = hasData || isAlone ? 'stop-first' : 'start-first';
  const Spec = {
    Name: objectName(`${model.name}_${name}`),
    Labels: Object.fromEntries([
      ...labels,
      ...withLoginNames(model, withRouteSecret(model, own)),
      [stackNamespaceLabel, model.name],
      ['com.docker.stack.image', Image],
    ]),
    TaskTemplate,
    Mode: mode.json,
    ...(mode.isJob ? {} : translateRollouts(scope, order)),
    EndpointSpec: { Mode: deploy.endpoint_mode, Ports: ports },
  };
  return {
    Name: name,
    Spec,
    LinkAliases,
    DependsOn: translateDependencies(scope),
    Pull: service.pull_policy === 'always',
    Volumes: mounts.length === 0 ? undefined : volumeFacts(scope, own, hasData && !isAlone),
  };
}

/** True when a task holds something of its node that a second task could not get. */
function occupiesNode({ service, labels }: ServiceScope, ports: readonly JsonRecord[]): boolean {
  return (
    service.network_mode === 'host' ||
    labels.has(ComposeLabel.sticky) ||
    ports.some((port) => port['PublishMode'] === 'host') ||
    Boolean(service.deploy?.placement?.max_replicas_per_node)
  );
}

function volumeFacts(
  { facts, name, service }: ServiceScope,
  own: ReadonlyMap<string, string>,
  stopsOnlyForData: boolean,
): ReleaseService['Volumes'] {
  const { update_config: update, rollback_config: rollback } = service.deploy ?? {};
  const mounts = (service.volumes ?? [])
    .filter(({ type }) => type === 'bind')
    .flatMap((mount) => facts.projectMount(name, mount) ?? []);
  return {
    Declared: own.has(VolumeLabel.policy),
    DecideOrder: stopsOnlyForData && (update?.order ?? rollback?.order) === undefined,
    DataCopies: mounts.flatMap(({ dataCopy }) => dataCopy ?? []),
    Databases: mounts.flatMap(({ database }) => database ?? []),
  };
}

/** Adds the labels that depend on the service as a whole. `own` has the user's labels. */
function addLabels(
  { service, labels, containerLabels }: ServiceScope,
  own: ReadonlyMap<string, string>,
  mode: Mode,
  { hasHome, hasData }: Omit<Mounts, 'mounts'>,
): void {
  if (mode.replicas === undefined) labels.delete(ComposeLabel.sticky);
  if (hasHome && mode.replicas !== undefined)
    labels.set(VolumeLabel.policy, hasData && mode.replicas <= 1 ? 'exclusive' : 'shared');
  // By default, the first replica would get a home for its writable copy. The plan lets replicas share one that may hold data.
  else if (mode.replicas !== undefined && /(?:^|,)rw:/.test(containerLabels.get(filesLabel) ?? ''))
    labels.set(VolumeLabel.policy, 'per-node');
  if (mode.replicas === undefined) labels.delete(VolumeLabel.paths);
  if (service.container_name !== undefined)
    labels.set(ComposeLabel.containerName, service.container_name);
  if (!mode.isJob) labels.set(ComposeLabel.healthStartup, 'wait').set(ComposeLabel.ownName, 'true');
  const [onlyPort, ...morePorts] = new Set([
    ...(service.ports ?? []).map(({ target }) => String(target)),
    ...(service.expose ?? []).map((port) => port.replace(/^(\d+)(?:-\1)?(?:\/tcp)?$/i, '$1')),
  ]);
  for (const [name, route] of labelsByRoute(own))
    if (makesRoute(route) && /^\d+$/.test(onlyPort ?? '') && morePorts.length === 0)
      labels.set(routeLabel(RouteLabel.port, name), onlyPort ?? '');
}

function checkKeys({ service, place }: ServiceScope): void {
  const refused = Object.keys(refusedKeys);
  place.ignoreOthers(service, `${translatedKeys} ${harmlessKeys} ${refused.join(' ')}`);
  for (const [key, value] of Object.entries(service)) {
    const isGiven = value === 0 || isSet(value);
    if (refused.includes(key) && isGiven && refusedKeys[key]?.includes(value) !== true)
      place.at(key).refused('it is not supported on a cluster');
  }
  if (/^(?:daily|weekly|every_|refresh)/.test(service.pull_policy ?? ''))
    place.at('pull_policy').changed('the tag is looked up again only with --pull');
  if (service.pull_policy === 'never' && service.build === undefined)
    place.at('pull_policy').changed('a registry is asked unless the image is built or pushed');
}

function placementOf({ service }: ServiceScope): JsonRecord {
  const { constraints, preferences, max_replicas_per_node } = service.deploy?.placement ?? {};
  const [OS, Architecture] = service.platform?.split('/') ?? [];
  return {
    Constraints: constraints,
    Preferences: preferences?.map(({ spread }) => ({ Spread: { SpreadDescriptor: spread } })),
    MaxReplicas: max_replicas_per_node,
    Platforms: OS ? [{ OS, Architecture }] : undefined,
  };
}

/** Gives a login service of the project the name that it has in the cluster. */
function withLoginNames(model: ComposeModel, labels: Labels): Labels {
  const renamed = loginsIn(labels)
    .filter(({ service }) => Object.hasOwn(model.services, service))
    .map(({ label, service, port, path }): [string, string] => [
      label,
      `${objectName(`${model.name}_${service}`)}:${port}${path}`,
    ]);
  return new Map([...labels, ...renamed]);
}

/** The proxies reach a service only through a route, so each port that is asked and has none gets one without a host. */
function addLoginRoutes({ labels, askedPorts }: ServiceScope, own: Labels): void {
  const routed = [...labelsByRoute(new Map([...labels, ...own])).values()]
    .filter(makesRoute)
    .map((route) => Number(labelWord(route, RouteLabel.port)));
  for (const port of askedPorts.filter((one) => !routed.includes(one))) {
    labels.set(routeLabel(LoginLabel.authOnly, `auth-${port}`), 'true');
    labels.set(routeLabel(RouteLabel.port, `auth-${port}`), String(port));
  }
}
