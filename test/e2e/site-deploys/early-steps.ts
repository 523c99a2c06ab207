// The engine's first check would come after an hour, so its empty health log shows who has checked the container.
import { expect, test, vi } from 'vitest';

import { loadRedisImage } from '../../integration/lib/database-images.ts';
import { loadPostgresImage } from '../../integration/lib/postgres-image.ts';
import { outputOf } from '../lib/clients.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { deploy, deploySite } from './site.ts';
import { visit } from './visitor.ts';

/** As in the official image, a temporary server on the Unix socket runs the init script. That ends once `/tmp/continue` exists. */
const entrypoint = `#!/bin/sh -e
initdb --no-sync --auth trust --no-locale --encoding UTF8
echo 'host all all all trust' >>"$PGDATA/pg_hba.conf"
postgres -c listen_addresses= -c unix_socket_directories=/tmp &
until [ -e /tmp/continue ]; do sleep 0.2; done
psql -c 'create table seeded (id int)'
kill -INT $!; wait
exec postgres -c 'listen_addresses=*' -c unix_socket_directories=/tmp
`;

const unchecked = { Status: 'starting', Log: [] };

async function inspect(cluster: Cluster, service: string) {
  const { host, id } = await cluster.container(service);
  return JSON.parse(outputOf(await host.dockerOfEngine('inspect', id)))[0];
}

export function earlySteps(cluster: Cluster): void {
  siteSteps(cluster);
  databaseStep(cluster);
  loadingStep(cluster);
}

function siteSteps(cluster: Cluster): void {
  const site = (VERSION: string, more = '') => ({
    environment: { VERSION },
    healthcheck: { test: `nc 127.0.0.1 8000 -e true ${more}`, interval: '1h' },
  });

  test.concurrent("a site serves before the engine's first check, also after a crash", async () => {
    for (const version of ['1', '2'])
      expect(await deploySite(cluster, 'early', site(version))).toMatchObject({ code: 0 });
    const served = { status: 200, body: expect.stringMatching(/^2 /) };
    expect(await visit(cluster, 'early')).toMatchObject(served);
    const before = await inspect(cluster, 'early_web');
    expect(before.State.Health).toMatchObject(unchecked);

    const { host, id } = await cluster.container('early_web');
    outputOf(await host.dockerOfEngine('kill', id));
    for (const via of [1, 2, 3])
      await vi.waitFor(
        async () => expect(await visit(cluster, 'early', { via })).toMatchObject(served),
        patience,
      );
    const after = await inspect(cluster, 'early_web');
    expect(after).toMatchObject({ Id: before.Id, State: { Health: unchecked } });
    expect(after.State.StartedAt).not.toBe(before.State.StartedAt);
    await cluster.must('shoal stack rm early');
  });

  test.concurrent('a version that passes only its first check is rolled back', async () => {
    expect(await deploySite(cluster, 'once', site('1'))).toMatchObject({ code: 0 });
    const { environment, healthcheck } = site('2', '&& mkdir /tmp/checked');
    const keys = { environment, healthcheck: { ...healthcheck, interval: '12s', retries: 1 } };
    expect(await deploySite(cluster, 'once', keys)).toMatchObject({ code: 3 });
    expect((await visit(cluster, 'once')).body).toMatch(/^1 /);
    await cluster.must('shoal stack rm once');
  });
}

function databaseStep(cluster: Cluster): void {
  test.concurrent('a migration waits while PostgreSQL initialises and pg_isready passes', async () => {
    await cluster.pushImages({
      'postgres:seeding': (socket, name) =>
        loadPostgresImage(socket, name, [], { '/entrypoint': entrypoint }),
    });
    const image = `${cluster.registry}/postgres:seeding`;
    const db = {
      image,
      restart: 'always',
      stop_signal: 'SIGINT',
      healthcheck: { test: 'pg_isready', interval: '1h' },
    };
    const migrate = {
      image,
      command: ['psql', '-h', 'db', '-c', 'insert into seeded values (1)'],
      depends_on: { db: { condition: 'service_healthy' } },
    };
    const web = {
      image: cluster.bed.image,
      depends_on: { migrate: { condition: 'service_completed_successfully' } },
    };
    const project = { services: { db, migrate, web } };
    const deployed = deploy(cluster, 'seeding', project);
    await vi.waitFor(() => cluster.exec('seeding_db', 'pg_isready'), patience);
    await cluster.exec('seeding_db', 'for n in 1 2 3 4 5; do sleep 1; pg_isready; done');
    expect(await cluster.must('shoal service ps seeding_db')).toContain('Starting');
    expect(await cluster.must('shoal stack ps seeding')).not.toContain('migrate');
    await cluster.exec('seeding_db', 'touch /tmp/continue');
    expect(await deployed).toMatchObject({ code: 0 });
    expect(await cluster.exec('seeding_db', 'psql -Atc "select id from seeded"')).toBe('1');
    expect((await inspect(cluster, 'seeding_db')).State.Health).toMatchObject(unchecked);
    await cluster.must('shoal stack rm --volumes --yes seeding');
  });
}

/** Saves a thousand keys, and starts a server that takes 8 s to load them. */
const slowRedis = `redis-server --dir /store --bind 127.0.0.1 &
until redis-cli -e eval 'for n = 1, 1000 do redis.call("set", n, n) end' 0; do :; done
redis-cli shutdown save; wait
exec redis-server --dir /store --protected-mode no --key-load-delay 8000 --loading-process-events-interval-bytes 1024`;

function loadingStep(cluster: Cluster): void {
  test('a migration waits while Redis loads and its ping passes', { tags: ['long'] }, async () => {
    await cluster.pushImages({ 'redis:loading': loadRedisImage });
    const image = `${cluster.registry}/redis:loading`;
    const redis = {
      image,
      command: ['sh', '-c', slowRedis],
      restart: 'always',
      volumes: ['data:/store'],
      healthcheck: { test: 'redis-cli ping', interval: '20s' },
    };
    const migrate = {
      image,
      command: 'redis-cli -e -h redis incr 1000',
      depends_on: { redis: { condition: 'service_healthy' } },
    };
    const web = {
      image: cluster.bed.image,
      depends_on: { migrate: { condition: 'service_completed_successfully' } },
    };
    const project = { services: { redis, migrate, web }, volumes: { data: {} } };
    const deployed = deploy(cluster, 'loading', project);
    const ping = () => cluster.exec('loading_redis', 'redis-cli ping');
    await vi.waitFor(async () => expect(await ping()).toContain('LOADING'), patience);
    expect(await deployed).toMatchObject({ code: 0 });
    expect(await cluster.exec('loading_redis', 'redis-cli get 1000')).toBe('1001');
    await cluster.must('shoal stack rm --volumes --yes loading');
  });
}
