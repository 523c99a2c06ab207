// Clusters that are too old for a rolling upgrade stop all daemons, and start them as this version while their containers run.
// The steps of one release share the hosts and run in order. `-t 0.3.0` selects one release.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, describe, expect, test } from 'vitest';

import { packageVersion } from '../../common/platform/package-version.ts';
import { loadPostgresVolumeImage } from '../integration/lib/database-images.ts';
import { postgresData } from '../integration/lib/postgres-image.ts';
import type { Host } from '../integration/testbed/host.ts';
import { outsideAddress } from '../integration/testbed/network.ts';
import { releases } from '../lib/releases.ts';
import { setBackupRepository } from './lib/backup-repository.ts';
import { outputOf, runCommand } from './lib/clients.ts';
import { Cluster, patience } from './lib/project-cluster.ts';
import { startUpgraded, upgradeStopped } from './lib/stopped-upgrade.ts';

describe('a cluster of 0.3.0 with databases', () => {
  const release = releases.find(({ level }) => level === 3);
  const cluster = new Cluster({ postgres: loadPostgresVolumeImage }, release, { workers: 2 });
  const databases = ['shop_db', 'shop_audit'];
  const rows: number[] = [];
  let before: unknown;
  /** The worker that runs `shop_audit`, and is upgraded last. */
  let late: Host;

  /** Adds a row to each database, and expects all earlier rows. */
  async function expectRows(): Promise<void> {
    rows.push(rows.length + 1);
    const sql = `insert into inserted values (${rows.length}); select id from inserted`;
    for (const service of databases)
      expect(await cluster.exec(service, `psql -XAtqc '${sql}'`)).toBe(rows.join('\n'));
  }

  stopOnFailure(cluster);

  test('the old release runs the databases and the route', async () => {
    await deployShop(cluster);
    for (const service of databases)
      await expect.poll(() => cluster.exec(service, 'pg_isready'), patience).toContain('accepting');
    await expectRows();
    late = (await cluster.container('shop_audit')).host;
    await cluster.must('docker node update --availability active n4');
    await expectRoute(cluster, 'shop.test', cluster.bed.hosts);
    before = await containersOf(cluster);
  });

  test('no container restarts, the rows stay, and the route answers', async () => {
    const upgraded = cluster.bed.hosts.filter((host) => host !== late);
    await upgradeStopped(cluster.swarm.managers, [cluster.bed.host(4)]);
    await expectRoute(cluster, 'shop.test', upgraded);
    await expectRows();
    expect(await containersOf(cluster)).toEqual(before);
  });

  test('a worker left on 0.3.0 is refused, and its database starts nowhere else', async () => {
    const log = () => readFile(late.node.logPath, 'utf8');
    await expect
      .poll(log, patience)
      .toMatch(/upgrade every node to 0\.7\.0 first, or stop the daemons/);
    const state = () => cluster.must(`docker node inspect -f '{{.Status.State}}' ${late.name}`);
    await expect.poll(state, patience).toBe('down');
    // The orchestrator replaces the tasks of any other down node within this time.
    await sleep(30_000);
    const tasks = await cluster.must("docker service ps --format '{{.Node}}' shop_audit");
    expect(tasks).toBe(late.name);
    await expectRows();
    expect(await containersOf(cluster)).toEqual(before);
  });

  test('the worker returns with its database once it is upgraded', async () => {
    expect(await late.stop()).toBe(0);
    await startUpgraded(late);
    await cluster.swarm.settled();
    await expect
      .poll(() => cluster.must("shoal node ls --format '{{.ShoalVersion}}'"), patience)
      .toBe(cluster.bed.hosts.map(() => packageVersion()).join('\n'));
    await expectRoute(cluster, 'shop.test', cluster.bed.hosts);
    await expectRows();
    expect(await containersOf(cluster)).toEqual(before);
  });

  test('an unchanged deploy restarts nothing', async () => {
    expect(await cluster.must('shoal deploy', 'shop')).not.toMatch(/^\s*[~+-] /m);
    await expectRows();
    expect(await containersOf(cluster)).toEqual(before);
  });

  test('a backup holds the rows', async () => {
    await setBackupRepository(cluster.bed.host(1));
    await cluster.must('shoal volume backup shop_pgdata');
    await cluster.exec('shop_db', "psql -c 'delete from inserted'");
    await cluster.must('shoal volume restore shop_pgdata --yes');
    await expect.poll(() => cluster.exec('shop_db', 'pg_isready'), patience).toContain('accepting');
    await expectRows();
  });
});

