import { readdir } from 'node:fs/promises';

import { loadDebianImage, type DebianImage, type ImageFiles } from './debian-image.ts';

/** The data directory of the image that `loadPostgresImage` makes. */
export const postgresData = '/var/lib/postgresql/data';

/** Like the official image, it initializes an empty data directory, so a wrong volume looks like a healthy database. */
const entrypoint = `#!/bin/sh -e
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --no-sync --auth trust --no-locale --encoding UTF8 \${POSTGRES_INITDB_WALDIR:+--waldir "$POSTGRES_INITDB_WALDIR"}
  echo 'host all all all trust' >>"$PGDATA/pg_hba.conf"
  echo 'create table inserted (id bigint primary key)' | postgres --single postgres
  [ -z "$SYNC_AFTER_INITDB" ] || sync -f "$PGDATA"
fi
exec postgres -c listen_addresses=* -c unix_socket_directories=/tmp
`;

/** The newest major version on this machine. */
export async function postgresVersion(): Promise<number> {
  return Math.max(...(await readdir('/usr/lib/postgresql')).map(Number));
}

/**
 * Builds an image from this machine's PostgreSQL (Debian's `postgresql`), and loads it into the engine as `reference`.
 * @param changes further Dockerfile instructions
 */
export async function loadPostgresImage(
  socketPath: string,
  reference: string,
  changes: readonly string[] = [],
  files: ImageFiles = {},
  { programs = [], setup = '' }: Partial<Pick<DebianImage, 'programs' | 'setup'>> = {},
): Promise<void> {
  const version = await postgresVersion();
  const home = `/usr/lib/postgresql/${version}`;
  await loadDebianImage(socketPath, reference, {
    programs: [
      ...[
        'postgres',
        'initdb',
        'pg_ctl',
        'pg_dump',
        'pg_dumpall',
        'pg_isready',
        'pgbench',
        'psql',
      ].map((name) => `${home}/bin/${name}`),
      ...['plpgsql', 'dict_snowball'].map((name) => `${home}/lib/${name}.so`),
      ...programs,
    ],
    trees: [
      `/usr/share/postgresql/${version}`,
      '/usr/share/zoneinfo/UTC',
      '/usr/share/zoneinfo/Etc',
    ],
    files: {
      '/entrypoint': entrypoint,
      '/etc/passwd': 'postgres:x:999:999::/tmp:/bin/sh\n',
      ...files,
    },
    setup: `mkdir -p .${postgresData}; chmod 700 .${postgresData}; chown 999:999 .${postgresData}\n${setup}`,
    changes: [
      `ENV PATH=${home}/bin:/bin PGDATA=${postgresData} PGHOST=/tmp`,
      'USER postgres',
      'CMD ["/entrypoint"]',
      ...changes,
    ],
  });
}
