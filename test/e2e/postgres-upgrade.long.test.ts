/** Debian's PostgreSQL goes to conda-forge's 18 and back, under an application that keeps writing. Each step continues from the one before. */
import { writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';

import { startS3 } from '../integration/lib/s3-server.ts';
import { outsideAddress } from '../integration/testbed/network.ts';
import { isAsShown } from '../lib/page-steps.ts';
import { Cluster, patience } from './lib/project-cluster.ts';
import { images, oldMajor } from './postgres-upgrade/images.ts';
import { Shop } from './postgres-upgrade/shop.ts';

const cluster = new Cluster(images, undefined, { managers: 1, workers: 1 });
const shop = new Shop(cluster);
const deploy = 'shoal deploy --accept major/db';
const started = new AsyncDisposableStack();
let oldFile: string;

/** Only a temporary server turns `fsync` off, so this index can slow its work down or make it fail. */
const trap = (
  statement: string,
) => `create or replace function trap(int) returns int immutable language plpgsql as
  'begin if current_setting(''fsync'') = ''off'' then ${statement}; end if; return $1; end'`;

async function toNewVersion(more = ''): Promise<void> {
  await shop.write(oldFile);
  await shop.edit('postgres:15', `postgres:18${more}`);
  await shop.edit('/var/lib/postgresql/data', '/var/lib/postgresql');
}

async function expectEverythingOn(major: number): Promise<void> {
  await shop.expectOrdersOn(major);
  expect(await shop.sql('table visits', '-U analyst -d reports')).toBe('7');
  const rest = `select current_setting('work_mem'), convert_from(lo_get(4711), 'utf8'), similarity('a', 'a')`;
  expect(await shop.sql(rest)).toBe('7MB|logo|1');
  expect(await cluster.exec('shop_db', 'cat $PGDATA/notes; tail -1 $PGDATA/pg_hba.conf')).toBe(
    'mine\n# mine',
  );
}

beforeAll(async () => {
  await writeFile(cluster.path('password'), 'the master password\n');
  const { location, envFile } = started.use(await startS3(cluster.bed.outside, outsideAddress));
  await cluster.must(`
    shoal volume repository set ${location} --env-file ${envFile} --password-file password --schedule '0 0 1 1 *'
    shoal node update --availability drain n1`);
  await shop.create();
  oldFile = await shop.read();
  await shop.sql(`create extension pg_trgm; create table orders (id serial primary key, item text);
    insert into orders (item) select 'tea' from generate_series(1, 1000);
    create table trapped as select 1 as one; ${trap('null')}; create index on trapped (trap(one));
    select lo_from_bytea(4711, 'logo'); set password_encryption = md5; create user analyst password 'hush'`);
  await shop.sql('create database reports owner analyst');
  await shop.sql("alter system set work_mem = '7MB'");
  await shop.sql('alter system set vacuum_defer_cleanup_age = 5');
  await cluster.exec(
    'shop_db',
    `cd $PGDATA; echo mine >notes; sed -i s/scram-sha-256/md5/ pg_hba.conf; echo '# mine' >>pg_hba.conf
    chown postgres notes pg_hba.conf; kill -HUP 1`,
  );
  await shop.sql('create table visits as select 7', '-U analyst -d reports');
}, 600_000);
afterAll(() => started.disposeAsync());

describe('a new version of PostgreSQL', { timeout: 600_000 }, () => {
  test('the plan refuses the old mount point, and an extension that the new image lacks', async () => {
    await shop.edit('postgres:15', 'postgres:18');
    expect(await shop.run(deploy, 1)).toContain('shop_data at /var/lib/postgresql instead of');
    await toNewVersion();
    await shop.sql('create extension adminpack');
    expect(await shop.run(deploy, 1)).toContain('the new image lacks the extension adminpack');
    await shop.sql('drop extension adminpack');
    expect(await shop.run('shoal deploy --yes', 1)).toMatch(
      /upgraded from .* of free disk space. It loses the setting vacuum_defer_cleanup_age.*major\/db/,
    );
  });

  test('the guide rehearses the upgrade, runs it, and goes back', async () => {
    await shop.write(oldFile);
    await shop.run('shoal volume backup shop_data');
    const snapshots = async () =>
      JSON.parse(await cluster.must('shoal volume snapshots shop_data --json'));
    const before = await snapshots();
    const actions = {
      'the shop runs on 18': async () => {
        await expectEverythingOn(18);
        expect(await shop.sql("select count(*) > 0 from pg_stats where tablename = 'orders'")).toBe(
          't',
        );
        await expect
          .poll(async () => (await snapshots()).length, { ...patience, interval: 3000 })
          .toBeGreaterThan(before.length);
        expect(await shop.run(`shoal volume restore shop_data ${before[0].ID} --yes`, 1)).toContain(
          `the data is that of PostgreSQL ${oldMajor}, but shop_db runs PostgreSQL 18`,
        );
        await shop.expectOrdersOn(18);
        const newFile = await shop.read();
        await shop.write(oldFile);
        expect(await shop.run(deploy, 1)).toMatch(
          /cannot read the files of .*rollback shop --data/,
        );
        await shop.write(newFile);
      },
      'the shop runs on 15': () => expectEverythingOn(oldMajor),
    };
    expect(shop.guide.flatMap((step) => step.action ?? [])).toEqual(Object.keys(actions));
    for (const step of shop.guide) {
      if (step.kind === 'command') {
        const output = await shop.run(step.command);
        if (!isAsShown(output, step.shown)) expect.soft(output, step.command).toBe(step.shown);
      } else await (step.kind === 'edit' ? shop.edit(step.from, step.to) : actions[step.action]());
    }
  });

  test('an error of the load leaves the old version on all its data', async () => {
    await shop.sql('create unlogged table cache as select 1');
    await shop.sql(trap("raise ''no luck''"));
    await toNewVersion();
    expect(await shop.run(deploy, 3)).toMatch(/shop_data is unchanged on PostgreSQL .*no luck\s*$/);
    await expectEverythingOn(oldMajor);
    expect(await shop.sql('table cache')).toBe('1');
  });

  test('a new version that never listens gives way to the old one', async () => {
    await shop.sql(trap('null'));
    await toNewVersion('\n    entrypoint: ["false"]');
    expect(await shop.run(deploy, 3)).toContain('shop_db is back on its old version');
    await expectEverythingOn(oldMajor);
  });

  test.each([
    ['the leader', 1, 'kill', 'startDaemon'],
    ["the node's daemon", 2, 'kill', 'startDaemon'],
    ['the node', 2, 'powerOff', 'powerOn'],
  ])('the old version runs again if %s dies during the load', async (_, number, end, start) => {
    await shop.sql(trap('perform pg_sleep(600)'));
    await toNewVersion();
    await using deploying = cluster.start(`exec 2>&1; ${deploy} --verbose`, 'shop');
    await vi.waitFor(() => deploying.untilSaid('loading the database shop'), { timeout: 180_000 });
    await cluster.bed.host(number)[end]();
    await cluster.bed.host(number)[start]();
    expect(await shop.run('shoal stack wait shop', 3)).toContain('shop_data is unchanged');
    await expectEverythingOn(oldMajor);
    const { stdout } = await cluster.bed.host(2).dockerOfEngine('ps', '-a');
    expect(stdout).not.toContain('shoal-offline');
  });

  test('another sort order rebuilds the indexes before a client gets in', async () => {
    await shop.sql(trap('null'));
    const fileOfIndex = () => shop.sql("select pg_relation_filenode('orders_pkey')");
    const before = await fileOfIndex();
    await shop.write(oldFile.replace('postgres:15', 'postgres:15-alpine'));
    expect(await shop.run(deploy)).toContain('so its indexes are rebuilt');
    await expectEverythingOn(oldMajor);
    expect(await fileOfIndex()).not.toBe(before);
  });

  test('an upgraded database stays when another service fails the release, also after compose down', async () => {
    await shop.run('shoal compose down');
    await toNewVersion();
    const job = `  migrate:\n    image: ${cluster.registry}/acme/shop:1\n    command: ["false"]\n    depends_on: [db]`;
    await shop.edit('  db:\n', `${job}\n    deploy: { mode: replicated-job }\n  db:\n`);
    const wait = 'depends_on: { migrate: { condition: service_completed_successfully } }';
    await shop.edit('  web:\n', `  web:\n    ${wait}\n`);
    expect(await shop.run(deploy, 3)).toContain('db stays on PostgreSQL 18');
    await toNewVersion();
    await shop.run('shoal deploy');
    await expectEverythingOn(18);
  });
});
