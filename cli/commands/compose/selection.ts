// Which services a verb acts on, and in which order.
import type { ComposeDependency, ComposeModel } from '../../compose/model.ts';
import { printable } from '../../render/text.ts';
import { CliError } from '../context.ts';

/** The `depends_on` of each service. */
export type Dependencies = ReadonlyMap<string, Readonly<Record<string, ComposeDependency>>>;

export function dependenciesOf(model: ComposeModel | undefined): Dependencies {
  return new Map(
    Object.entries(model?.services ?? {}).map(([name, { depends_on = {} }]) => [name, depends_on]),
  );
}

/**
 * The named services, or all of the project.
 * @throws CliError if the project lacks one
 */
export function namedIn(model: ComposeModel, names: readonly string[]): readonly string[] {
  const all = Object.keys(model.services);
  const unknown = names.find((name) => !all.includes(name));
  if (unknown === undefined) return names.length === 0 ? all : names;
  throw new CliError(printable(`no such service: ${unknown}: the project has ${all.join(', ')}`));
}

/** Adds the services that depend on one of `names` with `restart: true`. */
export function withRestarted(all: Dependencies, names: readonly string[]): ReadonlySet<string> {
  const found = new Set(names);
  for (const name of found)
    for (const [other, on] of all) if (on[name]?.restart === true) found.add(other);
  return found;
}
