import { dependsOnLabel, labelRule } from '../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../proto/gen/specs.ts';
import { stackNamespaceLabel } from '../../proto/http/release-request.ts';

/** One entry of `shoal.depends-on`. */
export interface Dependency {
  /** The full name of the service, including the stack's prefix. */
  readonly name: string;
  readonly condition: 'started' | 'healthy' | 'completed';
}

/** Bounds the work of checking one service's dependencies. */
const dependenciesMax = 64;
const entryPattern = /^([a-z0-9][\w-]{0,62})\s*(?::\s*(started|healthy|completed))?$/i;

/**
 * Parses `shoal.depends-on=db:healthy,migrate:completed`. An entry without a condition means
 * `healthy`. Returns an error message for a bad value.
 */
export function parseDependencies({ labels }: ServiceSpec): readonly Dependency[] | string {
  const value = labels.get(dependsOnLabel)?.trim() ?? '';
  if (value === '') return [];
  const entries = value.split(',', dependenciesMax + 1).map((entry) => entry.trim());
  if (entries.length > dependenciesMax)
    return `label ${dependsOnLabel} names more than ${dependenciesMax} services`;
  const stack = labels.get(stackNamespaceLabel) ?? '';
  const dependencies: Dependency[] = [];
  for (const entry of entries) {
    const [, name, condition] = entryPattern.exec(entry) ?? [];
    if (name === undefined)
      return `invalid entry ${JSON.stringify(entry.slice(0, 100))} in label ${dependsOnLabel}: ${labelRule(dependsOnLabel)}`;
    dependencies.push({
      name: stack === '' ? name : `${stack}_${name}`,
      condition: (condition?.toLowerCase() ?? 'healthy') as Dependency['condition'],
    });
  }
  return dependencies;
}

/** The dependencies of a service. An older release stored the label unchecked, so a bad value counts as absent. */
export function dependenciesOf(spec: ServiceSpec): readonly Dependency[] {
  const parsed = parseDependencies(spec);
  return typeof parsed === 'string' ? [] : parsed;
}

/** Index key of the services that depend on the service called `name`. It is not a bucket. */
export function dependentsKey(name: string): string {
  return `dependents/${name.toLowerCase()}`;
}
