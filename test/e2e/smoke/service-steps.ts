import { expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { Endurance } from '../lib/endurance.ts';
import { eventually } from '../lib/shoal-node.ts';
import { Traffic } from '../lib/traffic.ts';
import type { Cluster } from './cluster.ts';

/** Two for each host, so that a host keeps one while the other is replaced. */
const replicas = 8;
const port = 8080;
const limitMs = 120_000;

/** Takes the service `web` through its life: deploy, update under load, leader killed, worker lost, removal. */
export function serviceSteps(cluster: Cluster): void {
  let life: Endurance;

  test('is spread over all hosts, and each answers on the published port', async () => {
    const { bed, swarm } = cluster;
    life = new Endurance(bed, swarm, replicas);
    const flags = `-p ${port}:80 --env PARALLEL=1 --update-monitor 100ms --restart-delay 100ms`;
    await life.createWeb(bed.host(3), ...flags.split(' '));
    for (const host of bed.hosts) {
      expect(await life.running([host])).toHaveLength(replicas / bed.hosts.length);
      await until(`${host.name} answers`, async () => Boolean(await bed.curl(host, port)));
    }
  });

  test('is updated under load without a failed request', async () => {
    await updateUnderLoad(cluster, life);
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
    // The writer's services go too.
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

async function updateUnderLoad({ bed, swarm }: Cluster, life: Endurance): Promise<void> {
  const via = bed.host(2);
  const before = await life.running();
  await using onManager = new Traffic(bed.host(1).engine, port, 25);
  await using onWorker = new Traffic(bed.host(4).engine, port, 25);
  await until('requests flow', async () => onManager.count > 10 && onWorker.count > 10);
  await swarm.must(via, 'service', 'update', '--detach', '--env-add', 'VERSION=2', 'web');
  const format = '{{if .UpdateStatus}}{{.UpdateStatus.State}}{{end}}';
  await until(
    'the update completes',
    async () => (await swarm.must(via, 'service', 'inspect', 'web', '-f', format)) === 'completed',
  );
  for (const traffic of [onManager, onWorker]) {
    const { failures, byReplica } = await traffic.stop();
    expect(failures).toEqual([]);
    expect(Object.keys(byReplica).length).toBeGreaterThan(2);
  }
  const after = await life.running();
  expect(after).toHaveLength(replicas);
  expect(after.filter((container) => before.includes(container))).toEqual([]);
  expect(await bed.curl(via, port, '/env?VERSION')).toBe('2');
}

async function isDown({ bed, swarm }: Cluster, host: Host): Promise<boolean> {
  const nodes = await swarm.nodes(bed.host(1));
  return nodes.some(({ hostname, status }) => hostname === host.name && status === 'Down');
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  await eventually(what, async () => ((await holds()) ? true : undefined), limitMs);
}
