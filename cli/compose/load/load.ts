import type { ComposeModel, KeyPath } from '../model.ts';
import { Assembly } from './assemble.ts';
import { completeProject, profilesOf, withoutUnused } from './complete.ts';
import { checkConsistency } from './consistency.ts';
import { type ComposeOptions, discover, type Discovery } from './discover.ts';
import { settled } from './merge.ts';
import { project } from './project-keys.ts';
import { withoutEmptyKeys, childShape, free, type Shape } from './shape.ts';
import { type ComposeHost, Sources } from './sources.ts';
import {
  entriesOf,
  itemsOf,
  sizeOf,
  textAt,
  treeAt,
  isList,
  isMapping,
  type Origin,
  type Diagnostic,
  type Tree,
  type Mapping,
  type Plain,
  type Problems,
} from './tree.ts';
import { variableConflicts, variableUses, type VariableUses } from './variable-uses.ts';

const servicesMax = 1000;

export interface ComposeProject {
  readonly model: ComposeModel;
  /** The project directory, as an absolute path. */
  readonly directory: string;
  /** True if no flag, variable or file names the project. */
  readonly isNamedByFolder: boolean;
  /** `FILE:LINE` of a value of the model, or else of the nearest value that contains it. */
  readonly locate: (path: KeyPath) => string;
  /** True for a key of the top-level `x-shoal` that holds a YAML anchor in use. */
  readonly isAnchor: (path: KeyPath) => boolean;
  /** A variable of the shell or the env files, as `environment` of a secret or config names it. */
  readonly variable: (name: string) => string | undefined;
  /** True if a bind mount's source, which is absolute in the model, was written as a relative path. */
  readonly isRelativeSource: (path: string) => boolean;
  /** The sources that any service mounts for writing, also one whose profile is not active. */
  readonly writtenSources: readonly string[];
  /** The `image` of each service that has a `build`, whatever its profile. */
  readonly builtImages: readonly string[];
  /** The DNS names of each service, whatever its profile. */
  readonly names: ReadonlyMap<string, readonly string[]>;
  readonly variableUses: (service: string) => VariableUses;
  /** Sentences that name the stored variables which have another value elsewhere. */
  readonly conflicts: readonly string[];
}

/** Errors and warnings are lines of the form `FILE:LINE: KEY: MESSAGE`, and have no variable's value. */
export interface LoadResult {
  /** Undefined if there are errors. */
  readonly project: ComposeProject | undefined;
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
}

/** Loads a Compose project as Docker Compose does. */
export function loadCompose(options: ComposeOptions, host: ComposeHost): LoadResult {
  const sources = new Sources(host);
  const loaded = sources.problems.bounded(() => loadProject(options, sources));
  return { project: sources.problems.errors.length === 0 ? loaded : undefined, ...report(sources) };
}

/** Reads one file as Compose reads `.env`. Its values may refer to the `stored` ones. */
export function loadDotenv(
  path: string,
  host: ComposeHost,
  stored: ReadonlyMap<string, string>,
): Omit<LoadResult, 'project'> & { readonly values: ReadonlyMap<string, string> } {
  const sources = new Sources(host);
  const origins = new Map<string, Pick<Origin, 'reads'>>();
  const all = sources.variables([{ path }], host.variable, new Map(stored), origins);
  const values = new Map([...all].filter(([name]) => origins.has(name)));
  for (const [key, { reads = [] }] of origins) {
    const hasGap = reads.some(({ value, fallback }) => (value ?? fallback) === undefined);
    if (hasGap && stored.get(key) && stored.get(key) !== values.get(key))
      sources.problems.error(
        undefined,
        `${key} uses a variable that is not set, and would lose its stored value`,
      );
  }
  return { values, ...report(sources) };
}

