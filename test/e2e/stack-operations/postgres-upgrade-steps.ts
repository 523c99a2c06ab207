// Follows docs/guides/postgres-upgrade.md with Debian's PostgreSQL and version 18 of conda-forge.
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { loadDebianImage } from '../../integration/lib/debian-image.ts';
import { postgresVersion } from '../../integration/lib/postgres-image.ts';
import { isAsShown, stepsOf } from '../../lib/page-steps.ts';
import { readText } from '../../tidy/repository.ts';
import type { Cluster } from '../lib/project-cluster.ts';

const conda = '/var/cache/shoal-test/postgresql-18';
const folder = 'postgres-upgrade';

/** Like the official image, it creates a role and a database, and asks other hosts for the password. */
const entrypoint = `#!/bin/sh -e
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  echo "$POSTGRES_PASSWORD" >/tmp/password
  initdb --no-sync --auth trust --no-locale -E UTF8 -U "$POSTGRES_USER" --pwfile /tmp/password
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
  echo "create database $POSTGRES_USER" | postgres --single postgres
fi
exec postgres -c listen_addresses=* -c unix_socket_directories=/tmp
`;

/** Each image has the `VOLUME` and the `PGDATA` of the official one. */
function postgres({ major, home, trees, volume, data }) {
  const programs = [
    'postgres',
    'initdb',
    'pg_dump',
    'pg_dumpall',
    'pg_isready',
    'psql',
    'vacuumdb',
  ];
  return (socket: string, name: string) =>
    loadDebianImage(socket, name, {
      programs: [
        ...programs.map((one) => `${home}/bin/${one}`),
        ...['plpgsql', 'dict_snowball'].map((one) => `${home}/lib/${one}.so`),
      ],
      trees,
      files: { '/entrypoint': entrypoint, '/etc/passwd': 'postgres:x:999:999::/tmp:/bin/sh\n' },
      setup: `mkdir -p .${volume}; chmod 700 .${volume}; chown 999:999 .${volume}`,
      changes: [
        `ENV PATH=${home}/bin:/bin PGDATA=${data} PGHOST=/tmp PG_MAJOR=${major}`,
        `VOLUME ${volume}`,
        'USER postgres',
        'CMD ["/entrypoint"]',
      ],
    });
}

async function pushImages(cluster: Cluster, major: number): Promise<void> {
  const install = ['create', '-y', '-q', '-p', conda, '-c', 'conda-forge', 'postgresql=18'];
  if (!existsSync(`${conda}/bin/postgres`)) await promisify(execFile)('micromamba', install);
  const home = `/usr/lib/postgresql/${major}`;
  const data = '/var/lib/postgresql/data';
  const zones = ['/usr/share/zoneinfo/UTC', '/usr/share/zoneinfo/Etc'];
  const trees = [`/usr/share/postgresql/${major}`, ...zones];
  await cluster.pushImages({
    'postgres:15': postgres({ major, home, trees, volume: data, data }),
    'postgres:18': postgres({
      major: 18,
      home: conda,
      trees: [`${conda}/share`],
      volume: '/var/lib/postgresql',
      data: '/var/lib/postgresql/18/docker',
    }),
    'acme/shop:1': (socket, name) =>
      loadDebianImage(socket, name, {
        programs: [`${home}/bin/psql`],
        files: { '/serve': "#!/bin/sh\ntrap 'exit 0' TERM; sleep 99999 & wait" },
        changes: [`ENV PATH=${home}/bin:/bin PGHOST=db PGPASSWORD=hush`, 'CMD ["/serve"]'],
      }),
  });
}

/** What the application does and sees, over the network and with its passwords. */
function actionsOf(cluster: Cluster, oldMajor: number) {
  const sql = (statement: string, user = 'shop', database = 'shop') =>
    cluster.exec('shop_web', `psql -XAtq -U ${user} -d ${database} -c "${statement}"`);
  const expectData = async (major: number) => {
    expect(await sql('show server_version')).toMatch(new RegExp(`^${major}\\.`));
    expect(await sql('select count(*), sum(id) from orders')).toBe('1000|500500');
    expect(await sql('table visits', 'analyst', 'reports')).toBe('7');
    expect(await sql('insert into orders default values returning id')).toBe('1001');
  };
  return {
    'the shop takes orders': async () => {
      await cluster.must('echo DB_PASSWORD=hush >.env; shoal deploy --yes', folder);
      await sql('create table orders (id serial primary key, item text)');
      await sql("insert into orders (item) select 'tea' from generate_series(1, 1000)");
      await sql("create user analyst password 'hush'");
      await sql('create database reports owner analyst');
      await sql('create table visits as select 7', 'analyst', 'reports');
    },
    'the shop runs on 18': () => expectData(18),
    'the shop runs on 15': () => expectData(oldMajor),
  };
}

export function postgresUpgradeSteps(cluster: Cluster): void {
  let oldMajor: number;
  beforeAll(async () => {
    oldMajor = await postgresVersion();
    await mkdir(cluster.path(folder));
    await pushImages(cluster, oldMajor);
  }, 600_000);
  afterAll(() => cluster.must('shoal stack rm shop --volumes --yes'));

  test('the guide moves PostgreSQL to version 18, and back', { timeout: 600_000 }, async () => {
    const page = readText('docs/guides/postgres-upgrade.md');
    const steps = stepsOf(page.replaceAll(' image: ', ` image: ${cluster.registry}/`));
    const file = cluster.path(`${folder}/compose.yaml`);
    const actions = actionsOf(cluster, oldMajor);
    expect(steps.flatMap((step) => step.action ?? [])).toEqual(Object.keys(actions));
    for (const step of steps) {
      if (step.kind === 'command') {
        const { stdout, code } = await cluster.run(`exec 2>&1; ${step.command}`, folder);
        // The log has the whole output, from which to update the page.
        console.log(`$ ${step.command}\n${stdout}`);
        expect(code, `exit code of ${step.command}`).toBe(0);
        if (!isAsShown(stdout, step.shown)) expect.soft(stdout, step.command).toBe(step.shown);
      } else if (step.kind === 'edit') {
        const parts = (await readFile(file, 'utf8')).split(step.from);
        expect(parts, `the file has these lines once:\n${step.from}`).toHaveLength(2);
        await writeFile(file, parts.join(step.to));
      } else await (step.kind === 'file' ? writeFile(file, step.text) : actions[step.action]());
    }
  });
}
