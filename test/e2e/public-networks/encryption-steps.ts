import { afterAll, expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { outsideAddress } from '../../integration/testbed/network.ts';
import type { Cluster } from '../lib/project-cluster.ts';
import {
  deployEcho,
  echoPort,
  markers,
  markersOnWire,
  sendMarkers,
  underLoad,
} from './echo-stack.ts';

const soon = { timeout: 40_000, interval: 500 };
const removeWireGuard = `ip link del dev "$(ip -br link | grep -o '^shwg-[^ ]*')"`;

const sh = async (host: Host, script: string): Promise<string> =>
  (await host.engine.exec('sh', ['-ec', script])).stdout;

/** Switches the encryption of all traffic on and off in a running cluster. */
export function encryptionSteps(cluster: Cluster): void {
  const expectServed = async (): Promise<void> => {
    await expect.poll(() => sendMarkers(cluster), soon).toEqual(markers);
  };
  const containers = (): Promise<unknown> =>
    Promise.all(cluster.bed.hosts.map((host) => host.containers()));

  afterAll(async () => {
    await cluster.run('shoal encryption off --yes --force');
    await cluster.run('docker stack rm echo');
  });

  test('a path that drops full packets fails the switch, also without any service', async () => {
    const { bed } = cluster;
    await bed.loseAt(bed.host(3), { only: 'udp', largerThan: 1480 });
    try {
      expect(await cluster.refusal('shoal encryption on')).toMatch(/n3/);
    } finally {
      await bed.lose([]);
    }
  });

  test('the cable shows a route, a published port and a query', async () => {
    await deployEcho(cluster);
    expect(await markersOnWire(cluster, expectServed)).toEqual(markers);
  });

  test('switching on under load fails no request and keeps the containers', async () => {
    const before = await containers();
    await underLoad(cluster, () => cluster.must('shoal encryption on'));
    expect(await containers()).toEqual(before);
  });

  test('the cable shows nothing, and the task sees the address of its client', async () => {
    expect(await markersOnWire(cluster, expectServed)).toEqual([]);
    expect(await cluster.bed.curl(cluster.bed.host(1), echoPort)).toBe(outsideAddress);
  });

  test('a restart of the daemon fails no request', async () => {
    await underLoad(cluster, async () => {
      await cluster.bed.host(2).kill();
      await cluster.bed.host(2).startDaemon();
      await cluster.swarm.settled();
    });
  });

  test('nothing is sent in clear without WireGuard and the rules, and both come back', async () => {
    const host = cluster.bed.host(1);
    const seen = await markersOnWire(cluster, async () => {
      host.pause();
      try {
        for (const fault of [removeWireGuard, 'nft delete table ip shoal']) {
          await sh(host, fault);
          expect((await sendMarkers(cluster)).join()).not.toContain('MARKER');
        }
      } finally {
        host.resume();
      }
      await expectServed();
    });
    expect(seen).toEqual([]);
  });

  natStep(cluster);

  test('switching off under load fails no request, and removes WireGuard', async () => {
    const before = await containers();
    await underLoad(cluster, () => cluster.must('shoal encryption off --yes'));
    expect(await containers()).toEqual(before);
    expect(await markersOnWire(cluster, expectServed)).toEqual(markers);
    await expect
      .poll(() => sh(cluster.bed.host(2), 'ip link; ip rule'), soon)
      .not.toMatch(/shwg|4754/);
  });
}

function natStep(cluster: Cluster): void {
  test('workers behind both kinds of NAT serve, with the same private address', async () => {
    const { bed, swarm } = cluster;
    await cluster.must('shoal encryption on');
    await using added = new AsyncDisposableStack();
    added.defer(async () => {
      await cluster.run('docker service rm natted');
    });
    const workers = await Promise.all(
      (['masquerade', 'one-to-one'] as const).map((nat) =>
        bed.addHost({ nat, privateAddress: '192.168.77.2' }),
      ),
    );
    for (const host of workers) {
      added.defer(async () => {
        await bed.removeHost(host);
        await cluster.run(`docker node rm --force ${host.name}`);
      });
    }
    const token = await swarm.must(bed.host(1), 'swarm', 'join-token', '-q', 'worker');
    for (const host of workers)
      await host.mustDocker('swarm', 'join', '--token', token, `${bed.host(1).address}:2377`);
    const flags = `--mode global --constraint node.role==worker --hostname '{{.Node.Hostname}}' -p 8091:80`;
    await cluster.must(`docker service create -d --name natted ${flags} ${bed.image}`);
    for (const entry of [bed.host(1), bed.host(3)]) {
      for (const { name } of workers)
        await expect.poll(() => bed.curl(entry, 8091), soon).toContain(name);
      expect(await bed.curl(entry, 8091, '/client')).toContain(outsideAddress);
    }
    // A new device has forgotten where the workers are, as after a reboot.
    await sh(bed.host(3), removeWireGuard);
    for (const { name } of workers)
      await expect.poll(() => bed.curl(bed.host(3), 8091), soon).toContain(name);
  });
}
