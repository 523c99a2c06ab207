// Translates `network_mode`, `ipc`, `pid` and `volumes_from` where they name another container.
import { containerPathOf } from '../../../common/pure/volumes/image-volumes.ts';
import { ShareLabel } from '../../../common/pure/labels/labels.ts';
import type { ComposeModel, ComposeMount, ComposeService } from '../model.ts';
import { objectName } from './names.ts';
import type { ServiceScope } from './scope.ts';

const namespaces = [
  {
    key: 'network_mode',
    label: ShareLabel.network,
    modes: ['none'],
    plain: ['host', 'bridge', 'default'],
  },
  { key: 'ipc', label: ShareLabel.ipc, modes: ['host', 'shareable', 'none'], plain: ['private'] },
  { key: 'pid', label: ShareLabel.pid, modes: [], plain: ['host'] },
] as const;

/** The project's service that `service:NAME` or `container:NAME` means. */
function serviceAt(model: ComposeModel, reference = ''): string | undefined {
  const [type, name] = reference.split(':');
  if (type !== 'container') return type === 'service' ? name : undefined;
  return Object.entries(model.services).find(
    ([key, one]) => name === (one.container_name ?? `${model.name}-${key}-1`),
  )?.[0];
}

function volumeSources({
  volumes_from: entries = [],
}: ComposeService): { reference: string; mode: string }[] {
  return entries.map((entry) => {
    const [type, name, ...mode] = (
      entry.startsWith('container:') ? entry : `service:${entry}`
    ).split(':');
    return { reference: `${type}:${name}`, mode: mode.join(':') || 'rw' };
  });
}

/** The project's services of which `service` shares something. */
export function sharedNames(model: ComposeModel, service: ComposeService): string[] {
  const references = [
    ...namespaces.map(({ key }) => service[key]),
    ...volumeSources(service).map(({ reference }) => reference),
  ];
  return references.flatMap((reference) => serviceAt(model, reference) ?? []);
}

/** Gives each service the named volumes and the paths of its `volumes_from`, so that every rule for mounts sees them. The cluster adds the rest. */
export function withInheritedMounts(model: ComposeModel): ComposeModel {
  const known = new Map<string, readonly ComposeMount[]>();
  const mountsOf = (name = ''): readonly ComposeMount[] => {
    const service = model.services[name];
    if (service === undefined || known.has(name)) return known.get(name) ?? [];
    const { volumes: own = [], tmpfs = [] } = service;
    known.set(name, own);
    const byPath = new Map<string, ComposeMount>();
    for (const { reference, mode } of volumeSources(service))
      for (const mount of mountsOf(serviceAt(model, reference)))
        byPath.set(containerPathOf(mount.target), {
          ...mount,
          ...(mode === 'ro' && { read_only: true }),
        });
    for (const path of [
      ...own.map(({ target }) => target),
      ...tmpfs.map((text) => text.replace(/:.*/s, '')),
    ])
      byPath.delete(containerPathOf(path));
    const all = [...own, ...byPath.values().filter(({ source }) => Boolean(source))];
    known.set(name, all);
    return all;
  };
  const services = Object.entries(model.services).map(
    ([name, service]) =>
      [name, service.volumes_from ? { ...service, volumes: mountsOf(name) } : service] as const,
  );
  return { ...model, services: Object.fromEntries(services) };
}

/** Sets the labels. Returns true if two tasks of the service must not overlap: they would compete for a namespace, a port or data. */
export function translateSharing(scope: ServiceScope): boolean {
  const { model, name, service, place, labels } = scope;
  let isShared = false;
  for (const { key, label, modes, plain } of namespaces) {
    const value = service[key] ?? '';
    const isJoined = Object.values(model.services).some(
      (other) => serviceAt(model, other[key]) === name,
    );
    const joins = /^(?:service|container):[^:,]+$/.test(value);
    isShared ||= isJoined || joins;
    // `shareable` has no effect while nothing joins the task. Stored specs lack its label, which would replace their tasks.
    if (['', ...plain].includes(value) || (key === 'ipc' && value === 'shareable' && !isJoined))
      continue;
    const condition = service.depends_on?.[serviceAt(model, value) ?? '']?.condition;
    if (joins)
      labels.set(
        label,
        targetOf(model, value) + (condition === 'service_healthy' ? ':healthy' : ''),
      );
    else if (modes.some((mode) => mode === value)) labels.set(label, value);
    else
      place
        .at(key)
        .refused(`it must be ${[...plain, ...modes].join(', ')}, service:NAME or container:NAME`);
  }
  translateVolumesFrom(scope);
  return isShared || volumeSources(service).some(({ mode }) => mode === 'rw');
}

function translateVolumesFrom({ model, service, place, labels }: ServiceScope): void {
  const entries = volumeSources(service).map(({ reference, mode }, index) => {
    const here = place.at('volumes_from', index);
    const { secrets = [], configs = [] } = model.services[serviceAt(model, reference) ?? ''] ?? {};
    if (mode !== 'ro' && mode !== 'rw') here.refused('the mode must be ro or rw');
    if (secrets.length + configs.length > 0)
      here.changed('secrets and configs are not passed on: list them in this service too');
    return targetOf(model, reference) + (mode === 'ro' ? ':ro' : '');
  });
  if (entries.length > 0) labels.set(ShareLabel.volumes, entries.join(','));
}

function targetOf(model: ComposeModel, reference: string): string {
  const name = serviceAt(model, reference);
  return name === undefined ? reference : `service:${objectName(`${model.name}_${name}`)}`;
}
