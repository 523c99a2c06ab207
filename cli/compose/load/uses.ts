import { entriesOf, itemsOf, type Origin, textAt, type Tree, treeAt } from './tree.ts';

export type ResourceSection = 'networks' | 'volumes' | 'secrets' | 'configs' | 'models';
export const resourceSections: readonly ResourceSection[] = [
  'networks',
  'volumes',
  'secrets',
  'configs',
  'models',
];

/** A service's reference to a resource or another service. */
export interface Use {
  readonly section: ResourceSection | 'services';
  readonly name: string;
  readonly origin: Origin;
  /** The dependency that the reference implies. */
  readonly implies?: { readonly restart: boolean };
}

export function usesOf(service: Tree): Use[] {
  const keys = (section: Use['section'], key: string): Use[] =>
    [...entriesOf(treeAt(service, key))]
      .filter(([, { value }]) => value !== undefined)
      .map(([name, { origin }]) => ({ section, name, origin }));
  const sources = (section: Use['section'], items: readonly Tree[]): Use[] =>
    items.flatMap((item) => {
      const source = treeAt(item, 'source');
      const name = textAt(source);
      return source && name ? [{ section, name, origin: source.origin }] : [];
    });
  const services = (
    trees: readonly (Tree | undefined)[],
    pattern: RegExp,
    restart: boolean,
  ): Use[] =>
    trees.flatMap((tree) => {
      const name = pattern.exec(textAt(tree) ?? '')?.[1];
      return tree && name
        ? [{ section: 'services', name, origin: tree.origin, implies: { restart } }]
        : [];
    });
  const list = (...path: string[]): readonly Tree[] => itemsOf(treeAt(service, ...path));
  const namespaces = ['network_mode', 'ipc', 'pid', 'uts', 'cgroup'].map((key) =>
    treeAt(service, key),
  );
  return [
    ...keys('networks', 'networks'),
    ...keys('models', 'models'),
    ...keys('services', 'depends_on'),
    ...sources(
      'volumes',
      list('volumes').filter((mount) => textAt(mount, 'type') === 'volume'),
    ),
    ...sources('secrets', [...list('secrets'), ...list('build', 'secrets')]),
    ...sources('configs', list('configs')),
    ...services(list('links'), /^([^:]+)/, true),
    ...services(namespaces, /^service:(.+)/, true),
    ...services(list('volumes_from'), /^(?!container:)([^:]+)/, false),
  ];
}
