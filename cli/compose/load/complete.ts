// Adds what a project's files leave implied, and drops what its profiles do not use.
import { routeSecretsIn } from '../../../common/pure/routes/route-secret-name.ts';
import type { Discovery } from './discover.ts';
import type { Variables } from './interpolate.ts';
import { references, type Sources } from './sources.ts';
import {
  entriesOf,
  isMapping,
  itemsOf,
  mapChildren,
  type Origin,
  type Plain,
  textAt,
  type Tree,
  treeAt,
  treeOf,
  withEntry,
} from './tree.ts';
import { type ResourceSection, resourceSections, usesOf } from './uses.ts';

/** Returns the enabled services in their final form, and every resource with its name. */
export function completeProject(tree: Tree, found: Discovery, sources: Sources): Tree {
  const enabled = [...entriesOf(treeAt(tree, 'services'))]
    .filter(([, service]) => isMapping(service.value) && isEnabled(service, found.profiles))
    .map(([name, service]) => [name, completeService(service, name, found, sources)] as const);
  let result = withEntry(tree, 'services', { origin: tree.origin, value: new Map(enabled) });
  result = withEntry(
    withEntry(result, 'version', undefined),
    'name',
    treeOf(found.name, treeAt(tree, 'name')?.origin ?? tree.origin),
  );
  result = change(withDefault(result, 'networks', {}), 'networks', (all) =>
    withDefault(all, 'default', {}),
  );
  for (const section of resourceSections.filter((name) => name !== 'models')) {
    result = change(result, section, (all) =>
      mapChildren(all, (one, key) =>
        isMapping(one.value)
          ? withDefault(
              one,
              'name',
              textAt(one, 'external') === 'true' ? key : `${found.name}_${key}`,
            )
          : one,
      ),
    );
  }
  return result;
}

/** The entries in which a service can name the secrets of its routes, as labels. */
function labelsOf(service: Tree): (readonly [string, string])[] {
  const read = (tree: Tree | undefined, prefix = ''): (readonly [string, string])[] =>
    [...entriesOf(tree)].map(([key, value]) => [
      (prefix + key).replace(/^route\./, 'shoal.http.'),
      textAt(value) ?? '',
    ]);
  const route = treeAt(service, 'x-shoal', 'route');
  const places = [['x-shoal'], ['labels'], ['deploy', 'labels']];
  return [
    ...[route, ...itemsOf(route)].flatMap((one) => read(one, 'route.')),
    ...places.flatMap((keys) => read(treeAt(service, ...keys))),
  ];
}

/** Drops the resources that no service uses. Unlike Compose, it keeps a secret that a route names. */
export function withoutUnused(tree: Tree): Tree {
  const uses = [...entriesOf(treeAt(tree, 'services')).values()].flatMap((service) => [
    ...usesOf(service),
    ...routeSecretsIn(labelsOf(service)).map(({ name }) => ({ section: 'secrets', name })),
  ]);
  const prune = (result: Tree, section: ResourceSection): Tree => {
    const used = new Set(uses.filter((use) => use.section === section).map((use) => use.name));
    return change(result, section, (all) => ({
      ...all,
      value: new Map([...entriesOf(all)].filter(([name]) => used.has(name))),
    }));
  };
  return resourceSections.reduce(prune, tree);
}

/** The profiles of the services with these names. */
export function profilesOf(tree: Tree, names: readonly string[]): string[] {
  return names
    .flatMap((name) => itemsOf(treeAt(tree, 'services', name, 'profiles')))
    .flatMap((profile) => textAt(profile) ?? []);
}

function isEnabled(service: Tree, active: readonly string[]): boolean {
  const profiles = itemsOf(treeAt(service, 'profiles')).map((profile) => textAt(profile));
  return profiles.length === 0 || active.some((name) => name === '*' || profiles.includes(name));
}

