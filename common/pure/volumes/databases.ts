// Recognises the data of databases that allow only one server on a directory.
import { containerPathOf } from './image-volumes.ts';

/** Each product with the directory that its images use below a usual prefix, and the files that only it creates. */
const databases: readonly (readonly [
  name: string,
  directory?: RegExp | undefined,
  file?: RegExp,
])[] = [
  ['PostgreSQL', /^(?:postgres(?:ql)?|pgsql|pgdata)$/, /^PG_VERSION$/],
  ['MySQL', /^(?:mysql|mariadb)$/, /^(?:ibdata1|aria_log_control)$/],
  ['MongoDB', /^mongo(?:db)?$/, /^WiredTiger$/],
  ['RabbitMQ', /^rabbitmq$/, /^(?:mnesia|rabbit@.+-plugins-expand)$/],
  ['Redis', /^(?:redis|valkey)$/, /^(?:dump\.rdb|appendonly\.aof|appendonlydir)$/],
  ['Elasticsearch', /^(?:elastic|open)search$/, /^node\.lock$/],
  ['ClickHouse', /^clickhouse$/],
  ['Cassandra', /^(?:cassandra|scylla)$/],
  ['InfluxDB', /^influxdb\d?$/, /^influxd\.bolt$/],
  ['CouchDB', /^couchdb$/, /^_dbs\.couch$/],
  ['SQL Server', /^mssql$/, /^master\.mdf$/],
  ['Kafka', /^kafka$/, /^recovery-point-offset-checkpoint$/],
  ['etcd', /^etcd$/],
  ['Neo4j', /^neo4j$/, /^neostore$/],
  ['Prometheus', /^prometheus$/, /^chunks_head$/],
  ['RocksDB', undefined, /^MANIFEST-\d{6}$/],
  ['SQLite', undefined, /.\.(?:sqlite3?|db3)$/],
];

const dataDirectory =
  /^\/(?:var\/(?:lib|opt)|bitnami)\/([^/]+)(?:\/(?:\d+|data|pgdata|docker|main|mnesia))*$|^\/(?:usr\/share|opt)\/([^/]+)\/data$|^\/(pgdata|prometheus)$/;

/** Names the database that keeps its files at this path of a container. `environment` has `NAME=value` entries. */
export function databaseAtPath(
  target: string,
  environment: readonly string[] = [],
): string | undefined {
  const path = containerPathOf(target);
  const isWithin = (variable: string): boolean =>
    environment.some((entry) => `${entry}/`.startsWith(`${variable}=${path}/`));
  if (isWithin('PGDATA')) return 'PostgreSQL';
  if (isWithin('RABBITMQ_MNESIA_BASE')) return 'RabbitMQ';
  if (isWithin('ETCD_DATA_DIR')) return 'etcd';
  if (path === '/data/db') return 'MongoDB';
  const word = dataDirectory.exec(path)?.slice(1).join('');
  return word === undefined ? databaseOfFiles([path]) : databaseNamed(word);
}

/** Names the database of an image such as `redis:7`. */
export function databaseOfImage(image: string): string | undefined {
  return databaseNamed(imageWord(image));
}

const serverCommand =
  /^(?:-|$)|\b(?:postgres|mysqld|mariadbd|mongod|influxd|influxdb3 serve|etcd|\w+-server)(?:\s|$)/;
/** A client's user, host and database are often named like the server's program. Only clients take `-U`. */
const clientArguments = /\s(?:-U|--username)[^;&|\n]*|(?:\s(?:-[hd]|--host|--dbname) |=)[\w-]+/g;
const toolCommand =
  /^(?:\S*\/)?(?:ch(?:own|mod|grp)|mkdir|touch|cp|mv|rm|ls|cat|tar|gzip|rsync|find|sleep|tail|echo|true|exit|set|psql|pg_dump(?:all)?|mysqldump|mariadb-dump|mongo(?:dump|sh)|(?:redis|valkey)-cli)(?:\s|$)/;

/** Names the database whose server a known image starts. `words` are the service's entrypoint and command. */
export function serverOfImage(image: string, words: readonly string[]): string | undefined {
  if (!serverCommand.test(words.join(' ').replaceAll(clientArguments, ''))) return undefined;
  const word = imageWord(image).replace(/-server$/, '');
  return /^(?:postgis|pgvector|timescaledb)$/.test(word) ? 'PostgreSQL' : databaseNamed(word);
}

