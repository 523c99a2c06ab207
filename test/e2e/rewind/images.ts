// PostgreSQL in images that are laid out as the official ones.
import { realpathSync } from 'node:fs';

import { loadDebianImage, type DebianImage } from '../../integration/lib/debian-image.ts';
import { postgresData, postgresVersion } from '../../integration/lib/postgres-image.ts';

export interface Server extends Pick<DebianImage, 'trees' | 'setup'> {
  readonly version: number;
  /** The directory with PostgreSQL's `bin` and `lib`. */
  readonly home: string;
  readonly volume: string;
  readonly data: string;
  /** Programs that replace those of busybox. */
  readonly tools: readonly string[];
}

const debianVersion = await postgresVersion();
/** `test/suites/run-file.sh` installs it. */
const conda = realpathSync(`${import.meta.dirname}/../../../node_modules/.cache/postgresql`);

/** The first has the shell and the tools of the Debian variant, and the second those of the Alpine variant. */
export const servers: readonly Server[] = [
  {
    version: debianVersion,
    home: `/usr/lib/postgresql/${debianVersion}`,
    volume: postgresData,
    data: postgresData,
    tools: ['dash', 'dd', 'df', 'sed'].map((name) => `/usr/bin/${name}`),
    trees: [
      `/usr/share/postgresql/${debianVersion}`,
      '/usr/share/zoneinfo/UTC /usr/share/zoneinfo/Etc',
    ],
    setup: 'ln -sf /usr/bin/dash bin/sh',
  },
  {
    version: 18,
    home: conda,
    volume: '/var/lib/postgresql',
    data: '/var/lib/postgresql/18/docker',
    tools: [],
    trees: ['*.*', 'extension', 'timezonesets', 'tsearch_data', 'zoneinfo/UTC', 'zoneinfo/Etc'].map(
      (name) => `${conda}/share/${name}`,
    ),
  },
];

/** It starts as root, and prepares an empty directory with a temporary server that listens only on its socket. */
const entrypoint = `#!/bin/sh -e
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
  mkdir -p "$PGDATA"
  chmod 700 "$PGDATA"
  chown -R postgres "$PGDATA"
  exec /usr/bin/setpriv --reuid 999 --regid 999 --clear-groups "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  echo "$POSTGRES_PASSWORD" >/tmp/password
  initdb --no-sync --no-locale --encoding UTF8 --username "$POSTGRES_USER" --pwfile /tmp/password
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
  echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
  pg_ctl -o "-c listen_addresses=''" -w start
  psql -U "$POSTGRES_USER" -d postgres -c "create database $POSTGRES_USER"
  pg_ctl -m fast -w stop
fi
exec "$@"
`;

export async function loadServer(
  socketPath: string,
  reference: string,
  server: Server,
  changes: readonly string[] = [],
): Promise<void> {
  const { home, volume, data, tools, trees, setup = '' } = server;
  await loadDebianImage(socketPath, reference, {
    programs: [
      ...['postgres', 'initdb', 'pg_ctl', 'pg_dump', 'pg_isready', 'psql'].map(
        (name) => `${home}/bin/${name}`,
      ),
      ...['plpgsql', 'dict_snowball'].map((name) => `${home}/lib/${name}.so`),
      '/usr/bin/setpriv',
      ...tools,
    ],
    trees,
    files: {
      '/bin/docker-entrypoint.sh': entrypoint,
      '/etc/passwd': 'root:x:0:0::/:/bin/sh\npostgres:x:999:999::/var/lib/postgresql:/bin/sh\n',
    },
    setup: `install -d -m 1777 -o 999 -g 999 .${volume} var/run/postgresql\n${setup}`,
    changes: [
      `ENV PATH=${home}/bin:/usr/bin:/bin PGDATA=${data}`,
      `VOLUME ${volume}`,
      'ENTRYPOINT ["docker-entrypoint.sh"]',
      'CMD ["postgres"]',
      ...changes,
    ],
  });
}

export const images = Object.fromEntries(
  servers.map((server) => [
    `postgres:${server.version}`,
    (socketPath: string, reference: string) => loadServer(socketPath, reference, server),
  ]),
);
