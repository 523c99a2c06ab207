// Finds the values that a deploy would take from a service because a variable or a file is missing.
import { hasValue } from '../../../common/pure/stacks/variables.ts';
import type { GivenVariable, VariableRecord } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { ServiceVariables, UnsetVariable } from '../../../proto/http/variables.ts';
import { environmentOf, givenTo } from './rules/given-variables.ts';
import { routesOf, hostsOf } from '../../../common/pure/routes/service-routes.ts';

interface Update {
  readonly before: ServiceSpec;
  readonly after: ServiceSpec;
  /** What `before` was made from. Absent from a service that was stored before 0.5.0. */
  readonly record: VariableRecord | undefined;
}

/** The names of the variables that had a value and are now unset, also if a default takes their place. */
export function blankedVariables(
  { before, after, record }: Update,
  facts: ServiceVariables,
): ReadonlySet<string> {
  const mayBeRenamed =
    record?.digests.entries().some(([name, one]) => hasValue(one) && !(name in facts.Digests)) ??
    true;
  const unset = changedUses(record, facts).filter(({ Name, Key, Default }) => {
    const digest = record?.digests.get(Name);
    if (digest !== undefined) return hasValue(digest);
    // A default that the file gains is an edit like any other.
    if (Default && !mayBeRenamed) return false;
    // The variable is new to the service, or nothing is recorded. The evidence is then a text that its key loses.
    const kept = textsAt(after, Key);
    return textsAt(before, Key).some((text) => Boolean(text) && !kept.includes(text));
  });
  const next = environmentOf(after);
  const dropped = record
    ? lostVariables(givenTo(before, record), after, { ...facts, Unset: [] })
    : [...environmentOf(before)].flatMap(([name, value]) =>
        value && !next.has(name) && facts.MissingFiles.length > 0 ? name : [],
      );
  return new Set([...unset.map(({ Name }) => Name), ...dropped]);
}

/** The uses of unset variables, without those that give the service what `record` has already. */
export function changedUses(
  record: VariableRecord | undefined,
  { Unset, Digests }: ServiceVariables,
): readonly UnsetVariable[] {
  return Unset.filter(({ Name, Default }) => {
    const digest = record?.digests.get(Name);
    return digest === undefined || (digest !== Digests[Name] && digest !== Default);
  });
}

/** The names among `given` that are unset, have left `.env`, or whose file is missing. */
export function lostVariables(
  given: readonly GivenVariable[],
  after: ServiceSpec,
  { Unset, Digests, Files, MissingFiles, DotenvFiles }: ServiceVariables,
): readonly string[] {
  const next = environmentOf(after);
  const lost = given.filter(({ name, file }) => {
    if (file === '') return !hasValue(Digests[name]) && Unset.some(({ Name }) => Name === name);
    // A file of defaults may have `NAME=` beneath that file.
    const isGone = !next.has(name) || (next.get(name) === '' && (Files[name] ?? file) !== file);
    return isGone && (MissingFiles.includes(file) || DotenvFiles.includes(file));
  });
  return lost.map(({ name }) => name);
}

/** What a Compose key has become in a spec. Empty for a key that leaves no trace, such as the argument of a build. */
function textsAt(spec: ServiceSpec, key: string): readonly (string | undefined)[] {
  const { task, labels, endpoint } = spec;
  const container = task?.container;
  const [section = '', name = ''] = key.replace(/^deploy\./, '').split(/\.(.*)/s);
  if (task === undefined || container === undefined) return [];
  const texts: Readonly<Record<string, readonly (string | undefined)[] | undefined>> = {
    environment: [environmentOf(spec).get(name)],
    labels: [labels.get(name), container.labels.get(name)],
    command: container.args,
    entrypoint: container.command,
    healthcheck: container.healthcheck?.test,
    image: [container.image.replace(/[:@][^/]*$/, '')],
    user: [container.user],
    hostname: [container.hostname],
    working_dir: [container.dir],
    extra_hosts: container.hosts,
    configs: container.configs.map((file) => file.name),
    secrets: container.secrets.map((file) => file.name),
    volumes: container.mounts.flatMap(({ source, target }) => [source, target]),
    ports: endpoint?.ports.map(({ publishedPort }) => String(publishedPort)),
    logging: [...(task.logDriver?.options.values() ?? [])],
    'x-shoal': [
      labels.get(`shoal.${name.replace(/^route/, 'http')}`),
      ...(name === 'route' ? hostsOf(spec) : []),
      ...routesOf(spec).map((one) => labels.get(name.replace('route.', `shoal.http.${one.name}.`))),
    ],
  };
  return new Map(Object.entries(texts)).get(section) ?? [];
}
