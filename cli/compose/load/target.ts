// What a project's local files say about the cluster that it is meant for.
import { clusterNameRule, isClusterName } from '../../../common/pure/cluster-name.ts';
import { type ComposeOptions, discover, type Discovery } from './discover.ts';
import { interpolate } from './interpolate.ts';
import { describe, placeOf } from './load.ts';
import { type ComposeHost, Sources } from './sources.ts';
import { isScalar, type Origin, Problems, treeAt, type VariableRead } from './tree.ts';

export interface ProjectTarget {
  /** The value of `x-shoal.cluster`, and `FILE:LINE: KEY`. */
  readonly cluster?:
    | { readonly name: string; readonly place: string; readonly hasVariables: boolean }
    | undefined;
  /** The variable of the env files that would choose the daemon if the shell had it. */
  readonly setting: Setting | undefined;
  /** Why the cluster that the project names cannot be known. */
  readonly errors: readonly string[];
}

export interface Setting {
  readonly name: 'SHOAL_HOST' | 'SHOAL_CONTEXT';
  readonly value: string;
  readonly file: string;
  /** True for a `.env` that no flag names. */
  readonly isImplicit: boolean;
}

const fileVariables = ['COMPOSE_FILE', 'COMPOSE_PATH_SEPARATOR'];

/** Stored variables come from the cluster that is to be chosen, so they may only choose the project's files. */
export function loadTarget(options: ComposeOptions, given: ComposeHost): ProjectTarget {
  const { stored } = given;
  const kept = [...(stored?.values ?? [])].filter(([name]) => fileVariables.includes(name));
  const host = stored ? { ...given, stored: { ...stored, values: new Map(kept) } } : given;
  const sources = new Sources(host);
  const found = discover(options, sources);
  const known = { setting: settingsOf(sources)[0], errors: [] };
  // Parsing is slow, and a verb such as `compose -p NAME down` must work beside a broken file.
  const files =
    found?.files.filter((path) => sources.matches({ path }, /x-shoal/, /\bcluster["']?\s*:/)) ?? [];
  const parsed = files.map((path) => sources.documents({ path }));
  const declared = parsed
    .flatMap((documents) => documents ?? [])
    .map((document) => treeAt(document, 'x-shoal', 'cluster'))
    .findLast((tree) => tree !== undefined);
  const { errors, missing } = sources.problems;
  // An env file may require a stored variable. After any other error, a default could name the wrong cluster.
  if (parsed.includes(undefined) || (declared && errors.length > missing.size))
    return { ...known, errors: describe(errors, host) };
  if (found === undefined || declared?.value === undefined) return known;
  const text = isScalar(declared.value)
    ? (declared.origin.written ?? String(declared.value))
    : declared.value === null
      ? ''
      : '-';
  return {
    ...known,
    ...clusterOf(text, `${placeOf(declared.origin, host)}: x-shoal.cluster`, found),
  };
}

function clusterOf(
  text: string,
  place: string,
  { variables }: Discovery,
): Pick<ProjectTarget, 'cluster' | 'errors'> {
  const [problems, reads] = [new Problems(), new Array<VariableRead>()];
  const name = interpolate(text, { file: '' }, { variables, problems, reads })?.trim() ?? '';
  if (isClusterName(name))
    return { cluster: { name, place, hasVariables: reads.length > 0 }, errors: [] };
  const unset = [...new Set(reads.filter(({ value }) => !value).map((read) => read.name))];
  const cause =
    unset.length > 0
      ? `it needs a value for ${unset.join(', ')}, from the shell, .env or --env-file; a stored variable cannot choose the cluster`
      : (problems.errors[0]?.message ??
        (name === '' ? 'it is empty' : `the name of a cluster ${clusterNameRule}`));
  return { errors: [`${place}: ${cause}`] };
}

function settingsOf({ host, filled, dotenvs }: Sources): readonly Setting[] {
  const origins = new Map<string, Pick<Origin, 'envFile'>>();
  const files = [...filled].map((path) => ({ path }));
  const values = new Sources(host).variables(files, host.variable, new Map(), origins);
  return (['SHOAL_HOST', 'SHOAL_CONTEXT'] as const).flatMap((name) => {
    const [value, path = ''] = [values.get(name)?.trim(), origins.get(name)?.envFile];
    const file = placeOf({ file: path }, host);
    return value ? { name, value, file, isImplicit: dotenvs.get(path) === 'stored' } : [];
  });
}
