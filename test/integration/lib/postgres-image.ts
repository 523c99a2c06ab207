import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** The data directory of the image that `loadPostgresImage` makes. */
export const postgresData = '/var/lib/postgresql/data';

/** Like the official image, it initializes an empty data directory, so a wrong volume looks like a healthy database. */
const entrypoint = `#!/bin/sh -e
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --no-sync --auth trust --no-locale --encoding UTF8
  echo 'host all all all trust' >>"$PGDATA/pg_hba.conf"
  echo 'create table inserted (id bigint primary key)' | postgres --single postgres
fi
exec postgres -c listen_addresses=* -c unix_socket_directories=/tmp
`;

/** Copies the programs and the libraries that they load into the current directory. `$1` is the major version. */
const copyScript = `
  home=/usr/lib/postgresql/$1
  programs="$home/bin/postgres $home/bin/initdb $home/bin/pg_dump $home/bin/pg_dumpall"
  programs="$programs $home/lib/plpgsql.so $home/lib/dict_snowball.so"
  cp -L --parents $programs $(ldd $programs | grep '^\\s' | grep -o '/[^ ]*' | sort -u) .
  cp -a --parents "/usr/share/postgresql/$1" /usr/share/zoneinfo/UTC /usr/share/zoneinfo/Etc .
  mkdir -p bin etc tmp ".$2"
  cp /bin/busybox bin/sh
  echo 'postgres:x:999:999::/tmp:/bin/sh' >etc/passwd
  chmod -R a+rX .
  chmod 1777 tmp
  chmod 700 ".$2"
  chown 999:999 ".$2"
  tar -cf ../image.tar .`;

/** Builds an image from this machine's PostgreSQL (Debian's `postgresql`), and loads it into the engine as `reference`. */
export async function loadPostgresImage(socketPath: string, reference: string): Promise<void> {
  const version = String(Math.max(...(await readdir('/usr/lib/postgresql')).map(Number)));
  const directory = await mkdtemp(join(tmpdir(), 'shoal-postgres-'));
  try {
    const root = join(directory, 'root');
    await mkdir(root);
    await writeFile(join(root, 'entrypoint'), entrypoint, { mode: 0o755 });
    await run('sh', ['-ec', copyScript, 'copy', version, postgresData], { cwd: root });
    const changes = [
      `ENV PATH=/usr/lib/postgresql/${version}/bin:/bin PGDATA=${postgresData} PGHOST=/tmp`,
      'USER postgres',
      'CMD ["/entrypoint"]',
    ].flatMap((change) => ['--change', change]);
    const tar = join(directory, 'image.tar');
    await run('docker', ['-H', `unix://${socketPath}`, 'import', ...changes, tar, reference]);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
