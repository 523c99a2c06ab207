// The one-way steps between the versions of a database: after such a step, the earlier version may not read the data.
import { canonicalTag } from '../images/image-reference.ts';

/** Each product with its official image, the start of that image's version variable, and the numbers whose change is one-way. */
const products: readonly (readonly [
  name: string,
  image: string,
  variable: string,
  numbers: number,
])[] = [
  ['PostgreSQL', 'postgres', 'PG_(?:MAJOR|VERSION)=', 1],
  // A Debian version may begin with an epoch.
  ['MariaDB', 'mariadb', String.raw`MARIADB_(?:MAJOR|VERSION)=(?:\d:)?`, 2],
  ['MySQL', 'mysql', 'MYSQL_(?:MAJOR|VERSION)=', 2],
  ['MongoDB', 'mongo', 'MONGO_(?:MAJOR|VERSION)=', 2],
  // Minor versions raise the version of the dump's format, and a server refuses a higher one. Some images have only the URL.
  ['Redis', 'redis', 'REDIS_(?:VERSION=|DOWNLOAD_URL=.*/(?:redis-)?)', 2],
  ['Valkey', 'valkey/valkey', 'VALKEY_VERSION=', 2],
  ['RabbitMQ', 'rabbitmq', 'RABBITMQ_VERSION=', 2],
  ['InfluxDB', 'influxdb', 'INFLUXDB_VERSION=', 2],
  ['Cassandra', 'cassandra', 'CASSANDRA_VERSION=', 2],
  ['CouchDB', 'couchdb', 'COUCHDB_VERSION=', 1],
  ['Neo4j', 'neo4j', 'NEO4J_(?:VERSION=|TARBALL=neo4j-[a-z]+-)', 2],
  // The official image sets no variable, so only its tag tells.
  ['Prometheus', 'prom/prometheus', 'PROMETHEUS_VERSION=', 1],
];

/** The release series that an upgrade in place may not skip, by the vendors' manuals. */
const requiredSeries: Readonly<Record<string, readonly string[]>> = {
  MongoDB: ['3.4', '3.6', '4.0', '4.2', '4.4', '5.0', '6.0', '7.0', '8.0'],
  MySQL: ['5.6', '5.7', '8.0', '8.4', '9.7'],
  RabbitMQ: ['3.8', '3.9', '3.10', '3.11', '3.12', '3.13', '4.2'],
};

/** MySQL 8.0 can be downgraded in place only to this patch release or a later one. */
const firstReversiblePatch = 35;
const patchPattern = String.raw`(8\.0\.\d{1,4})`;

const debianSuites: Readonly<Record<string, number>> = { bullseye: 11, bookworm: 12, trixie: 13 };

/** A tag or a stored report may tell only the first of the numbers, and no system. */
interface Version {
  readonly text: string;
  readonly product: string;
  readonly numbers: readonly number[];
  /** The system whose C library sorts PostgreSQL's text, or empty. A tag may tell no more than `Debian`. */
  readonly system: string;
}

export interface VersionStep {
  /** `collation` is the same PostgreSQL on another system. A change of the product is an `upgrade`. */
  readonly kind: 'upgrade' | 'downgrade' | 'collation';
  readonly from: Version;
  readonly to: Version;
}

/** Reads an image's `NAME=value` entries. The result is empty, or such as `Redis 8.6` or `PostgreSQL 17 on Debian 13`. */
export function majorVersionIn(environment: readonly string[]): string {
  const find = (pattern: string): string | undefined =>
    environment.map((one) => new RegExp(`^${pattern}`).exec(one)?.[1]).find(Boolean);
  // The packages for Debian 12 have been named both `pgdg120` and `pgdg12`. The images for Alpine build from source.
  const debian = find(String.raw`PG_VERSION=.*\.pgdg(9|[1-9]\d)0?\+`);
  const system = debian ? `Debian ${debian}` : find('(DOCKER_PG_LLVM_DEPS)=') && 'Alpine';
  const found = products.flatMap(([name, , variable, numbers]) => {
    const version =
      (name === 'MySQL' && find(variable + patchPattern)) ||
      find(variable + numbersPattern(numbers, numbers));
    return version ? versionText(name, version, system) : [];
  });
  return found.join(' and ');
}

