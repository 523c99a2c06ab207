import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, describe, expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { outputOf } from '../lib/clients.ts';
import { type Cluster, patience } from '../lib/project-cluster.ts';

const soon = { timeout: 25_000, interval: 500 };

export function addressSteps(cluster: Cluster): void {
  describe('changing addresses', () => {
    let named: Host;
    let unnamed: Host;

    test('workers join with and without --advertise-addr', async () => {
      const manager = cluster.bed.host(1);
      [named, unnamed] = await Promise.all([cluster.bed.addHost(), cluster.bed.addHost()]);
      await cluster.swarm.join(named, 'worker', manager);
      await join(unnamed, manager);
      await Promise.all([serveOn(cluster, named, manager), serveOn(cluster, unnamed, manager)]);
    });

    test.for([
      { isNamed: true, restarts: false, address: '10.99.0.101' },
      { isNamed: false, restarts: false, address: '10.99.0.102' },
      { isNamed: true, restarts: true, address: '10.99.0.103' },
      { isNamed: false, restarts: true, address: '10.99.0.104' },
    ])(
      'a worker keeps its containers (--advertise-addr: $isNamed, restart: $restarts)',
      async ({ isNamed, restarts, address }) => {
        const worker = isNamed ? named : unnamed;
        const before = await worker.containers();
        if (restarts) await worker.stop();
        await worker.readdress(address);
        if (restarts) {
          // Long enough for a machine that answers no probe to count as down.
          await sleep(5000);
          await worker.startDaemon();
        }
        await expectServed(cluster, worker, cluster.bed.host(1));
        expect(await worker.containers()).toEqual(before);
      },
    );

    test('with one manager and encryption, a worker keeps its containers too', async () => {
      for (const host of [named, unnamed]) {
        await host.mustDocker('swarm', 'leave');
        await cluster.must(`docker service rm ${host.name}; docker node rm --force ${host.name}`);
      }
      outputOf(await named.shoal('init', '--encrypt', '--advertise-addr', named.address));
      await join(unnamed, named);
      await serveOn(cluster, unnamed, named);
      const before = await unnamed.containers();
      await unnamed.readdress('10.99.0.105');
      await expectServed(cluster, unnamed, named);
      expect(await unnamed.containers()).toEqual(before);
    });

    test("when the only manager's address changes, both nodes name --managers, which works", async () => {
      await named.readdress('10.99.0.106');
      const status = async (host: Host): Promise<string> => (await host.shoal('status')).stdout;
      await expect.poll(() => status(named), patience).toContain('--managers 10.99.0.106:2377');
      await expect.poll(() => status(unnamed), patience).toContain('--managers NEW_ADDRESS');
      await unnamed.stop();
      await unnamed.startDaemon({ '--managers': '10.99.0.106:2377' });
      await expectServed(cluster, unnamed, named);
    });

    afterAll(async () => {
      for (const host of [named, unnamed]) await cluster.bed.removeHost(host);
    });
  });
}

/** The published port of the service that is pinned to `worker`. */
function portOf(worker: Host): number {
  return 8600 + worker.number;
}

async function serveOn(cluster: Cluster, worker: Host, manager: Host): Promise<void> {
  const place = ['--constraint', `node.hostname==${worker.name}`, '-p', `${portOf(worker)}:80`];
  await manager.mustDocker(
    'service',
    'create',
    '-d',
    '--name',
    worker.name,
    ...place,
    cluster.bed.image,
  );
  await expectServed(cluster, worker, manager);
}

async function expectServed(cluster: Cluster, worker: Host, manager: Host): Promise<void> {
  const inspect = ['node', 'inspect', '-f', '{{.Status.State}} {{.Status.Addr}}', worker.name];
  await expect.poll(() => manager.mustDocker(...inspect), soon).toBe(`ready ${worker.address}`);
  await expect.poll(() => cluster.bed.curl(manager, portOf(worker)), soon).toBeDefined();
}

async function join(worker: Host, manager: Host): Promise<void> {
  const token = await manager.mustDocker('swarm', 'join-token', '-q', 'worker');
  await worker.mustDocker('swarm', 'join', '--token', token, manager.address);
}
