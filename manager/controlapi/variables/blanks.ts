// Finds the values that a deploy would take from a service because a variable or a file is missing.
import type { VariableRecord } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { ServiceVariables } from '../../../proto/http/variables.ts';

interface Update {
  readonly before: ServiceSpec;
  readonly after: ServiceSpec;
  /** What `before` was made from. Absent if 0.4.0 or an older release has deployed it. */
  readonly record: VariableRecord | undefined;
  readonly emptyDigest: string;
}

/** The names of the variables that had a value and are now unset. */
export function blankedVariables(
  { before, after, record, emptyDigest }: Update,
  { Unset, Files, MissingFiles }: ServiceVariables,
): ReadonlySet<string> {
  const unset = Unset.filter(({ Name, Key }) => {
    const digest = record?.digests.get(Name);
    if (digest !== undefined) return digest !== '' && digest !== emptyDigest;
    // The variable is new to the service, or nothing is recorded. The evidence is then a text that its key loses.
    const kept = textsAt(after, Key);
    return textsAt(before, Key).some((text) => Boolean(text) && !kept.includes(text));
  });
  const next = environmentOf(after);
  const dropped = [...environmentOf(before)].filter(
    ([name, value]) =>
      value !== '' &&
      // A file of defaults may have `NAME=` beneath the missing file.
      (!next.has(name) || (next.get(name) === '' && record !== undefined && name in Files)) &&
      MissingFiles.some((file) => record === undefined || record.files.get(name) === file),
  );
  return new Set([...unset.map(({ Name }) => Name), ...dropped.map(([name]) => name)]);
}

export function environmentOf({ task }: ServiceSpec): ReadonlyMap<string, string> {
  const pairs = task?.container?.env.map((line) => line.split(/=(.*)/s));
  return new Map(pairs?.map(([name = '', value = '']) => [name, value]));
}

/** What a Compose key has become in a spec. Empty for a key that leaves no trace, such as the argument of a build. */
function textsAt(spec: ServiceSpec, key: string): readonly (string | undefined)[] {
  const { task, labels, endpoint, route } = spec;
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
      ...(name === 'route' ? (route?.hosts ?? []) : []),
    ],
  };
  return new Map(Object.entries(texts)).get(section) ?? [];
}
