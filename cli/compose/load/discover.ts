// Finds a project's files, directory, variables, profiles and name from the flags and the environment.
import { dirname } from 'node:path/posix';

import { interpolate, type Variables } from './interpolate.ts';
import { resolvePath } from './posix-path.ts';
import type { Sources } from './sources.ts';
import { Problems, treeAt } from './tree.ts';

/** Compose's global flags, as commander names them. */
export interface ComposeOptions {
  readonly file?: readonly string[] | undefined;
  readonly projectName?: string | undefined;
  readonly envFile?: readonly string[] | undefined;
  readonly profile?: readonly string[] | undefined;
  readonly projectDirectory?: string | undefined;
  /** The services that a verb names. As in Compose, that enables their profiles. */
  readonly services?: readonly string[] | undefined;
}

export interface Discovery {
  readonly name: string;
  readonly isNamedByFolder: boolean;
  readonly files: readonly string[];
  readonly directory: string;
  readonly variables: Variables;
  readonly profiles: readonly string[];
}

const nameRule = 'lowercase letters, digits, - and _, and start with a letter or digit';
const mainNames = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];
const overrideNames = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml',
];

/** Returns undefined if there is no Compose file. */
export function discover(options: ComposeOptions, sources: Sources): Discovery | undefined {
  const { host } = sources;
  const absolute = (path: string): string =>
    path === '-' ? path : resolvePath(host.directory, path);
  const directoryOf = (files: readonly string[]): string => {
    const first = files.find((file) => file !== '-');
    return absolute(options.projectDirectory || (first === undefined ? '.' : dirname(first)));
  };
  const named = namedEnvFiles(options, host.variable).map(absolute);
  const withDotenv = (outer: Variables, directory: string): Variables => {
    const isDisabled = /^(?:1|t|true)$/i.test(host.variable('COMPOSE_DISABLE_ENV_FILE') ?? '');
    const path = resolvePath(directory, '.env');
    // A file that `--env-file` names wins over the stored variables, even if it is `.env`.
    sources.dotenvs.set(path, named.includes(path) ? 'file' : 'stored');
    const usual = !isDisabled && host.isFile(path) ? [path] : [];
    const values = sources.variables(
      (named.length > 0 ? named : usual).map((one) => ({ path: one })),
      outer,
      new Map(host.stored?.values),
    );
    return (name) => outer(name) ?? values.get(name);
  };

  // The first `.env` may name the Compose files, whose directory may have another.
  let files = (options.file ?? []).map(absolute);
  const start = directoryOf(files);
  const shell: Variables = (name) =>
    host.variable(name) ?? (name === 'PWD' ? host.directory : undefined);
  const early = withDotenv(shell, start);
  if (files.length === 0)
    files = split(early('COMPOSE_FILE'), early('COMPOSE_PATH_SEPARATOR') || ':').map(absolute);
  if (files.length === 0) files = searchUpwards(start, sources);
  if (files.length === 0) {
    sources.problems.error(
      undefined,
      `there is no compose.yaml in ${start} or above it; name a file with -f`,
    );
    return undefined;
  }
  const directory = directoryOf(files);
  const variables = directory === start ? early : withDotenv(early, directory);
  const chosen = chosenName(options.projectName, { files, variables }, sources);
  const name = chosen || folderName(directory, sources);
  return {
    name,
    isNamedByFolder: chosen === '',
    files,
    directory,
    variables: (key) => (key === 'COMPOSE_PROJECT_NAME' ? name : variables(key)),
    profiles: options.profile ?? split(variables('COMPOSE_PROFILES'), ','),
  };
}

/** The files that stand in for `.env`. */
export function namedEnvFiles({ envFile }: ComposeOptions, shell: Variables): readonly string[] {
  return envFile ?? split(shell('COMPOSE_ENV_FILES'), ',');
}

function split(list: string | undefined, separator: string): string[] {
  return (list ?? '')
    .split(separator)
    .map((item) => item.trim())
    .filter(Boolean);
}

function searchUpwards(directory: string, sources: Sources): string[] {
  const firstOf = (names: readonly string[]): string[] => {
    const found = names.filter((name) => sources.host.isFile(resolvePath(directory, name)));
    if (found.length > 1)
      sources.problems.warn(undefined, `found ${found.join(' and ')}; using the first`);
    return found.slice(0, 1).map((name) => resolvePath(directory, name));
  };
  const main = firstOf(mainNames);
  if (main.length > 0) return [...main, ...firstOf(overrideNames)];
  return directory === '/' ? [] : searchUpwards(dirname(directory), sources);
}

/** The name that a flag, a variable or a file gives the project, or an empty text. */
function chosenName(
  flag: string | undefined,
  { files, variables }: Pick<Discovery, 'files' | 'variables'>,
  sources: Sources,
): string {
  const chosen = flag || variables('COMPOSE_PROJECT_NAME');
  if (chosen) {
    const from = flag ? 'the project name' : 'COMPOSE_PROJECT_NAME';
    if (chosen !== asName(chosen))
      sources.problems.error(undefined, `${from} must have only ${nameRule}`);
    return chosen;
  }
  const declared = files
    // An escape can spell the key too.
    .filter((path) => sources.matches({ path }, /\bname\b|\\/))
    .flatMap((path) => sources.documents({ path }) ?? [])
    .map((document) => treeAt(document, 'name'))
    .findLast((tree) => tree?.value);
  // Its problems are reported when the whole file is read.
  const written = interpolate(
    declared?.origin.written ?? '',
    { file: '' },
    { variables, problems: new Problems() },
  );
  return asName(written ?? '');
}

function folderName(directory: string, sources: Sources): string {
  const name = asName(directory.slice(directory.lastIndexOf('/')));
  if (name === '')
    sources.problems.error(undefined, `give the project a name with -p; it may have ${nameRule}`);
  return name;
}

function asName(text: string): string {
  return text
    .toLowerCase()
    .replaceAll(/[^\w-]/g, '')
    .replace(/^[_-]+/, '');
}