function completeService(given: Tree, name: string, found: Discovery, sources: Sources): Tree {
  let service = withLabelFiles(withEnvironment(given, found.variables, sources), sources);
  const hasNetwork = entriesOf(treeAt(service, 'networks')).size > 0;
  if (!hasNetwork && !has(service, 'network_mode') && !has(service, 'provider'))
    service = withEntry(service, 'networks', treeOf({ default: null }, service.origin));
  service = change(withContext(service, found.directory), 'build', (build) => {
    const resolved = change(build, 'args', (all) =>
      mapChildren(all, (arg, key) =>
        arg.value === null ? lookedUp(arg, key, found.variables(key)) : arg,
      ),
    );
    return has(build, 'dockerfile_inline')
      ? resolved
      : withDefault(resolved, 'dockerfile', 'Dockerfile');
  });
  service = change(service, 'secrets', (all) =>
    mapChildren(all, (use) => withDefault(use, 'target', `/run/secrets/${textAt(use, 'source')}`)),
  );
  const scale = treeAt(service, 'scale');
  service = change(service, 'deploy', (deploy) =>
    has(deploy, 'replicas') ? deploy : withEntry(deploy, 'replicas', scale),
  );
  const image = textAt(service, 'image') ?? `${found.name}-${name}`;
  service = change(service, 'pre_start', (all) =>
    mapChildren(all, (hook) => withDefault(hook, 'image', image)),
  );
  const implied = usesOf(service).filter(({ implies }) => implies !== undefined);
  if (implied.length === 0) return service;
  return change(withDefault(service, 'depends_on', {}), 'depends_on', (all) => {
    const value = new Map(entriesOf(all));
    for (const { name: other, origin, implies } of implied)
      if (value.get(other)?.value === undefined)
        value.set(other, treeOf({ condition: 'service_started', ...implies }, origin));
    return { ...all, value };
  });
}

/** A build without a context has the directory of its project. */
export function withContext(service: Tree, directory: string): Tree {
  return change(service, 'build', (build) => withDefault(build, 'context', directory));
}

/** Looks up the variables of `environment` that have no value. */
export function withVariables(service: Tree, variables: Variables): Tree {
  return change(service, 'environment', (all) =>
    mapChildren(all, (one, name) =>
      one.value === null ? lookedUp(one, name, variables(name) ?? null) : one,
    ),
  );
}

function lookedUp(tree: Tree, name: string, value: string | null | undefined): Tree {
  return {
    ...tree,
    value,
    origin: { ...tree.origin, reads: [{ name, value: value ?? undefined, isBare: true }] },
  };
}

function withEnvironment(service: Tree, variables: Variables, sources: Sources): Tree {
  const resolved = withVariables(service, variables);
  const files = itemsOf(treeAt(service, 'env_file')).flatMap((entry) =>
    references(treeAt(entry, 'path'))
      .filter(({ path }) => textAt(entry, 'required') !== 'false' || sources.hasEnvFile(path))
      .map((file) => ({ ...file, isRaw: textAt(entry, 'format') === 'raw' })),
  );
  const origins = new Map<string, Pick<Origin, 'reads' | 'envFile'>>();
  const values = sources.variables(
    files,
    (name) => variables(name) ?? textAt(resolved, 'environment', name),
    new Map(),
    origins,
  );
  return withEntry(
    underlay(resolved, 'environment', { values, origins }, treeAt(service, 'env_file')),
    'env_file',
    undefined,
  );
}

function withLabelFiles(service: Tree, sources: Sources): Tree {
  const files = treeAt(service, 'label_file');
  return underlay(
    service,
    'labels',
    { values: sources.variables(references(files), () => undefined) },
    files,
  );
}

/** Adds those of `values` that the mapping at `key` lacks. They have the origin of `from`. */
function underlay(
  service: Tree,
  key: string,
  {
    values,
    origins,
  }: { values: ReadonlyMap<string, string>; origins?: ReadonlyMap<string, Partial<Origin>> },
  from: Tree | undefined,
): Tree {
  if (from === undefined) return service;
  const own = treeAt(service, key);
  const entries = new Map<string, Tree>();
  for (const name of (origins ?? values).keys())
    entries.set(name, {
      value: values.get(name),
      origin: { ...from.origin, ...origins?.get(name) },
    });
  for (const [name, child] of entriesOf(own))
    if (child.value !== undefined) entries.set(name, child);
  return withEntry(service, key, { value: entries, origin: (own ?? from).origin });
}

function has(tree: Tree, key: string): boolean {
  return treeAt(tree, key)?.value !== undefined;
}

function withDefault(tree: Tree, key: string, value: Plain): Tree {
  return has(tree, key) ? tree : withEntry(tree, key, treeOf(value, tree.origin));
}

/** Replaces the list or mapping at `key`, if there is one. */
function change(tree: Tree, key: string, replace: (child: Tree) => Tree): Tree {
  const child = treeAt(tree, key);
  return !child?.value ? tree : withEntry(tree, key, replace(child));
}
