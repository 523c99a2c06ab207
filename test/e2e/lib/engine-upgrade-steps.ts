// Steps of upgrade.test.ts: n2 and n4 go from the `dockerd` of the PATH to that of SHOAL_TEST_ENGINE, with the bridges of an earlier
// release. Each has a task and a plain container on the network `old`. Without SHOAL_TEST_ENGINE, the engines only restart.
import { expect, test } from 'vitest';

import { busyboxImage } from '../../integration/lib/busybox-image.ts';
import type { Host } from '../../integration/testbed/host.ts';
import type { Testbed } from '../../integration/testbed/testbed.ts';
import { outputOf } from './clients.ts';

const programs = process.env['SHOAL_TEST_ENGINE'] ?? '';
const soon = { timeout: 60_000, interval: 300 };

/** @param port a published port of a service with a task on each host */
export function engineUpgradeSteps(testbed: () => Testbed, port: number): void {
  test('an engine with live-restore is upgraded, and its containers stay on their networks', async () => {
    const bed = testbed();
    const manager = bed.host(1);
    const host = bed.host(2);
    await manager.mustDocker('network', 'create', '-d', 'overlay', '--internal', 'closed');
    for (const name of ['n2', 'n4']) {
      const flags = `--name in-${name} --hostname inner-${name} --constraint node.hostname==${name}`;
      const rest = `--init --network closed ${busyboxImage} sleep 999`;
      await manager.mustDocker(...`service create -d ${flags} ${rest}`.split(' '));
    }
    await expectConnected(bed, port);
    const running = async () => outputOf(await host.dockerOfEngine('ps', '-q'));
    const before = await running();
    // A killed engine leaves its containers running, as one with live-restore does.
    await host.engine.halt('SIGKILL');
    await host.engine.start({ programs, args: ['--live-restore'] });
    await expectConnected(bed, port);
    expect(await running()).toBe(before);
  });

  test('an engine without live-restore is upgraded, and new tasks work on its old bridges', async () => {
    const bed = testbed();
    const host = bed.host(4);
    const plain = await plainContainer(host);
    await host.engine.halt('SIGTERM');
    await host.engine.start({ programs });
    await expect.poll(async () => (await host.docker('start', plain)).stderr, soon).toBe('');
    await expectConnected(bed, port);
  });
}

async function expectConnected(bed: Testbed, port: number): Promise<void> {
  for (const [host, { name: far }] of [
    [bed.host(2), bed.host(4)],
    [bed.host(4), bed.host(2)],
  ] as const) {
    await expectPing(host, `on-${host.name}`, `peer-${far}`);
    await expectPing(host, `on-${host.name}`, `crate-${far}`);
    await expectPing(host, `in-${host.name}`, `inner-${far}`);
  }
  const answered = new Set<string | undefined>();
  const fetch = async () => answered.add(await bed.curl(bed.host(1), port)).size;
  await expect.poll(fetch, { ...soon, interval: 10 }).toBeGreaterThanOrEqual(bed.hosts.length);
  expect(answered).not.toContain(undefined);
}

async function expectPing(host: Host, service: string, target: string): Promise<void> {
  const ping = async (): Promise<string> => {
    const id = outputOf(await host.dockerOfEngine('ps', '-q', '--filter', `name=${service}`));
    const result = await host.dockerOfEngine('exec', id, 'busybox', 'ping', '-c1', '-W1', target);
    return result.stdout + result.stderr;
  };
  await expect.poll(ping, soon).toContain('1 packets received');
}

async function plainContainer(host: Host): Promise<string> {
  const format = '{{.ID}} {{.Label "com.docker.swarm.task.id"}}';
  const lines = outputOf(await host.dockerOfEngine('ps', '--format', format)).split('\n');
  return lines.map((line) => line.trim()).find((line) => !line.includes(' ')) ?? '';
}
