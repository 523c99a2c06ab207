// What a project's local files say about the cluster that it is meant for.
import { clusterNameRule, isClusterName } from '../../../common/pure/cluster/cluster-name.ts';
import { editDistance, nearWord } from '../../../common/pure/text/edit-distance.ts';
import { type ComposeOptions, discover, type Discovery } from './discover.ts';
import { interpolate } from './interpolate.ts';
import { describe, placeOf } from './load.ts';
import { type ComposeHost, Sources } from './sources.ts';
import {
  entriesOf,
  isScalar,
  type Origin,
  Problems,
  type Tree,
  treeAt,
  type VariableRead,
} from './tree.ts';

export interface ProjectTarget {
  /** The value of `x-shoal.cluster`, and `FILE:LINE: KEY`. `isSettled` is true if no env file could change it. */
  readonly cluster?:
    | { readonly name: string; readonly place: string; readonly isSettled: boolean }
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
  /** True for the project's own `.env`, which a flag or the shell may override. */
  readonly isImplicit: boolean;
}

type Assignments = ReadonlyMap<string, Omit<Setting, 'name'>>;

const fileVariables = ['COMPOSE_FILE', 'COMPOSE_PATH_SEPARATOR'];

/** Stored variables come from the cluster that is to be chosen, so they may only choose the project's files. */
export function loadTarget(options: ComposeOptions, given: ComposeHost): ProjectTarget {
  const { stored } = given;
  const kept = [...(stored?.values ?? [])].filter(([name]) => fileVariables.includes(name));
  const host = stored ? { ...given, stored: { ...stored, values: new Map(kept) } } : given;
  const sources = new Sources(host);
  const found = discover(options, sources);
  const assigned = assignmentsOf(sources);
  const known = { setting: settingOf(assigned), errors: [] };
  // Parsing is slow, so only the files that may have the key, however misspelt, are parsed.
  const files = (found?.files ?? [])
    .map((path) => ({ path }))
    .filter((file) => sources.matches(file, /\bx-/, /cl|uster/i));
  const documents = files.flatMap((file) => sources.documents(file) ?? []);
  // A verb such as `compose -p NAME down` must work beside any other broken file.
  const isBroken = files.some(
    (file) => !sources.documents(file) && sources.matches(file, /x-shoal/, /\bcluster["']?\s*:/),
  );
  const declared = documents
    .map((document) => treeAt(document, 'x-shoal', 'cluster'))
    .findLast((tree) => tree !== undefined);
  const [misspelt] = documents.flatMap(misspellingsIn);
  if (misspelt !== undefined)
    return {
      ...known,
      errors: [
        `${placeOf(misspelt, host)}: ${misspelt.key}: to name the project's cluster, write "x-shoal: { cluster: NAME }"`,
      ],
    };
  const { errors, missing } = sources.problems;
  // An env file may require a stored variable. After any other error, a default could name the wrong cluster.
  if (isBroken || (declared && errors.length > missing.size))
    return { ...known, errors: describe(errors, host) };
  if (found === undefined || declared?.value === undefined) return known;
  const text = isScalar(declared.value)
    ? (declared.origin.written ?? String(declared.value))
    : declared.value === null
      ? ''
      : '-';
  return {
    ...known,
    ...clusterOf(text, `${placeOf(declared.origin, host)}: x-shoal.cluster`, {
      ...found,
      host,
      assigned,
    }),
  };
}

/** A misspelt guard would send the project to the current context, so it is refused instead of ignored. */
function misspellingsIn(document: Tree): readonly Origin[] {
  return [...entriesOf(document)].flatMap(([outer, tree]) => {
    const [head = '', joined] = outer.split('.');
    if (editDistance(head, 'x-shoal') > 1) return [];
    const entries = joined === undefined ? [...entriesOf(tree)] : [[joined, tree] as const];
    return entries
      .filter(([key]) => nearWord(key, ['cluster']) && !(outer === 'x-shoal' && key === 'cluster'))
      .flatMap(([, { value, origin }]) => (isScalar(value) && !origin.isAnchor ? origin : []));
  });
}

function clusterOf(
  text: string,
  place: string,
  {
    variables,
    host,
    assigned,
  }: Discovery & { readonly host: ComposeHost; readonly assigned: Assignments },
): Pick<ProjectTarget, 'cluster' | 'errors'> {
  const problems = new Problems();
  const reads = new Array<VariableRead>();
  const name = interpolate(text, { file: '' }, { variables, problems, reads })?.trim() ?? '';
  // The shell wins, as for every variable. But a leftover export must not send a file's values to another cluster.
  for (const { name: variable, value } of reads) {
    const { file, isImplicit, value: written = value } = assigned.get(variable) ?? {};
    if (written !== value && !isImplicit)
      return {
        errors: [
          `${place}: the shell and ${file} give ${variable} different values: run "unset ${variable}", or use another file`,
        ],
      };
  }
  const isSettled = reads.every((read) => host.variable(read.name) !== undefined);
  if (isClusterName(name)) return { cluster: { name, place, isSettled }, errors: [] };
  const unset = [...new Set(reads.filter(({ value }) => !value).map((read) => read.name))];
  const cause =
    unset.length > 0
      ? `it needs a value for ${unset.join(', ')}, from the shell, .env or --env-file; a stored variable cannot choose the cluster`
      : (problems.errors[0]?.message ??
        (name === '' ? 'it is empty' : `the name of a cluster ${clusterNameRule}`));
  return { errors: [`${place}: ${cause}`] };
}

/** What the project's env files say themselves, whatever the shell overrides. */
function assignmentsOf({ host, filled, dotenvs }: Sources): Assignments {
  const origins = new Map<string, Pick<Origin, 'envFile'>>();
  const files = [...filled].map((path) => ({ path }));
  const values = new Sources(host).variables(files, host.variable, new Map(), origins);
  const entries = [...values].map(([name, value]) => {
    const path = origins.get(name)?.envFile ?? '';
    return [
      name,
      { value, file: placeOf({ file: path }, host), isImplicit: dotenvs.has(path) },
    ] as const;
  });
  return new Map(entries);
}

function settingOf(assigned: Assignments): Setting | undefined {
  const name = assigned.get('SHOAL_HOST')?.value.trim() ? 'SHOAL_HOST' : 'SHOAL_CONTEXT';
  const found = assigned.get(name);
  return found?.value.trim() ? { ...found, name, value: found.value.trim() } : undefined;
}