/** Finds the names that the shell or the project's `.env` sets. The Compose file need not exist. */
export function localVariables(
  options: ComposeOptions,
  host: ComposeHost,
): { readonly has: (name: string) => boolean; readonly errors: readonly string[] } {
  const searched = new Sources(host);
  const sources = new Sources(host);
  const variables = discover(options, searched)?.variables ?? host.variable;
  const files = [...searched.dotenvs.keys()].flatMap((path) => (host.isFile(path) ? { path } : []));
  // A line may require a variable that is stored, or about to be.
  const values = sources.variables(files, () => 'set');
  return { has: (name) => values.has(name) || variables(name) !== undefined, ...report(sources) };
}

/** The variables that the project requires with `${NAME:?}`, and that have no value. */
export function missingVariables(options: ComposeOptions, host: ComposeHost): readonly string[] {
  const sources = new Sources(host);
  sources.problems.bounded(() => loadProject(options, sources));
  return [...sources.problems.missing];
}

/** All unset variables share one warning. */
function report({
  problems: { errors, warnings, unset },
  host,
}: Sources): Omit<LoadResult, 'project'> {
  const [first] = unset.values();
  const names = [...unset.keys()].join(', ');
  const folded =
    unset.size > 1
      ? { message: `${unset.size} variables are not set, so they are empty: ${names}` }
      : first && { ...first, message: `the variable ${names} is not set, so it is empty` };
  return {
    errors: describe(errors, host),
    warnings: describe(warnings.concat(folded ?? []), host),
  };
}

/** Finds only the project's name, so that its other variables and files need not exist. */
export function loadName(
  options: ComposeOptions,
  host: ComposeHost,
): {
  readonly found: Pick<Discovery, 'name' | 'isNamedByFolder' | 'directory'> | undefined;
  /** The name in spite of errors, which stored variables may resolve. */
  readonly guess: string | undefined;
  readonly errors: readonly string[];
} {
  const sources = new Sources(host);
  const found = discover(options, sources);
  const { errors } = sources.problems;
  return {
    found: errors.length === 0 ? found : undefined,
    guess: found?.name,
    errors: describe(errors, host),
  };
}

function loadProject(options: ComposeOptions, sources: Sources): ComposeProject | undefined {
  const { problems, host } = sources;
  const found = discover(options, sources);
  if (found === undefined) return undefined;
  if (host.stored !== undefined && host.stored.stack !== found.name)
    problems.error(
      undefined,
      `the stored variables of ${host.stored.stack} give the project another name: choose the stack with -p`,
    );
  const assembly = new Assembly(sources);
  const merged = assembly.read(
    found.files.map((path) => ({ path })),
    { ...found, includers: [] },
  );
  if (!assembly.isWhole) return undefined;
  if (merged === undefined || [...entriesOf(merged).keys()].every((key) => key === 'version')) {
    problems.error({ file: found.files[0] ?? '' }, 'the file is empty');
    return undefined;
  }
  problems.count('merged', { file: merged.origin.file }, sizeOf(merged));
  const declared = withoutEmptyKeys(settled(merged), project, problems);
  const services = entriesOf(treeAt(declared, 'services'));
  if (services.size > servicesMax) {
    problems.error(
      { file: merged.origin.file },
      `the project has more than ${servicesMax} services`,
    );
    return undefined;
  }
  const profiles = [...found.profiles, ...profilesOf(declared, options.services ?? [])];
  const complete = completeProject(declared, { ...found, profiles }, sources);
  problems.count('model', { file: merged.origin.file }, sizeOf(complete));
  checkConsistency(complete, services, problems);
  const tree = withoutUnused(complete);
  const usesOf = (name: string): VariableUses =>
    variableUses(name, { tree, declared }, found, sources);
  // Tracing the variables counts towards the limit, so it cannot wait until a caller asks.
  const uses = new Map(services.keys().map((name) => [name, usesOf(name)]));
  return {
    model: presentTree(tree, project, problems) as unknown as ComposeModel,
    directory: found.directory,
    isNamedByFolder: found.isNamedByFolder,
    builtImages: [...services.values()].flatMap(
      (one) => (treeAt(one, 'build') && textAt(one, 'image')) ?? [],
    ),
    names: dnsNames(declared, found.name),
    locate: (path) => placeOf(nearestOrigin(tree, path), host),
    isAnchor: (path) => treeAt(tree, ...path)?.origin.isAnchor === true,
    variable: (name) => found.variables(name) ?? assembly.includedVariables.get(name),
    variableUses: (name) => uses.get(name) ?? usesOf(name),
    conflicts: variableConflicts(declared, found, sources),
    isRelativeSource: (path) => assembly.relativeSources.has(path),
    writtenSources: [...services.values()]
      .flatMap((service) => itemsOf(treeAt(service, 'volumes')))
      .filter((mount) => textAt(mount, 'read_only') !== 'true')
      .flatMap((mount) => textAt(mount, 'source') ?? []),
  };
}