describe('a cluster of 0.1.0', () => {
  const cluster = new Cluster({}, releases.at(-1), { workers: 1 });
  const create = (flags: string) =>
    cluster.must(`docker service create -d --no-resolve-image ${flags} ${cluster.bed.image}`);
  const volume = async () => JSON.parse(await cluster.must('shoal volume ls --json'))[0];
  const bridgeOf = async (host: Host) =>
    outputOf(await host.dockerOfEngine('network', 'ls', '-q', '--filter', 'name=ingress'));
  let before: unknown;

  stopOnFailure(cluster);

  test('the old release runs a published service and one with a volume', async () => {
    await create('--name web --replicas 4 -p 8080:80');
    await expect.poll(() => cluster.containers('web'), patience).toHaveLength(4);
    await create('--name db --mount src=data,dst=/data');
    await cluster.container('db');
    before = await containersOf(cluster);
  });

  test('no container restarts, and a node with the old ingress bridge answers from its own task', async () => {
    const bridges = () => Promise.all(cluster.bed.hosts.map(bridgeOf));
    const oldBridges = await bridges();
    await upgradeStopped(cluster.swarm.managers, cluster.swarm.workers);
    await cluster.swarm.settled();
    for (const { host, id } of await cluster.containers('web')) {
      await expect.poll(() => cluster.bed.curl(host, 8080), patience).toBe(id);
      for (let round = 0; round < 8; round += 1)
        expect(await cluster.bed.curl(host, 8080)).toBe(id);
    }
    expect(await bridges()).toEqual(oldBridges);
    expect(await containersOf(cluster)).toEqual(before);
  });

  test('an old service stays per-node, and the label gives its volume a home without a restart', async () => {
    const { Name, Policy, Home } = await volume();
    expect([Name, Policy, Home]).toEqual(['data', 'per-node', undefined]);
    const Node = (await cluster.container('db')).host.name;
    await cluster.must('docker service update -d --label-add shoal.volumes=exclusive db');
    await expect
      .poll(volume, patience)
      .toMatchObject({ Policy: 'exclusive', Home: { Node, State: 'ready' } });
    // This gives the orchestrator time to replace the task, if it wanted to.
    await sleep(3000);
    expect(await containersOf(cluster)).toEqual(before);
    // The next step drains nodes, which would move the volume.
    await cluster.must('docker service rm db');
  });

  test('a drain replaces the old ingress bridge, and the node joins the routing mesh', async () => {
    const { bed } = cluster;
    const worker = bed.host(4);
    const bridge = await bridgeOf(worker);
    await cluster.must('docker node update --availability drain n4');
    await expect.poll(() => bridgeOf(worker), patience).not.toBe(bridge);
    await cluster.must('docker node update --availability active n4');
    await create('--name pinned --constraint node.hostname==n4 -p 8081:80');
    await cluster.must('docker node update --availability drain n3');
    for (const host of [worker, bed.host(3)])
      await expect.poll(() => bed.curl(host, 8081, '/client'), patience).toBe(outsideAddress);
    await cluster.must('docker node update --availability active n3');
    expect(await bed.curl(bed.host(1), 8080)).toBeDefined();
  });

  test('each host serves an HTTP route', async () => {
    // No other node reaches a task on an ingress bridge of 0.1.0, which n1 and n2 still have.
    await create('--name site --mode global --label shoal.http.host=site.test');
    await expectRoute(cluster, 'site.test', cluster.bed.hosts);
  });
});

/**
 * Deploys `web` with a route on the managers, `db` with a named volume on n4, and `audit` on n5. Only its image declares the volume of `audit`, and
 * its constraint also allows n4, which this function leaves paused.
 */
async function deployShop(cluster: Cluster): Promise<void> {
  const image = `${cluster.registry}/postgres`;
  const on = (constraint: string) => ({ placement: { constraints: [constraint] } });
  const web = {
    image: cluster.bed.image,
    deploy: { ...on('node.role==manager'), labels: { 'shoal.http.host': 'shop.test' } },
  };
  const db = { image, volumes: [`pgdata:${postgresData}`], deploy: on('node.hostname==n4') };
  const audit = { image, deploy: on('node.role==worker') };
  const deploy = async (services: object): Promise<void> => {
    const project = { services, volumes: { pgdata: {} } };
    await writeFile(cluster.path('shop/compose.yaml'), JSON.stringify(project));
    await cluster.must('shoal deploy --yes', 'shop');
  };
  await mkdir(cluster.path('shop'));
  await deploy({ web, db });
  await cluster.must('docker node update --availability pause n4');
  await deploy({ web, db, audit });
}

/** Every container of the cluster, with its start time. */
function containersOf(cluster: Cluster): Promise<unknown> {
  return Promise.all(cluster.bed.hosts.map((host) => host.containers()));
}

async function expectRoute(cluster: Cluster, site: string, hosts: readonly Host[]): Promise<void> {
  const curl = [...cluster.bed.outside, 'curl', '-sf', '--noproxy', '*', '-m', '5'];
  for (const { address } of hosts)
    await expect
      .poll(() => runCommand([...curl, '-H', `Host: ${site}`, address], {}), patience)
      .toMatchObject({ code: 0 });
}

/** Prints the cluster's state when a step fails, and skips the later steps. */
function stopOnFailure(cluster: Cluster): void {
  let hasFailed = false;
  beforeEach(({ onTestFailed, skip }) => {
    skip(hasFailed, 'an earlier step has failed');
    onTestFailed(async () => {
      hasFailed = true;
      const line = 'shoal status; shoal node ls; docker service ps $(docker service ls -q)';
      console.log((await cluster.run(`set +e; ${line} --no-trunc`)).stdout);
    });
  });
}