/** The ports on which each server gives access to its data by default. */
const usualPorts: Readonly<Record<string, readonly number[]>> = {
  PostgreSQL: [5432],
  MySQL: [3306, 33_060],
  MongoDB: [27_017, 27_018, 27_019],
  RabbitMQ: [4369, 5671, 5672, 25_672],
  Redis: [6379, 16_379],
  Elasticsearch: [9200, 9300],
  ClickHouse: [8123, 8443, 9000, 9004, 9005, 9009, 9440],
  Cassandra: [7000, 7001, 7199, 9042, 9160],
  InfluxDB: [8086, 8088, 8181],
  CouchDB: [4369, 5984, 6984],
  'SQL Server': [1433],
  Kafka: [9092, 9093],
  etcd: [2379, 2380],
  Neo4j: [7473, 7474, 7687],
  Prometheus: [9090],
};

/** Names the database that almost every server on this port is, whatever its image is called. */
export function databaseOnPort(port: number): string | undefined {
  const distinctive = ['PostgreSQL', 'MySQL', 'MongoDB', 'Redis', 'SQL Server'];
  return distinctive.find((database) => usualPorts[database]?.[0] === port);
}

/** A database's own ports: the usual ones, and those that its command or variables name, as `--port 6380` and `PGPORT=5433` do. */
export function serverPorts(database: string, settings: readonly string[]): readonly number[] {
  const named = settings.join(' ').match(/(?<=(?:port(?:_number)?|(?:^|\s)-p)[ =]*)\d+/gi) ?? [];
  return [...(usualPorts[database] ?? []), ...named.map(Number)];
}

/** True for a command or shell script of file tools and clients, and for a base image without a command. */
export function runsOnlyTools(image: string, words: readonly string[]): boolean {
  if (words.length === 0)
    return /^(?:docker\.io\/)?(?:library\/)?(?:busybox|alpine)(?:[:@][^/]*)?$/.test(image);
  const commands = words
    .join(' ')
    .replace(/^\S*sh -\w*c /, '')
    .split(/[;&|\n]/);
  return commands.every((one) => one.trim() === '' || toolCommand.test(one.trim()));
}

const dumpPrograms: readonly (readonly [database: string, program: RegExp])[] = [
  ['PostgreSQL', /\bpg_(?:dump|dumpall|basebackup)\b/],
  ['MySQL', /\b(?:mysql[dp]ump|mariadb-(?:dump|backup)|(?:maria|xtra)backup)\b/],
  ['MongoDB', /\bmongodump\b/],
  ['Redis', /\b(?:redis|valkey)-cli\b/],
  ['SQLite', /\bsqlite3\b/],
];

/** Names the database whose dump program a shell command runs. */
export function databaseOfDump(command: string): string | undefined {
  return dumpPrograms.find(([, program]) => program.test(command))?.[0];
}

/** Shell text for the value of the first of these variables that is set, or whose `_FILE` is. */
function settingOf(names: readonly string[], fallback: string): string {
  const first = (suffix: string, last: string): string =>
    names.reduceRight((rest, name) => `\${${name}${suffix}:-${rest}}`, last);
  return `"${first('', `$(cat "${first('_FILE', '')}" 2>/dev/null || echo ${fallback})`)}"`;
}

/** MariaDB's image writes the password of its health check into the new data directory, so that account must outlast the dump's. MySQL skips these comments. */
const keepHealthCheck = `{ echo "/*M!100400 CREATE TEMPORARY TABLE mysql.kept SELECT * FROM mysql.global_priv WHERE User = 'healthcheck' */;"; cat; echo '/*M!100400 REPLACE mysql.global_priv SELECT * FROM mysql.kept */;'; }`;

/** What reads the output of each dump program in an official image, if that names its databases. */
const loadPrograms: readonly (readonly [dump: RegExp, load: string])[] = [
  [/\bpg_dumpall\b/, `psql -U ${settingOf(['POSTGRES_USER'], 'postgres')} postgres`],
  [
    /\b(?:mysqldump|mariadb-dump)\b.*\s(?:-[AB]|--(?:all-)?databases)\b/,
    `${keepHealthCheck} | MYSQL_PWD=${settingOf(['MARIADB_ROOT_PASSWORD', 'MYSQL_ROOT_PASSWORD'], '')} "$(command -v mariadb || echo mysql)" -uroot`,
  ],
];

/** The shell command that loads the output of the command `dump` from standard input. Undefined if it is unknown. */
export function usualLoad(dump: string): string | undefined {
  const [, program = '', packer] =
    /^([^|>]*)(?:\|\s*(gzip|bzip2|xz|zstd)(?:\s+-\w+)*\s*)?$/.exec(dump) ?? [];
  const load = loadPrograms.find(([one]) => one.test(program))?.[1];
  return load && packer ? `${packer} -dc | ${load}` : load;
}

