// Says what changed `shoal.*` labels mean: routes, a stop, and in a stack the keys that its Compose file has for them.
import { labelOfKey } from '../../../common/pure/labels/label-keys.ts';
import { filesLabel, serviceLabels, VerbLabel } from '../../../common/pure/labels/labels.ts';
import { isRouteLabel, labelsByRoute } from '../../../common/pure/routes/route-names.ts';
import { routesOf } from '../../../common/pure/routes/service-routes.ts';
import { listed, shortList } from '../../../common/pure/text/phrases.ts';
import { RouteTls, type HttpRoute, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { isStopped } from '../../store/replicas.ts';
import { keyChanges } from './key-changes.ts';

export const stopChange = 'is stopped';
export const startChange = 'starts again after its stop';

/** The labels that stand for a key of Compose. Each other one has a key in `x-shoal`. */
const composeKeys: Readonly<Record<string, string>> = {
  'shoal.depends-on': 'depends_on',
  'shoal.container.privileged': 'privileged',
  'shoal.container.devices': 'devices',
  'shoal.container.gpus': 'gpus',
  'shoal.container.shm-size': 'shm_size',
  'shoal.container.pid': 'pid',
  'shoal.share.network': 'network_mode',
  'shoal.share.ipc': 'ipc',
  'shoal.share.pid': 'pid',
  'shoal.share.volumes': 'volumes_from',
  'shoal.hooks.post-start': 'post_start',
  'shoal.hooks.pre-stop': 'pre_stop',
  'shoal.ports.address': 'ports',
  'shoal.health.startup': 'healthcheck',
  'shoal.restart.lost': 'restart',
  'shoal.vip': 'ipv4_address',
  'shoal.container-name': 'container_name',
  'shoal.dns.links': 'links',
  'shoal.files.owners': 'the owners of its files',
};

const keyOfLabel: ReadonlyMap<string, string> = new Map(
  [...labelOfKey].toReversed().map(([key, label]) => [label, key]),
);

/** False for a label that `labelChanges` describes. Outside a stack, the user has written the labels. */
export function isPlainLabel(label: string, spec: ServiceSpec, isInStack: boolean): boolean {
  if (isRouteLabel(label)) return routesOf(spec).length === 0;
  if (Object.values(VerbLabel).includes(label)) return false;
  return !isInStack || !serviceLabels.has(label);
}

export function labelChanges(
  before: ServiceSpec,
  after: ServiceSpec,
  isInStack: boolean,
): readonly string[] {
  const [old = [], now = []] = [before, after].map(({ labels, task }) =>
    [...labels, ...(task?.container?.labels ?? [])].filter(
      ([label]) => isInStack && serviceLabels.has(label) && !isRouteLabel(label),
    ),
  );
  const valueIn = (pairs: typeof old, label: string): string | undefined =>
    pairs.find(([one]) => one === label)?.[1];
  const compose = Object.entries(composeKeys).flatMap(([label, key]) =>
    valueIn(old, label) === valueIn(now, label) ? [] : `${key} changed`,
  );
  const isPulled = after.labels.has(VerbLabel.pull);
  return [
    ...(isStopped(before) === isStopped(after)
      ? []
      : [isStopped(after) ? stopChange : startChange]),
    ...routeChanges(before, after),
    ...compose,
    ...keyChanges('x-shoal', extensionKeys(old), extensionKeys(now)),
    ...(before.labels.has(VerbLabel.pull) === isPulled
      ? []
      : [isPulled ? 'the next deploy pulls its image' : 'its image is pulled']),
  ];
}

/** Such as `the route shop.example.com/admin, with a login`. */
export function routeText(route: HttpRoute): string {
  const { tls, guards } = route;
  const features = [
    tls === RouteTls.off ? [] : 'HTTPS',
    guards?.authSecret ? 'a password' : [],
    guards?.forwardAuth ? 'a login' : [],
    guards?.allow.length ? 'an allow list' : [],
  ].flat();
  return `the route ${siteOf(route)}${features.length > 0 ? `, with ${listed(features)}` : ''}`;
}

function routeChanges(before: ServiceSpec, after: ServiceSpec): readonly string[] {
  const old = new Map(routesOf(before).map((route) => [route.name, route]));
  const now = new Map(routesOf(after).map((route) => [route.name, route]));
  const keysOf = ({ labels }: ServiceSpec, name: string): [string, string][] =>
    [...(labelsByRoute(labels).get(name) ?? [])].map(([label, value]) => [
      keyOfLabel.get(label)?.slice('route.'.length) ?? label,
      value,
    ]);
  return [
    ...[...old].flatMap(([name, one]) => (now.has(name) ? [] : `removes the route ${siteOf(one)}`)),
    ...[...now].flatMap(([name, one]) =>
      old.has(name)
        ? keyChanges(`route ${siteOf(one)}:`, keysOf(before, name), keysOf(after, name))
        : `adds ${routeText(one)}`,
    ),
  ];
}

function siteOf({ hosts, path }: HttpRoute): string {
  if (hosts.length === 0) return 'for login checks';
  return shortList(hosts.map((host) => host + path.replace(/^\/$/, '')));
}

function extensionKeys(labels: readonly [string, string][]): [string, string][] {
  const described = [...Object.keys(composeKeys), ...Object.values(VerbLabel), filesLabel];
  return labels
    .filter(([label]) => !described.includes(label))
    .map(([label, value]) => [keyOfLabel.get(label) ?? label, value]);
}
