import { expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { Endurance } from '../lib/endurance.ts';
import { eventually } from '../lib/shoal-node.ts';
import type { Cluster } from './cluster.ts';

const replicas = 4;
const port = 8080;
const limitMs = 120_000;

/** Takes the service `web` through its life: deploy, leader killed, worker lost, removal. */
export function serviceSteps(cluster: Cluster): void {
  let life: Endurance;

  test('is spread over all hosts, and each answers on the published port', async () => {
    const { bed, swarm } = cluster;
    life = new Endurance(bed, swarm, replicas);
    const flags = `-p ${port}:80 --env PARALLEL=1 --restart-delay 100ms`;
    await life.createWeb(bed.host(3), ...flags.split(' '));
    for (const host of bed.hosts) {
      expect(await life.running([host])).toHaveLength(replicas / bed.hosts.length);
      await until(`${host.name} answers`, async () => Boolean(await bed.curl(host, port)));
    }
  });

  test('keeps running when the leader is killed, and no acknowledged write is lost', async () => {
    const { swarm } = cluster;
    life.writer.start();
    try {
      await life.writer.until(3);
      await life.endureDeath([await swarm.agreedLeader()]);
    } finally {
      await life.writer.stop();
    }
  });

  test('moves to the other hosts when the worker is lost, and the worker can return', async () => {
    const { bed, swarm } = cluster;
    const worker = bed.host(4);
    expect(await life.running([worker])).not.toEqual([]);
    await worker.powerOff();
    try {
      await until('n4 is down', async () => await isDown(cluster, worker));
      await until(
        'the managers run every replica',
        async () => (await life.running(swarm.managers)).length === replicas,
      );
    } finally {
      await worker.powerOn();
    }
    await swarm.settled();
    await life.untilAllRun(bed.host(2));
    expect(await life.running([worker])).toEqual([]);
  });

  test('leaves no container when it is removed', async () => {
    const { bed, swarm } = cluster;
    // Also remove the services that the background writer created.
    const ids = await swarm.must(bed.host(1), 'service', 'ls', '-q');
    await swarm.must(bed.host(1), 'service', 'rm', ...ids.split('\n'));
    for (const host of bed.hosts) {
      await until(
        `${host.name} has no container`,
        async () => (await host.dockerOfEngine('ps', '-aq', '--filter', 'name=web')).stdout === '',
      );
    }
  });
}

async function isDown({ bed, swarm }: Cluster, host: Host): Promise<boolean> {
  const nodes = await swarm.nodes(bed.host(1));
  return nodes.some(({ hostname, status }) => hostname === host.name && status === 'Down');
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  await eventually(what, async () => ((await holds()) ? true : undefined), limitMs);
}
