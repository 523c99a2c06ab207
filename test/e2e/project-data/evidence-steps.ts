import { mkdir, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeAll, describe, expect, test } from 'vitest';

import { loadRedisImage } from '../../integration/lib/database-images.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { writeApp } from './projects.ts';

/** Keeps a connection open, and ends on SIGTERM without closing it. */
export const holding = (file: string) => [
  'sh',
  '-c',
  `mkdir -p /data; (echo 'pragma journal_mode=wal; create table if not exists t (id);'; echo '.once /ready'; echo 'select 1;'; sleep 99999) | sqlite3 ${file} & exec /idle`,
];

/** Databases that no name or path gives away. */
export function evidenceSteps(cluster: Cluster): void {
  describe('what the nodes see', { tags: ['long'] }, () => {
    beforeAll(() => cluster.pushImages({ store: loadRedisImage }));

    test("a preview gets no second Redis on production's volume", async () => {
      const store = { image: `${cluster.registry}/store`, volumes: ['data:/store'] };
      await writeApp(cluster, 'orders', store, { data: { name: 'orders' } });
      await cluster.must('shoal deploy --yes', 'orders');
      await cluster.exec('orders_app', 'redis-cli mset a 1 b 2 c 3');
      await writeApp(cluster, 'lodger', store, { data: { name: 'orders', external: true } });
      // Redis has not written a file yet.
      expect(await cluster.refusal('shoal deploy pr-1 --expires 1h --yes', 'lodger')).toContain(
        'orders_app also writes to the Redis data in volume orders',
      );
      await cluster.must('shoal compose restart', 'orders');
      expect(await cluster.exec('orders_app', 'redis-cli dbsize')).toBe('3');
      await cluster.must('shoal stack rm --volumes --yes orders');
    });

    test("chown on MongoDB's volume and a mount of /tmp deploy without a question", async () => {
      const image = `${cluster.registry}/sqlite`;
      const volumes = ['data:/data/db'];
      const services = {
        mongo: { image, volumes },
        owner: { image, volumes, command: 'chown -R 999:999 /data/db', restart: 'no' },
        web: { image, volumes: ['/tmp:/scratch'] },
      };
      await mkdir(cluster.path('public'));
      await writeFile(
        cluster.path('public/compose.yaml'),
        JSON.stringify({ services, volumes: { data: {} } }),
      );
      expect(await cluster.must('shoal deploy 2>&1', 'public')).not.toContain('server');
      expect(await cluster.exec('public_mongo', 'stat -c %u /data/db')).toBe('999');
      await cluster.must('shoal stack rm --yes public');
    });

    mountedSqliteStep(cluster);
    bareSqliteStep(cluster);
  });
}

async function restartDaemon(cluster: Cluster, host): Promise<void> {
  await host.stop();
  await host.startDaemon();
  await cluster.swarm.settled();
  // Until the new daemon has reported, the risks are those of the old one.
  await sleep(10_000);
}

const app = { command: holding('/data/app.db') };

function sqliteOn(cluster: Cluster) {
  const sql = (stack: string, text: string) =>
    cluster.exec(
      `${stack}_app`,
      `until [ -e /ready ]; do sleep 1; done; sqlite3 /data/app.db '${text}'`,
    );
  /** @returns the number of rows afterwards */
  const add20 = (stack: string) =>
    sql(stack, `${'insert into t values (1);'.repeat(20)} select count(*) from t`);
  const expectRisk = async (text: string) =>
    await expect.poll(() => cluster.must('shoal risk ls'), patience).toContain(text);
  return { sql, add20, expectRisk };
}