function dnsNames(declared: Tree, stack: string): ComposeProject['names'] {
  const namesOf = (name: string, service: Tree): readonly string[] => [
    name,
    textAt(service, 'container_name') ?? `${stack}-${name}-1`,
    ...[...entriesOf(treeAt(service, 'networks')).values()]
      .flatMap((network) => itemsOf(treeAt(network, 'aliases')))
      .concat(treeAt(service, 'hostname') ?? [])
      .flatMap((one) => textAt(one) || []),
  ];
  const services = [...entriesOf(treeAt(declared, 'services'))];
  return new Map(services.map(([name, service]) => [name, namesOf(name, service)]));
}

function nearestOrigin(tree: Tree, path: KeyPath): Origin {
  return treeAt(tree, ...path)?.origin ?? nearestOrigin(tree, path.slice(0, -1));
}

/** Files below the working directory have relative paths. */
export function placeOf({ file = '', line }: Partial<Origin>, { directory }: ComposeHost): string {
  const name = file.startsWith(`${directory}/`) ? file.slice(directory.length + 1) : file;
  return `${file === '-' ? 'standard input' : name}${line === undefined ? '' : `:${line}`}`;
}

/** Lists the problems by file, in the order of their lines. */
export function describe(problems: readonly Diagnostic[], host: ComposeHost): string[] {
  return [...Map.groupBy(problems, ({ file }) => file).values()]
    .flatMap((group) => group.sort((left, right) => (left.line ?? 0) - (right.line ?? 0)))
    .map((problem) =>
      [placeOf(problem, host), problem.key, problem.message].filter(Boolean).join(': '),
    );
}

/** Converts a merged tree to the model's data, with defaults. Reports required keys that no file gave. */
function presentTree(tree: Tree, shape: Shape, problems: Problems): Plain {
  const { value } = tree;
  let plain: Plain;
  if (isList(value)) plain = value.map((item) => presentTree(item, shape.item ?? free, problems));
  else if (isMapping(value)) {
    for (const key of shape.required ?? [])
      if (!value.has(key)) problems.error(tree.origin, `it needs the key "${key}"`);
    plain = presentEntries(value, shape, problems);
  } else plain = typeof value === 'bigint' ? Number(value) : value;
  return plain === undefined || shape.present === undefined ? plain : shape.present(plain);
}

function presentEntries(entries: Mapping, shape: Shape, problems: Problems): Plain {
  const shown = new Map(Object.entries(shape.defaults ?? {}));
  for (const [key, child] of entries) {
    const known = childShape(shape, key) ?? free;
    const value = presentTree(child, known, problems);
    if (value === undefined) continue;
    if (shape.fields === undefined || known.keepsZero === true || !isZero(value, known))
      shown.set(key, value);
    else if (typeof value === 'boolean') shown.delete(key);
  }
  return Object.fromEntries(shown);
}

function isZero(value: Plain, shape: Shape): boolean {
  if (typeof value !== 'object' || value === null) return !value;
  return shape.fields === undefined && Object.keys(value).length === 0;
}