/** The images whose data directory is not `/var/lib/NAME`. */
const imageDirectories: readonly (readonly [image: RegExp, directory: string])[] = [
  [/^postgres:(?:1[89]|[2-9]\d|[a-z])/, '/var/lib/postgresql'],
  [/^(?:postgres|pgsql)/, '/var/lib/postgresql/data'],
  [/^mariadb/, '/var/lib/mysql'],
  [/^mongo/, '/data/db'],
  [/^(?:redis|valkey|neo4j)/, '/data'],
  [/^elasticsearch/, '/usr/share/elasticsearch/data'],
  [/^opensearch/, '/usr/share/opensearch/data'],
  [/^influxdb(?:3|:(?:3|core|enterprise))/, '/var/lib/influxdb3'],
  [/^influxdb:(?!1)/, '/var/lib/influxdb2'],
  [/^couchdb/, '/opt/couchdb/data'],
  [/^mssql/, '/var/opt/mssql'],
  [/^kafka/, '/var/lib/kafka/data'],
  [/^prometheus/, '/prometheus'],
];

/** The absolute path in `PGDATA`, or an empty text. */
export function pgdataIn(environment: readonly string[] = []): string {
  const given = environment.findLast((entry) => entry.startsWith('PGDATA=/'));
  return given === undefined ? '' : containerPathOf(given.slice('PGDATA='.length));
}

/** Where the image of a known database usually needs its volume. */
export function usualDirectory(image: string, environment: readonly string[]): string {
  const given = pgdataIn(environment);
  if (given !== '') return given;
  const word = imageWord(image);
  if (/(?:^|\/)bitnami\w*\//.test(image)) return `/bitnami/${word}`;
  const tagged = `${image.replace(/@.*/s, '').replace(/.*\//s, '')}:latest`;
  return imageDirectories.find(([name]) => name.test(tagged))?.[1] ?? `/var/lib/${word}`;
}

function imageWord(image: string): string {
  return image.replace(/@.*/s, '').replaceAll(/.*\/|:.*/gs, '');
}

/** The paths that the official images of databases declare as a `VOLUME`. */
const usualVolumes: Readonly<Record<string, readonly string[]>> = {
  PostgreSQL: ['/var/lib/postgresql/data', '/var/lib/postgresql'],
  MySQL: ['/var/lib/mysql'],
  MongoDB: ['/data/db', '/data/configdb'],
  RabbitMQ: ['/var/lib/rabbitmq'],
  Redis: ['/data'],
};

/** The paths that an image of this name is likely to declare as a `VOLUME`. */
export function usualVolumesOfImage(image: string): readonly string[] {
  return usualVolumes[databaseOfImage(image) ?? ''] ?? [];
}

/** Names the database to which one of these files belongs. */
export function databaseOfFiles(paths: readonly string[]): string | undefined {
  const names = paths.map((path) => path.slice(path.lastIndexOf('/') + 1));
  return databases.find(([, , file]) => names.some((name) => file?.test(name)))?.[0];
}

const serverPrograms: readonly (readonly [database: string, program: RegExp])[] = [
  ['PostgreSQL', /^post(?:gres|master)$/],
  ['MySQL', /^(?:mysql|mariadb)d$/],
  ['Redis', /^(?:redis|valkey|keydb)-server$/],
];

/** Names the database of a server that makes its data directory its working directory. */
export function serverInDirectory(program: string): string | undefined {
  return serverPrograms.find(([, name]) => name.test(program))?.[0];
}

/** True if the command or configuration of a Redis turns its append-only file on, or its dumps off. */
export function needsNoSave(settings: string): boolean {
  const isCache = /\bsave\s(?:""|'')/.test(settings) && !/\bsave\s["']?\d/.test(settings);
  return isCache || /\bappendonly[\s"']+yes\b/i.test(settings);
}

/** Names the database whose server keeps this file open in its data directory. */
export function databaseOfLock(path: string): string | undefined {
  if (path.endsWith('/WiredTiger.lock')) return 'MongoDB';
  const isHeld = /\/(?:node\.lock|influxd\.bolt|master\.mdf|MANIFEST-\d+)$/.test(path);
  return isHeld ? databaseOfFiles([path]) : undefined;
}

/** The host name in the path of a RabbitMQ node's directory. */
export function hostnameInData(path: string): string | undefined {
  return /(?:^|\/)rabbit@([\w.-]+)(?<!-plugins-expand)$/.exec(path)?.[1];
}

/** How far a directory is searched for such files. `entries` counts within each directory. */
export const databaseSearch: Readonly<Record<'depth' | 'directories' | 'entries', number>> = {
  depth: 3,
  directories: 24,
  entries: 256,
};

/** True for a name that other formats use too, so that the header decides. */
export function mayBeSqlite(path: string): boolean {
  return /(?:^|[./])(?:db|database)$/.test(path);
}

export function isSqliteHeader(bytes: Uint8Array): boolean {
  return String.fromCodePoint(...bytes.subarray(0, 15)) === 'SQLite format 3';
}

function databaseNamed(word: string): string | undefined {
  return databases.find(([, directory]) => directory?.test(word))?.[0];
}
