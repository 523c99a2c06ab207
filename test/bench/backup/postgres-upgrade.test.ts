/**
 * How long the clients are down when PostgreSQL goes to version 18. Aim: at most 1.2 times `pg_dumpall | psql` into a fresh server.
 * The database has 2,000 MB with `SHOAL_BENCH=full`, and otherwise 100.
 */
import { mkdtempDisposable } from 'node:fs/promises';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { Cluster } from '../../e2e/lib/project-cluster.ts';
import { images } from '../../e2e/postgres-upgrade/images.ts';
import { Shop } from '../../e2e/postgres-upgrade/shop.ts';
import { servers } from '../../e2e/rewind/images.ts';

/** Each step of pgbench's scale has 15.7 MB. */
const scale = process.env['SHOAL_BENCH'] === 'full' ? 128 : 6;
const [old, next] = servers;
const cluster = new Cluster(images, undefined, { managers: 1 });
const shop = new Shop(cluster);

test('the upgrade of a large database', { timeout: 1_200_000 }, async () => {
  await shop.create();
  await shop.sql('create table orders (id serial, at timestamptz default clock_timestamp())');
  const { host, id } = await cluster.container('shop_db');
  const pid = await host.mustDocker('inspect', '-f', '{{.State.Pid}}', id);
  const login = `-h /proc/${pid}/root/var/run/postgresql -U shop`;
  await cluster.must(`${old.home}/bin/pgbench ${login} -q -i -I dtGvp -s ${scale} shop; sync`);
  const megabytes = Number(await shop.sql("select pg_database_size('shop') / 1000000"));

  await using own = await mkdtempDisposable(join(tmpdir(), 'shoal-baseline-'));
  const asPostgres = `cd ${own.path}; setpriv --reuid postgres --regid postgres --clear-groups ${next.home}/bin`;
  await cluster.must(`chown postgres ${own.path}; ${asPostgres}/initdb -D data --no-locale -E UTF8
    ${asPostgres}/pg_ctl start -D data -l log -o "-k ${own.path} -h ''"`);
  const startMs = performance.now();
  await cluster.must(
    `${next.home}/bin/pg_dumpall ${login} | ${next.home}/bin/psql -q -h ${own.path} -U postgres`,
  );
  const ownMs = Math.round(performance.now() - startMs);
  await cluster.must(`${asPostgres}/pg_ctl stop -D data -t 600; rm -r data; sync`);

  await shop.edit('postgres:15', 'postgres:18');
  await shop.edit('/var/lib/postgresql/data', '/var/lib/postgresql');
  await shop.run('shoal deploy --accept major/db --verbose');
  const hasOrder = () => shop.sql('select max(at) > pg_postmaster_start_time() from orders');
  await expect.poll(hasOrder, { timeout: 30_000 }).toBe('t');
  const gaps = 'select at - lag(at) over (order by id) as gap from orders';
  const downMs = Number(
    await shop.sql(`select (extract(epoch from max(gap)) * 1000)::int from (${gaps})`),
  );
  const figures = { megabytes, ownMs, downMs, ratio: downMs / ownMs, load: loadavg()[0] };
  process.stdout.write(`${JSON.stringify(figures)}\n`);
});