/** What the tag of an official image says of its version, in the form of `majorVersionIn`. */
export function versionOfTag(image: string): string {
  const tag = canonicalTag(image);
  const suite = Object.keys(debianSuites).find((name) => tag.endsWith(`-${name}`));
  const debian = suite ? `Debian ${debianSuites[suite]}` : 'Debian';
  const system = tag.includes('-alpine') ? 'Alpine' : debian;
  const patch = new RegExp(`^mysql:${patchPattern}`).exec(tag)?.[1];
  if (patch) return `MySQL ${patch}`;
  for (const [name, repository, , numbers] of products) {
    const version = new RegExp(`^${repository}:${numbersPattern(1, numbers)}`).exec(tag)?.[1];
    if (version) return versionText(name, version, system);
  }
  return '';
}

/** True for a canonical tag such as `postgres:17` or `redis:8`, which its publisher keeps within one major version. */
export function tagFixesMajor(tag: string): boolean {
  const [version] = parse(versionOfTag(tag));
  // The first number of these products names no release series.
  const isShort = /^(?:MariaDB|MySQL|MongoDB) \d+$/.test(version?.text ?? '');
  return version !== undefined && !isShort;
}

/** Compares two results of `majorVersionIn` or `versionOfTag`. */
export function stepBetween(old: string, next: string): VersionStep | 'none' | 'unknown' {
  const olds = parse(old);
  const nexts = parse(next);
  const shared = olds.flatMap((from) =>
    nexts.filter(({ product }) => product === from.product).map((to) => compare(from, to)),
  );
  const [from] = olds;
  const [to] = nexts;
  if (shared.length === 0) return from && to ? { kind: 'upgrade', from, to } : 'unknown';
  const step = shared.find((one) => typeof one === 'object');
  return step ?? (shared.includes('unknown') ? 'unknown' : 'none');
}

/** True if no image of the tag is a one-way step from another, as for `redis:8.6` or `postgres:17-trixie`. */
export function tagFixesVersion(tag: string): boolean {
  const text = versionOfTag(tag);
  return stepBetween(text, text) === 'none';
}

/** The first release series that the step skips although the product does not allow that. */
export function skippedSeries({ from, to }: VersionStep): string | undefined {
  const all = from.product === to.product ? (requiredSeries[from.product] ?? []) : [];
  return all.find((series) => {
    const numbers = series.split('.').map(Number);
    return differenceOf(from.numbers, numbers) > 0 && differenceOf(numbers, to.numbers) > 0;
  });
}

/**
 * Says why the product does not allow the step, and how to go on. Undefined if it does.
 * @param filesVersion the content of PostgreSQL's `PG_VERSION`, if a node has read it
 */
export function whyForbidden(step: VersionStep, filesVersion = ''): string | undefined {
  const { from, to } = step;
  if (step.kind === 'downgrade' && isPostgresMajor(step) && filesVersion === `${from.numbers[0]}`)
    return `${to.text} cannot read the files of ${from.text}.`;
  const series = skippedSeries(step);
  if (series)
    return `${from.text} cannot be upgraded to ${to.text} in one step: deploy ${from.product} ${series} first.`;
  const isInflux3 = ({ text }: Version): boolean => text.startsWith('InfluxDB 3');
  return from.product === 'InfluxDB' && !isInflux3(from) && isInflux3(to)
    ? `${to.text} cannot read the data of ${from.text}: run it as another service with a new volume at /var/lib/influxdb3, and copy the data through its API.`
    : undefined;
}

