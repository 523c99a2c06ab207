// A PostgreSQL without a network, which no client can reach. The two servers of an upgrade meet in a shared directory.
import type { RemappedRoot } from '../../../common/pure/volumes/id-mapping.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import { newOfflineService, type OfflineService } from '../../../proto/gen/backups.ts';
import { withContainer, type OfflineContainers } from '../offline-containers.ts';
import type { BackupPorts } from '../port.ts';
import { queryWith, shellIn, type Query, type Shell } from './sessions.ts';

export const sharedPath = '/shoal-upgrade';
/** The ports only name the sockets. */
export const ports: Readonly<Record<'old' | 'next', number>> = { old: 5432, next: 5433 };

/** The container's stop shuts the server down cleanly, because a crash would empty the unlogged tables. */
const idleScript = `trap '[ ! -e "$PGDATA/postmaster.pid" ] || pg_ctl stop -s -m fast -t 86400; exit $?' INT TERM QUIT
while :; do sleep 60 & wait $!; done`;

/** Without workers, no extension's job changes a row. The user's archive keeps its segments for later. */
const quietSettings = [
  'listen_addresses=',
  `unix_socket_directories=${sharedPath}`,
  `hba_file=${sharedPath}/hba`,
  'ssl=off',
  'autovacuum=off',
  'max_worker_processes=0',
  'synchronous_standby_names=',
  'archive_command=',
  'logging_collector=off',
  'log_destination=stderr',
  'log_statement=none',
  'log_min_duration_statement=-1',
];

/** These go before the settings of a role or a database. */
const sessionOptions = ['statement_timeout', 'lock_timeout', 'default_transaction_read_only']
  .map((name) => `-c ${name}=0`)
  .join(' ');

/** `initdb` and `postgres --single` need a name for the files' owner, whom the image may not know. The official images have this library. */
const namedUser = `if ! id -un >/dev/null 2>&1; then
  export NSS_WRAPPER_PASSWD=${sharedPath}/passwd NSS_WRAPPER_GROUP=${sharedPath}/group
  echo "postgres:x:$(id -u):$(id -g)::/:/bin/false" >$NSS_WRAPPER_PASSWD
  echo "postgres:x:$(id -g):" >$NSS_WRAPPER_GROUP
  export LD_PRELOAD=libnss_wrapper.so
fi`;

export interface ServerParts extends Pick<BackupPorts, 'containers'> {
  readonly offline: OfflineContainers;
}

export interface ServerPlace {
  readonly side: keyof typeof ports;
  readonly service: OfflineService | undefined;
  /** As the container sees the ids. */
  readonly owner: RemappedRoot;
  /** See `OfflineRun`. They include `sharedPath`. */
  readonly directories: ReadonlyMap<string, string>;
  /** Replaces the service's `PGDATA`. */
  readonly data?: string;
}

/** Runs the container until `work` has ended. Only after a success is the server known to have stopped cleanly. */
export async function withServer(
  { offline, containers }: ServerParts,
  { side, service = newOfflineService(), owner, directories, data }: ServerPlace,
  signal: AbortSignal,
  work: (server: TemporaryServer) => Promise<void>,
): Promise<void> {
  const own = { user: `${owner.uid}:${owner.gid}`, command: ['sh', '-c', idleScript], args: [] };
  const run = {
    service: withContainer(service, own),
    directories,
    hidden: [],
    env: data === undefined ? [] : [`PGDATA=${data}`],
    isOnLiveData: side === 'old',
  };
  await offline.run(run, signal, async (container) => {
    const shell = shellIn(containers, container.id, signal);
    await work(new TemporaryServer(shell, ports[side], flagsOf(service)));
    await container.stop();
  });
}

export class TemporaryServer {
  readonly shell: Shell;
  /** The role that `initdb` has created. */
  superuser = '';
  readonly #port: number;
  readonly #flags: readonly string[];

  constructor(shell: Shell, port: number, flags: readonly string[]) {
    this.shell = shell;
    this.#port = port;
    this.#flags = flags;
  }

  /** Shell text that points PostgreSQL's clients at this server. */
  get login(): string {
    return `unset PGHOSTADDR PGSERVICE PGCLIENTENCODING PGDATABASE
export PGHOST=${sharedPath} PGPORT=${this.#port} PGUSER=${shellQuote(this.superuser)} PGOPTIONS='${sessionOptions}'`;
  }

  readonly query: Query = (database, sql) => queryWith(this.shell, this.login)(database, sql);

  /** Reads the superuser from existing files, because `POSTGRES_USER` may have changed since the first start. */
  async findSuperuser(): Promise<void> {
    const file = `${sharedPath}/superuser`;
    const name = await this.shell(`${namedUser}
rm -f "$PGDATA/postmaster.pid"
[ ! -e "$PGDATA/standby.signal" ] || { echo 'it is a replica: copy it again from its upgraded primary' >&2; exit 1; }
echo "copy (select rolname from pg_catalog.pg_authid where oid = 10) to '${file}'" |
  postgres --single ${this.#options([])} template1 >/dev/null
cat ${file}`);
    this.superuser = name.trimEnd();
  }

  /** The task may run as another user, and its entrypoint takes over only `PGDATA` itself. The directories above that stay open. */
  async initialize(superuser: string, flags: readonly string[]): Promise<void> {
    this.superuser = superuser;
    await this.shell(`${namedUser}
umask 022
mkdir -p "$(dirname "$PGDATA")"
initdb --no-sync --auth=trust ${[`--username=${superuser}`, ...flags].map(shellQuote).join(' ')} >/dev/null`);
  }

  /** Every setting is a flag, so that none stays in the data. */
  async start(settings: readonly string[]): Promise<void> {
    const log = `${sharedPath}/${this.#port}.log`;
    await this.shell(`echo 'local all all trust' >${sharedPath}/hba
pg_ctl start -s -w -t 86400 -l ${log} -o ${shellQuote(this.#options(settings))} >/dev/null 2>&1 || { tail -n 3 ${log} >&2; exit 1; }`);
  }

  async stop(): Promise<void> {
    await this.shell('pg_ctl stop -s -m fast -t 86400');
  }

  #options(settings: readonly string[]): string {
    const all = [...quietSettings, `port=${this.#port}`, ...settings];
    return [...this.#flags, ...all.flatMap((one) => ['-c', one])].map(shellQuote).join(' ');
  }
}

/** The flags that the service gives its server, such as the libraries that its extensions need. */
function flagsOf({ assignment }: OfflineService): readonly string[] {
  const { command = [], args = [] } = assignment?.spec?.container ?? {};
  const words = [...command, ...args];
  const program = words.findIndex((word) => /(?:^|\/)postgres$/.test(word));
  if (words[0]?.startsWith('-')) return words;
  return program >= 0 && words[program + 1]?.startsWith('-') ? words.slice(program + 1) : [];
}