function mountedSqliteStep(cluster: Cluster): void {
  const { sql, add20, expectRisk } = sqliteOn(cluster);
  test('a mounted SQLite file keeps its log through an update, a move, an export and a backup', async () => {
    const must = (line: string) => cluster.must(line, 'wal');
    const mounted = { ...app, volumes: ['./app.db:/data/app.db'] };
    await writeApp(cluster, 'wal', mounted);
    await must('touch app.db; shoal deploy --yes');
    const volume = await must('shoal volume ls -q | grep ^wal_');
    expect(await add20('wal')).toBe('20');
    await expectRisk('mounts /data/app.db without its write-ahead log');
    await must(`mkdir -p ../backups; shoal volume repository set ${cluster.path('backups')}`);
    expect(await cluster.refusal(`shoal volume export ${volume} early.tar`)).toContain(
      '/data/app.db-wal',
    );
    expect(await must(`shoal volume backup ${volume}`)).toMatch(
      /stopped and started again: .*\/data\/app\.db-wal/,
    );
    expect(await add20('wal')).toBe('40');
    await must(`shoal volume restore --yes ${volume}`);
    expect(await add20('wal')).toBe('40');

    await writeApp(cluster, 'wal', { ...mounted, environment: { VERSION: '2' } });
    await must('shoal deploy --yes');
    expect(await add20('wal')).toBe('60');

    const { host } = await cluster.container('wal_app');
    const node = await must("shoal service ps wal_app --format '{{.Node}}' | head -1");
    await must(`shoal node drain ${node}`);
    await expect
      .poll(async () => (await cluster.container('wal_app')).host === host, patience)
      .toBe(false);
    await must(`shoal node update --availability active ${node}`);
    expect(await add20('wal')).toBe('80');

    await must(`shoal compose stop; shoal volume export ${volume} all.tar; shoal compose start`);
    expect(
      await must("mkdir out; tar -C out -xf all.tar; sqlite3 out/file 'select count(*) from t'"),
    ).toBe('80');
    expect(await add20('wal')).toBe('100');

    await must('shoal compose down; shoal deploy --yes');
    expect(await sql('wal', 'pragma integrity_check; select count(*) from t')).toBe('ok\n100');
    await must('shoal stack rm --volumes --yes wal');
  }, 400_000);
}

function bareSqliteStep(cluster: Cluster): void {
  const { add20, expectRisk } = sqliteOn(cluster);
  test('a database outside every volume is a risk, whose remedy keeps its rows', async () => {
    await writeApp(cluster, 'bare', app);
    await cluster.must('shoal deploy --yes', 'bare');
    await add20('bare');
    await expectRisk('keeps SQLite data in /data/app.db, outside every volume');
    await writeApp(cluster, 'bare', { ...app, environment: { VERSION: '2' } });
    const accept = '--accept container/app:/data/app.db';
    expect(await cluster.refusal('shoal deploy --yes', 'bare')).toContain(accept);
    expect(await cluster.refusal('shoal service update --force bare_app')).toContain('LOSE');
    expect(await cluster.refusal('shoal compose down', 'bare')).toContain('nothing was removed');
    const { host, id } = await cluster.container('bare_app');
    expect(await cluster.must(`shoal node drain ${host.name} 2>&1`)).toContain(
      'bare_app.1: stays on the node',
    );
    await restartDaemon(cluster, host);
    await cluster.expectProblem('drain-blocked', '/data/app.db');
    await cluster.must(`shoal node update --availability active ${host.name}`);
    expect((await cluster.container('bare_app')).id).toBe(id);
    await cluster.must('shoal compose stop', 'bare');
    expect(await host.mustDocker('container', 'prune', '-f')).not.toContain(id);
    await cluster.must('shoal compose cp app:/data data', 'bare');
    // A new daemon has never seen the container run.
    await restartDaemon(cluster, host);
    await expectRisk('keeps SQLite data in /data/app.db, outside every volume');
    await writeApp(cluster, 'bare', { ...app, volumes: ['./data:/data'] });
    expect(await cluster.must(`shoal compose up -d --yes ${accept} 2>&1`, 'bare')).toContain(
      'LOSE the SQLite data',
    );
    expect(await add20('bare')).toBe('40');
    await cluster.must('shoal stack rm --volumes --yes bare');
  }, 300_000);
}