/** Undefined if one of the `found` major versions fits. A volume may still hold the directory from before an upgrade. */
export function whyUnreadable(
  found: readonly string[],
  guard: { readonly majors: readonly string[]; readonly advice: string } | undefined,
): string | undefined {
  if (!guard || found.length === 0 || found.some((one) => guard.majors.includes(one)))
    return undefined;
  return `the data is that of PostgreSQL ${found.join(' and ')}, but ${guard.advice}`;
}

/** PostgreSQL leaves the files of another major version alone, and exits. */
export function isPostgresMajor({ kind, from, to }: VersionStep): boolean {
  return kind !== 'collation' && from.product === 'PostgreSQL' && to.product === 'PostgreSQL';
}

/** True for the steps in which a release converts PostgreSQL's files. */
export function isPostgresUpgrade(step: VersionStep): boolean {
  return step.kind === 'collation' || (step.kind === 'upgrade' && isPostgresMajor(step));
}

const postgresGuide = 'the guide docs/guides/postgres-upgrade.md';

/** Says what a step does to the data of `service`. A schedule's notice has room for 250 characters. */
export function stepText(service: string, step: VersionStep): string {
  const change = `${service} changes from ${step.from.text} to ${step.to.text}`;
  if (step.kind === 'collation')
    return `${change}, which may sort text differently. Unless a release rebuilds its indexes, ${reindexAdvice(step)}.`;
  if (step.kind === 'downgrade') return `${change}, which may not read the newer version's data.`;
  return isPostgresMajor(step)
    ? `${change}, which needs its data upgraded by a release: see ${postgresGuide}.`
    : `${change}, which may refuse its data or convert it for good.`;
}

/** PostgreSQL records a collation's version from 15 on, and only that of glibc. */
export function reindexAdvice({ from, to }: VersionStep): string {
  const isRecorded = (to.numbers[0] ?? 0) >= 15 && ![from.system, to.system].includes('Alpine');
  const refresh = isRecorded ? ' and "ALTER DATABASE name REFRESH COLLATION VERSION"' : '';
  return `run "REINDEX DATABASE name"${refresh} in each database, also in template1`;
}

function compare(from: Version, to: Version): ReturnType<typeof stepBetween> {
  const difference = differenceOf(from.numbers, to.numbers);
  if (difference) return { kind: difference > 0 ? 'upgrade' : 'downgrade', from, to };
  if (!from.system.startsWith(to.system) && !to.system.startsWith(from.system))
    return { kind: 'collation', from, to };
  return from.system === to.system && isExact(from) && isExact(to) ? 'none' : 'unknown';
}

/** Positive if `to` is later, by the numbers that both have. */
function differenceOf(from: readonly number[], to: readonly number[]): number {
  return from.map((one, at) => (to[at] ?? one) - one).find(Boolean) ?? 0;
}

/** False if the version lacks a part whose change is one-way. */
function isExact({ text, product, numbers, system }: Version): boolean {
  const wanted = products.find(([name]) => name === product)?.[3] ?? 0;
  return numbers.length >= wanted && system !== 'Debian' && text !== 'MySQL 8.0';
}

function parse(versions: string): readonly Version[] {
  return versions.split(' and ').flatMap((text) => {
    const [, product, digits = '', system = ''] = /^(\w+) ([\d.]+)(?: on (.+))?$/.exec(text) ?? [];
    // Only MySQL 8.0 has a third number.
    const numbers = digits
      .split('.')
      .map((one, at) => Math.min(Number(one), at === 2 ? firstReversiblePatch : Infinity));
    return product ? { text, product, numbers, system } : [];
  });
}

function versionText(product: string, version: string, system: string | undefined): string {
  return `${product} ${version}${product === 'PostgreSQL' && system ? ` on ${system}` : ''}`;
}

function numbersPattern(min: number, max: number): string {
  return String.raw`v?(\d{1,4}(?:\.\d{1,4}){${min - 1},${max - 1}})`;
}
