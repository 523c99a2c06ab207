import { asId } from '../../../common/pure/ids.ts';
import { Capability } from '../../../common/pure/capabilities.ts';
import { ownersLabel, serviceLabels } from '../../../common/pure/labels.ts';
import { isEncrypted, isOverlay } from '../../../common/pure/network-kinds.ts';
import { fileReferences } from '../../../common/pure/file-references.ts';
import { needsFullTemplates } from '../../../common/pure/template/spec-templates.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { PublishMode, type ServiceSpec } from '../../../proto/gen/specs.ts';
import { meshCapabilities, sendsEncrypted } from '../../specs/mesh.ts';
import { hasFeature } from '../../store/levels.ts';
import type { NetworkRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { countNodes, type Filter } from './filter.ts';
import {
  hasContainerOptions,
  hasSharesOrHooks,
  hasTmpfsOptions,
} from '../../store/container-options.ts';
import { needsFileTrees } from '../../volumes/rules/assigned.ts';

const features: Readonly<Record<Capability, string>> = {
  secrets: 'secrets and configs',
  networks: 'service networks',
  overlay: 'overlay networks',
  encryption: 'encrypted networks',
  mesh: 'encryption of all traffic',
  paths: 'tests of paths',
  'proxy-rules': 'route rules without a restart of the proxy',
  labels: 'shoal.* labels',
  'container-options': 'privileges, swap, generic resources and shoal.container.* labels',
  sharing: 'shared namespaces, volumes_from and hooks',
  isolation: 'blocking outbound traffic',
  templates: 'Go templates',
  plugins: 'plugin lists',
  'probe-reports': 'probe reports',
  streams: 'streams between nodes',
  listeners: 'reports of listening ports',
  usage: 'usage reports',
  history: 'history',
  images: 'pushed images',
  'image-stores': 'mixed image stores',
  'image-archives': 'archives of pushed images',
  'image-fetches': 'fetching images ahead',
  volumes: 'volume moves',
  compose: 'port addresses and other Compose behaviours',
  'file-trees': 'file trees',
  'mount-owners': 'owners of project directories',
  floating: 'floating addresses',
  standbys: 'standbys of volumes',
  'standby-checks': 'comparing the copies of a standby',
  checkpoints: 'checkpoints',
  traffic: 'traffic reports',
  'route-probes': 'probes of routes',
  'route-guards': 'route guards',
  'default-route': 'the default route',
  'named-routes': 'named routes',
  'route-rules': 'the rules of routes',
  'held-requests': 'scale to zero',
  'image-proxies': 'images of stack tokens',
  'one-offs': 'one-off tasks',
};

/** The capabilities that a node needs to run a task of `spec`. */
export function neededCapabilities(view: StoreView, spec: ServiceSpec): readonly Capability[] {
  const { container, networks = [] } = spec.task ?? {};
  const needed: Capability[] = [];
  if ((container?.secrets.length ?? 0) + (container?.configs.length ?? 0) > 0)
    needed.push(Capability.secrets);
  if (networks.length > 0) needed.push(Capability.networks);
  const rows = networks.flatMap(({ target }) => view.network(asId<'network'>(target)) ?? []);
  if (rows.some((row) => isOverlay(row.spec))) needed.push(Capability.overlay);
  needed.push(...encryptionNeeds(view, spec, rows));
  if (container?.pushedImage === true) needed.push(Capability.images);
  if (needsFileTrees(view, spec)) needed.push(Capability.fileTrees);
  if (container?.labels.has(ownersLabel) === true) needed.push(Capability.mountOwners);
  if (hasContainerOptions(spec.task)) needed.push(Capability.containerOptions);
  if (hasSharesOrHooks(spec.task)) needed.push(Capability.sharing);
  if (spec.task?.isIsolated === true) needed.push(Capability.isolation);
  if (spec.barredProxies.length > 0) needed.push(Capability.imageProxies);
  // At cluster level 1, `shoal.*` labels have no effect, and older managers place such tasks on any
  // node.
  const labels = [...spec.labels.keys(), ...(container?.labels.keys() ?? [])];
  if (hasFeature(view, 'shoalLabels') && labels.some((name) => name.startsWith('shoal.')))
    needed.push(Capability.labels);
  if (
    hasTmpfsOptions(spec.task) ||
    spec.behaviours.keys().some((name) => serviceLabels.get(name)?.capability !== undefined)
  )
    needed.push(Capability.compose);
  const isTemplated = fileReferences(container).some(
    ({ kind, id }) =>
      view.row(kind === 'secret' ? Table.secrets : Table.configs, id)?.spec.templating,
  );
  if (isTemplated || needsFullTemplates(container, spec.labels)) needed.push(Capability.templates);
  return spec.oneOff === undefined ? needed : [...needed, Capability.oneOffs];
}

function encryptionNeeds(
  view: StoreView,
  spec: ServiceSpec,
  networks: readonly NetworkRow[],
): readonly Capability[] {
  const overlays = networks.filter((row) => isOverlay(row.spec));
  const isPublished = spec.endpoint?.ports.some((port) => port.publishMode === PublishMode.ingress);
  const crossesNodes = overlays.length > 0 || spec.route !== undefined || isPublished === true;
  if (crossesNodes && sendsEncrypted(view)) return meshCapabilities;
  return overlays.some((row) => isEncrypted(row.spec)) ? [Capability.encryption] : [];
}

/** Filter that accepts nodes that advertise `capability`. */
export function capabilityFilter(capability: Capability): Filter {
  /**
   * The first error reported by a rejected node. A node that reports none runs an older version.
   */
  let reason = '';
  return {
    kind: 'capability',
    isDynamic: false,
    check: (_demand, { row }) => {
      const { description } = row.status;
      if (description?.capabilities.includes(capability) === true) return true;
      if (capability === Capability.overlay) reason ||= description?.overlayError ?? '';
      if (capability === Capability.encryption) reason ||= description?.encryptionError ?? '';
      return false;
    },
    explain: (nodes) =>
      `${features[capability]} not supported on ${countNodes(nodes)}: ${reason || 'upgrade Shoal there'}`,
  };
}
