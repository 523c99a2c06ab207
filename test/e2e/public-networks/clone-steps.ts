import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { outputOf } from '../lib/clients.ts';
import { type Cluster, patience } from '../lib/project-cluster.ts';

let first: Host;
let second: Host;

/** Servers that boot from the snapshot of a node. */
export function cloneSteps(cluster: Cluster): void {
  describe('snapshots of servers', () => {
    beforeAll(async () => {
      [first, second] = await Promise.all([cluster.bed.addHost(), cluster.bed.addHost()]);
      // Test hosts share /run, where `wireguard-go` names its socket after the node.
      const mount = 'mkdir -p /run/wireguard; mount -t tmpfs tmpfs /run/wireguard';
      await second.engine.exec('sh', ['-ec', mount]);
    });
    afterAll(async () => {
      for (const host of [first, second]) await cluster.bed.removeHost(host);
    });
    workerSteps(cluster);
    managerSteps(cluster);
  });
}

function workerSteps(cluster: Cluster): void {
  test('the clone of a worker runs nothing, also while the worker is away', async () => {
    await cluster.must('shoal encryption on');
    const id = await join(cluster, first);
    const before = await first.containers();
    await bootCopy(first, second);
    await cluster.expectProblem('node-cloned', `at ${second.address}`);
    await expect.poll(() => status(second), patience).toContain('this one runs nothing');
    expect(await cluster.bed.curl(cluster.bed.host(1), 8090)).toBeDefined();
    await Promise.all([first.stop(), second.stop()]);
    await second.startDaemon();
    await sleep(4000);
    await first.startDaemon();
    await expect.poll(() => state(first), patience).toBe('active');
    expect(await first.containers()).toEqual(before);
    expect(await second.containers()).toEqual([]);
    expect(await addressOf(cluster, first)).toBe(first.address);

    expect(await cluster.refusal(`shoal node keep ${id} ${second.address}`)).toContain('--yes');
    await cluster.must(`shoal node keep -y ${id} ${second.address}`);
    await untilRunning(first, 0);
    await untilRunning(second, 1);
    await expect.poll(() => cluster.bed.curl(cluster.bed.host(1), 8090), patience).toBeDefined();
    for (const host of [first, second]) outputOf(await host.shoal('leave', '--force'));
    await cluster.must(`docker service rm web; docker node rm --force ${id}`);
  });

  test('a snapshot replaces a lost worker, whose return stops nothing', async () => {
    const id = await join(cluster, first);
    await first.kill();
    await first.cutOff();
    await bootCopy(first, second);
    await untilRunning(second, 1);
    await expect.poll(() => cluster.bed.curl(cluster.bed.host(1), 8090), patience).toBeDefined();
    const before = await Promise.all([running(first), running(second)]);

    await first.heal();
    await first.startDaemon();
    await cluster.expectProblem('node-disputed', `${first.address} waits`);
    await cluster.must(
      `docker service create -d --name db --constraint node.id==${id} --mount src=db,dst=/data ${cluster.bed.image}`,
    );
    await expect
      .poll(() => cluster.must('docker service ps --no-trunc db'), patience)
      .toContain('claimed by two machines');
    await expect.poll(() => status(first), patience).toContain('until an admin chooses');
    await expect.poll(() => cluster.bed.curl(cluster.bed.host(1), 8090), patience).toBeDefined();
    expect(await Promise.all([running(first), running(second)])).toEqual(before);

    await cluster.must(`shoal node keep -y ${id} ${second.address}`);
    await untilRunning(first, 0);
    await untilRunning(second, 2);
    for (const host of [first, second]) outputOf(await host.shoal('leave', '--force'));
    await cluster.must(`docker service rm web db; docker node rm --force ${id}`);
    await cluster.must('shoal encryption off -y');
  });
}

