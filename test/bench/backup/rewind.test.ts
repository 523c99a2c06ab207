/**
 * The cost of `backup.rewind`, with Debian's PostgreSQL and SeaweedFS. Aims: 0.95 times the transactions without the key, a replay in at
 * most 1.5 times PostgreSQL's own recovery from local files, and a daemon whose memory does not grow with the log.
 * The log has 1,000 MB with `SHOAL_BENCH=full`, and otherwise 50.
 */
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { Cluster } from '../../e2e/lib/project-cluster.ts';
import { images, servers } from '../../e2e/rewind/images.ts';
import { Shop } from '../../e2e/rewind/shop.ts';
import { startS3 } from '../../integration/lib/s3-server.ts';
import { outsideAddress } from '../../integration/testbed/network.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const megabytes = isFull ? 1000 : 50;
/** One round of the shipping. */
const seconds = isFull ? 25 : 3;
const [server] = servers;
const image = `postgres:${server.version}`;
const cluster = new Cluster({ [image]: images[image] }, undefined, { managers: 1 });
const shop = new Shop(cluster, server);
const started = new AsyncDisposableStack();

beforeAll(async () => {
  const { location, envFile } = started.use(await startS3(cluster.bed.outside, outsideAddress));
  await writeFile(cluster.path('password'), 'the master password\n');
  await cluster.must(`
    shoal volume repository set ${location} --env-file ${envFile} --password-file password
    shoal node update --label-add databases=yes n1`);
  await shop.deploy();
  await shop.sql('select');
});
afterAll(() => started.disposeAsync());

function report(figures: object): void {
  process.stdout.write(`${JSON.stringify({ ...figures, load: loadavg()[0] })}\n`);
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return Math.round(performance.now() - startMs);
}

async function pgbench(flags: string): Promise<number> {
  const { bed } = cluster;
  const address = `-h ${bed.host(1).address} -p ${5400 + server.version} -U shop`;
  const line = `PGPASSWORD=sesame ${bed.outside.join(' ')} ${server.home}/bin/pgbench ${address} ${flags} shop 2>&1`;
  return Math.round(Number(/^tps = ([\d.]+)/m.exec(await cluster.must(line))?.[1]));
}

async function daemonMegabytes(): Promise<number> {
  const status = await readFile(`/proc/${cluster.bed.host(1).node.pid}/status`, 'utf8');
  return Math.round(Number(/VmRSS:\s+(\d+)/.exec(status)[1]) / 1024);
}

async function addKey(): Promise<void> {
  const sinceMs = Date.now();
  await shop.deploy({ rewind: '1d' });
  await shop.untilRestorable(sinceMs);
}

test('transactions with and without the key', async () => {
  await pgbench('-i -s 5');
  const run = (rounds: number) => pgbench(`-c 4 -T ${rounds * seconds}`);
  const before = await run(1);
  await addKey();
  const withKey = await run(2);
  await shop.deploy(undefined, '--yes --accept rewind/db');
  const slots = () => shop.sql('select count(*) from pg_replication_slots');
  await expect.poll(slots, { timeout: 60_000 }).toBe('0');
  const after = await run(1);
  report({ before, withKey, after, ratio: withKey / ((before + after) / 2) });
});

test('the replay of a long log', async () => {
  const host = cluster.bed.host(1);
  const data = await host.mustDocker('volume', 'inspect', '-f', '{{.Mountpoint}}', shop.volume);
  await shop.sql('create table filler (n int, pad text); create table done (n int)');
  await addKey();
  // The baseline's base is a copy of the idle server, and its archive is what this slot keeps.
  await shop.sql("select pg_create_physical_replication_slot('baseline', true)");
  await shop.sql('checkpoint');
  const own = started.use(await mkdtempDisposable(join(tmpdir(), 'shoal-baseline-'))).path;
  await cluster.must(`cp -a ${data} ${own}/base`);
  const position = async () => Number(await shop.sql("select pg_current_wal_lsn() - '0/0'"));
  const from = await position();
  const memory = [await daemonMegabytes()];
  while ((await position()) - from < megabytes * 1e6) {
    await shop.sql(
      "truncate filler; insert into filler select n, repeat('x', 200) from generate_series(1, 180000) n",
    );
    memory.push(await daemonMegabytes());
  }
  await shop.sql('insert into done values (1)');
  await cluster.must(`cp -a ${data}/pg_wal ${own}/archive; chown -R postgres ${own}; sync`);
  const at = new Date().toISOString();
  const end = await position();
  const stored = async () => {
    memory.push(await daemonMegabytes());
    const { text } = await host.api('GET', `/shoal/volumes/log?name=${shop.volume}`);
    return Date.parse(JSON.parse(text).at(-1).To);
  };
  await expect.poll(stored, { timeout: 300_000, interval: 3000 }).toBeGreaterThan(Date.parse(at));

  const ownMs = await timed(() =>
    cluster.must(`
      cd ${own}/base; rm postmaster.pid; touch recovery.signal
      setpriv --reuid postgres --regid postgres --clear-groups ${server.home}/bin/postgres -D . -k ${own} \\
        -c listen_addresses= -c hot_standby=off -c 'restore_command=cp ../archive/%f %p' 2>/dev/null &
      until [ ! -e recovery.signal ] && grep -q ^ready postmaster.pid; do kill -0 $!; sleep 0.1; done
      kill -INT $!; wait $!`),
  );
  const restoreMs = await timed(() => shop.shoal(`volume restore ${shop.volume} --at ${at} --yes`));
  expect(await shop.sql('select count(*) from done')).toBe('1');
  memory.push(await daemonMegabytes());
  report({
    logMegabytes: Math.round((end - from) / 1e6),
    ownMs,
    restoreMs,
    ratio: restoreMs / ownMs,
    memory,
  });
});
