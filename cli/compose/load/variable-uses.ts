// Which variables a loaded project uses, and where they conflict with the stored ones.
import type { Discovery } from './discover.ts';
import type { Sources } from './sources.ts';
import {
  entriesOf,
  itemsOf,
  textAt,
  textSize,
  type Tree,
  treeAt,
  type VariableRead,
} from './tree.ts';
import { usesOf } from './uses.ts';

export interface VariableUses {
  /** Each with the service's key that it fills, such as `command` or `environment.DEBUG`. */
  readonly reads: readonly (VariableRead & { readonly key: string })[];
  /** The local `env_file` of each name in the environment that comes from one. */
  readonly files: Readonly<Record<string, string>>;
  /** The files of `env_file` that are missing or empty. */
  readonly missingFiles: readonly string[];
  readonly dotenvFiles: readonly string[];
}

/** `tree` is the completed project, and `declared` still has its `env_file` keys. */
export function variableUses(
  name: string,
  { tree, declared }: Record<'tree' | 'declared', Tree>,
  { directory, variables }: Discovery,
  { host, derived, filled, dotenvs, problems }: Sources,
): VariableUses {
  const service = treeAt(tree, 'services', name);
  const reads = new Map<string, VariableUses['reads'][number]>();
  const add = (first: VariableRead, key: string): void => {
    const pending = [first];
    for (let read = pending.pop(); read !== undefined; read = pending.pop()) {
      const id = [key, read.name, read.fallback, read.value === undefined].join();
      problems.count('trace', service?.origin, 0.5 + textSize(id) + textSize(read.value) / 2);
      if (reads.has(id) || read.name === 'PWD') continue;
      reads.set(id, { ...read, key });
      for (const inner of derived.get(`${read.name}=${read.value}`)?.toReversed() ?? [])
        pending.push(inner);
    }
  };
  const visit = (part: Tree | undefined, key: string): void => {
    problems.count('trace', service?.origin, 0.1);
    for (const read of part?.origin.reads ?? []) add(read, key);
    for (const item of itemsOf(part)) visit(item, key);
    for (const [field, child] of entriesOf(part)) visit(child, key ? `${key}.${field}` : field);
  };
  visit(service, '');
  for (const { section, name: used } of service ? usesOf(service) : []) {
    if (section === 'services') continue;
    visit(treeAt(tree, section, used), section);
    // A secret without its variable is an error. The cluster must learn nothing about a local secret of a build.
    const from = textAt(tree, section, used, 'environment') ?? '';
    const isMounted = itemsOf(treeAt(service, section)).some(
      (one) => textAt(one, 'source') === used,
    );
    if (from !== '' && (isMounted || host.stored?.values.has(from) === true))
      add({ name: from, value: variables(from), isBare: true }, section);
  }
  // Another checkout has the same relative paths.
  const relative = (path: string): string => {
    const own = directory.split('/');
    const other = path.split('/');
    const shared = other.findIndex((part, at) => part !== own[at]);
    return [...own.slice(shared).map(() => '..'), ...other.slice(shared)].join('/');
  };
  const files = [...entriesOf(treeAt(service, 'environment'))].flatMap(([key, { origin }]) =>
    origin.envFile === undefined ? [] : [[key, relative(origin.envFile)] as const],
  );
  const paths = envFilesOf(treeAt(declared, 'services', name));
  const missingFiles = paths.filter((path) => !filled.has(path)).map(relative);
  const dotenvFiles = paths.filter((path) => dotenvs.has(path)).map(relative);
  return {
    reads: [...reads.values()],
    files: Object.fromEntries(files),
    missingFiles,
    dotenvFiles,
  };
}

function envFilesOf(service: Tree | undefined): string[] {
  return itemsOf(treeAt(service, 'env_file')).flatMap((entry) => textAt(entry, 'path') ?? []);
}

/** One sentence for each source that differs from the stored variables. It has no value. */
export function variableConflicts(
  declared: Tree,
  { variables }: Discovery,
  { host, shadowed, dotenvs }: Sources,
): string[] {
  // As under Compose, the shell and `--env-file` do not change what `env_file` passes on.
  const passed = [...entriesOf(treeAt(declared, 'services')).values()].flatMap(envFilesOf);
  const limit = passed.some((path) => dotenvs.get(path) === 'stored') ? ', except in env_file' : '';
  const stored = [...(host.stored?.values ?? [])];
  const bySource = Map.groupBy(stored, ([name, value]) => {
    if (name === 'COMPOSE_PROJECT_NAME') return '';
    if (variables(name) === value)
      return shadowed.has(name) ? 'stored variables override .env' : '';
    return `${host.variable(name) === undefined ? '--env-file' : 'the shell'} overrides stored variables${limit}`;
  });
  bySource.delete('');
  return [...bySource].map(([text, group]) => `${text}: ${group.map(([name]) => name).join(', ')}`);
}
