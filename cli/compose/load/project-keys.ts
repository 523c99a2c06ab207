// The top-level keys of a Compose file, as the Compose specification defines them.
import { mergeTrees } from './merge.ts';
import { service } from './service-keys.ts';
import { free, type Reading, type Shape } from './shape.ts';
import {
  entriesOf,
  isMapping,
  itemsOf,
  mapChildren,
  refuse,
  textAt,
  type Tree,
  treeAt,
  treeOf,
  withEntry,
} from './tree.ts';
import {
  anyText,
  flag,
  integer,
  kept,
  labels,
  listOf,
  localPath,
  oneOrMore,
  options,
  path,
  text,
  withShortForm,
} from './values.ts';

/** A mapping from the names of services or resources. */
function section(entry: Shape): Shape {
  const refine = (tree: Tree, { problems }: Reading): Tree => {
    for (const [name, { origin }] of entriesOf(tree))
      if (!/^[\w.-]+$/.test(name))
        problems.error(origin, 'a name may have only letters, digits and _.-');
    return tree;
  };
  return { entry, refine };
}

/** A network, volume, secret or config. */
function resource(fields: Readonly<Record<string, Shape>>): Shape {
  return {
    fields: { name: text, external: { ...flag, fields: { name: text } }, labels, ...fields },
    expand: (tree) => (tree.value === null ? treeOf({}, tree.origin) : tree),
    refine: withPlainExternal,
  };
}

/** Rewrites the older form `external: { name }`. */
function withPlainExternal(tree: Tree): Tree {
  const external = treeAt(tree, 'external');
  if (!isMapping(external?.value)) return tree;
  const name = treeAt(external, 'name') ?? treeAt(tree, 'name');
  if ((textAt(tree, 'name') ?? name?.value) !== name?.value)
    refuse('name and external.name differ; keep only name');
  return withEntry(withEntry(tree, 'name', name), 'external', treeOf(true, external.origin));
}

/** A later file replaces the list of pools. A pool with the same subnet keeps its other keys. */
function mergePools(earlier: Tree, later: Tree): Tree | undefined {
  const bySubnet = new Map(itemsOf(earlier).map((pool) => [textAt(pool, 'subnet'), pool]));
  if (later.value === null) return undefined;
  return mapChildren(later, (pool) => mergeTrees(bySubnet.get(textAt(pool, 'subnet')), pool, free));
}

const network: Shape = {
  ...resource({
    driver: text,
    driver_opts: options,
    ipam: {
      fields: {
        driver: text,
        config: {
          item: { fields: { subnet: text, ip_range: text, gateway: text, aux_addresses: options } },
          merge: mergePools,
        },
        options,
      },
    },
    internal: flag,
    enable_ipv4: kept(flag),
    enable_ipv6: kept(flag),
    attachable: flag,
  }),
  defaults: { ipam: {} },
};

const volume: Shape = {
  ...resource({ driver: text, driver_opts: options }),
  refine: (tree, reading) => withLocalDevice(withPlainExternal(tree), reading),
};

/** A local volume that binds a directory may name it by a relative path. */
function withLocalDevice(tree: Tree, reading: Reading): Tree {
  const given = treeAt(tree, 'driver_opts');
  const device = treeAt(given, 'device');
  const isBind = textAt(tree, 'driver') === 'local' && textAt(given, 'o') === 'bind';
  if (!isBind || given === undefined || typeof device?.value !== 'string') return tree;
  const absolute = { ...device, value: localPath(device.value, reading) };
  return withEntry(tree, 'driver_opts', withEntry(given, 'device', absolute));
}

const fileFields = { file: path, environment: text, template_driver: text };

const include = withShortForm(
  {
    fields: {
      path: oneOrMore(listOf(path)),
      env_file: oneOrMore(listOf(path)),
      project_directory: path,
    },
  },
  (file) => ({ path: file }),
);

export const project: Shape = {
  fields: {
    version: anyText,
    name: text,
    include: listOf(include),
    services: kept(section(service)),
    // A deploy refuses jobs, so their keys are not checked.
    jobs: section(free),
    networks: { entry: network },
    volumes: section(volume),
    secrets: section(resource({ ...fileFields, driver: text, driver_opts: options })),
    configs: section(resource({ ...fileFields, content: kept(text) })),
    models: section({
      fields: { name: text, model: text, context_size: integer, runtime_flags: listOf(text) },
      required: ['model'],
    }),
  },
};