function managerSteps(cluster: Cluster): void {
  test('the clone of the leader changes nothing', async () => {
    const managers = cluster.bed.hosts.slice(0, 3);
    const leader = await cluster.swarm.agreedLeader(managers);
    await bootCopy(leader, second);
    await cluster.expectProblem('node-cloned', `node ${leader.name}`);
    expect(await cluster.swarm.agreedLeader(managers)).toBe(leader);
    expect(await addressOf(cluster, leader)).toBe(leader.address);
    const keep = `shoal node keep -y ${leader.name} ${second.address}`;
    expect(await cluster.refusal(keep)).toContain('demote');
    outputOf(await second.shoal('leave', '--force'));
  });

  test('the clone of an only manager waits, and takes over when an admin forces it', async () => {
    outputOf(await first.shoal('init', '--advertise-addr', first.address));
    await bootCopy(first, second);
    await expect.poll(() => status(first), patience).toContain(`at ${second.address}`);
    await expect.poll(() => status(second), patience).toContain('this one runs nothing');
    outputOf(await first.shoal('leave', '--force'));
    await second.mustDocker('swarm', 'init', '--force-new-cluster', '--advertise-addr', 'eth0');
    await expect.poll(() => nodes(second), patience).toBe(`${second.name} Ready`);
    outputOf(await second.shoal('leave', '--force'));
  });

  test('the clone of an only manager that it cannot reach runs no job until an admin says so', async () => {
    outputOf(await second.shoal('init', '--advertise-addr', second.address));
    const job = 'service create -d --name tick --mode replicated-job --entrypoint true';
    await second.mustDocker(
      ...job.split(' '),
      '-l',
      'shoal.cron.schedule=* * * * *',
      cluster.bed.image,
    );
    await second.kill();
    await bootCopy(second, first);
    // A run becomes due meanwhile.
    await sleep(65_000);
    expect(await first.containers()).toEqual([]);
    expect(await status(first)).toContain('run "shoal init --force-new-cluster" here');

    outputOf(await first.shoal('init', '--force-new-cluster'));
    await expect.poll(() => nodes(first), patience).toBe(`${first.name} Ready`);
    const address = ['node', 'inspect', 'self', '--format', '{{.ManagerStatus.Addr}}'];
    await expect.poll(() => first.mustDocker(...address), patience).toBe(`${first.address}:2377`);
    await expect.poll(() => first.containers(), patience).not.toEqual([]);
  });
}

/** Joins a worker, and gives it a task. @returns the node's id */
async function join(cluster: Cluster, host: Host): Promise<string> {
  await cluster.swarm.join(host, 'worker', cluster.bed.host(1));
  const id = await host.mustDocker('info', '--format', '{{.Swarm.NodeID}}');
  await cluster.must(
    `docker service create -d --name web --constraint node.id==${id} -p 8090:80 ${cluster.bed.image}`,
  );
  await untilRunning(host, 1);
  return id;
}

function addressOf(cluster: Cluster, node: Host): Promise<string> {
  return cluster.must(`docker node inspect --format '{{.Status.Addr}}' ${node.name}`);
}

async function untilRunning(host: Host, count: number): Promise<void> {
  await expect.poll(() => running(host), patience).toHaveLength(count);
}

/** Starts the daemon of `to`, which is in no cluster, on a copy of the data root of `from`. */
async function bootCopy(from: Host, to: Host): Promise<void> {
  await to.stop();
  const roots = [from, to].map(({ node }) => `${node.dataRoot}/`);
  // Test hosts share their process ids, so the files that name a process stay behind.
  await to.engine.exec('rsync', ['-a', '--exclude=/proxy', '--exclude=/LOCK', ...roots]);
  await to.startDaemon();
}

async function running(host: Host) {
  return (await host.containers()).filter(({ isRunning }) => isRunning);
}

async function status(host: Host): Promise<string> {
  const { stdout, stderr } = await host.shoal('status');
  return (stdout + stderr).replaceAll(/\s+/g, ' ');
}

function state(host: Host): Promise<string> {
  return host.mustDocker('info', '--format', '{{.Swarm.LocalNodeState}}');
}

async function nodes(host: Host): Promise<string> {
  return (await host.docker('node', 'ls', '--format', '{{.Hostname}} {{.Status}}')).stdout;
}
