import { afterAll, expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { deploy } from '../site-deploys/site.ts';
import type { Cluster } from '../lib/project-cluster.ts';
import { Traffic } from '../lib/traffic.ts';

const soon = { timeout: 45_000, interval: 250 };
const port = 8095;

/** Waits until the problems of nodes, one on each line, match. */
async function expectProblem(cluster: Cluster, pattern: RegExp): Promise<void> {
  const problems = async (): Promise<string> =>
    (await cluster.problems())
      .filter(({ Subject }) => Subject.Type === 'node')
      .map(({ Kind, Cause, Remedy }) => `${Kind}: ${Cause}; ${Remedy}`)
      .join('\n');
  await expect.poll(problems, soon).toMatch(pattern);
}

async function expectServing({ bed }: Cluster, { name }: Host): Promise<void> {
  await expect.poll(() => bed.curl(bed.host(1), port), soon).toContain(name);
}

/** Expects no request to fail during `work`. @returns the nodes that served */
async function underLoad(cluster: Cluster, work: () => Promise<void>): Promise<string> {
  const { engine, address } = cluster.bed.host(1);
  await using traffic = new Traffic(engine, port, 20, address);
  await expect.poll(() => traffic.count, soon).toBeGreaterThan(0);
  await work();
  await expect.poll(() => traffic.count, soon).toBeGreaterThan(traffic.count + 40);
  const { failures, byReplica } = await traffic.stop();
  expect(failures).toEqual([]);
  return Object.keys(byReplica).join();
}

/** Joins a worker whose paths are broken in one way after another, under load. */
export function pathSteps(cluster: Cluster): void {
  let worker: Host;

  afterAll(async () => {
    await cluster.bed.lose([]);
    await cluster.run('docker service rm everywhere; docker stack rm paths');
    await cluster.bed.removeHost(worker);
    await cluster.run(`docker node rm --force ${worker.name}`);
  });

  test('a worker that joins with its UDP dropped costs no request and is named', async () => {
    const { bed, swarm } = cluster;
    const flags = `--mode global --hostname '{{.Node.Hostname}}' --stop-grace-period 1s -p ${port}:80`;
    [worker] = await Promise.all([
      bed.addHost(),
      cluster.must(`shoal service create --name everywhere ${flags} ${bed.image}`),
    ]);
    await bed.loseAt(worker, { only: 'udp' });
    const served = await underLoad(cluster, async () => {
      await swarm.join(worker, 'worker', bed.host(1));
      await expectDeployToAvoid(cluster, worker);
      const problem = /^node-unreachable: .* with n1, n2, n3: 4789\/udp .*; allow 4789.*$/;
      await expectProblem(cluster, problem);
    });
    expect(served).not.toContain(worker.name);
    expect((await cluster.run('shoal status')).stdout).toContain(
      `node ${worker.name} exchanges no`,
    );
  });

  test('a new path that drops large packets carries nothing until it heals', async () => {
    const served = await underLoad(cluster, async () => {
      await cluster.bed.loseAt(worker, { only: 'udp', largerThan: 1400 });
      const problem = /^path-mtu: .* n1, n2, n3, so they exchange no .* about 1400.*$/;
      await expectProblem(cluster, problem);
    });
    expect(served).not.toContain(worker.name);
    await cluster.bed.lose([]);
    await expectServing(cluster, worker);
    await expectProblem(cluster, /^$/);
  });

  test('a path in use that drops large packets is reported, and outlasts restarts of both daemons', async () => {
    await underLoad(cluster, async () => {
      await cluster.bed.loseAt(worker, { only: 'udp', largerThan: 1400 });
      const problem =
        /^path-mtu: .* n1, n2, n3, so large transfers hang.*; set the MTU of eth0 on n\d+ to 1400.*$/;
      await expectProblem(cluster, problem);
      for (const host of [worker, cluster.bed.host(1)]) {
        await host.kill();
        await host.startDaemon();
      }
      await cluster.swarm.agreedLeader(cluster.bed.hosts.slice(0, 3));
    });
    await expectServing(cluster, worker);
  });

  test('the remedy ends the problem', async () => {
    await expectProblem(cluster, /^path-mtu/);
    await worker.engine.exec('ip', ['link', 'set', 'eth0', 'mtu', '1400']);
    await expectProblem(cluster, /^$/);
    expect((await cluster.run('shoal doctor')).stdout).not.toMatch(/^FAIL/m);
  });

  test('with encryption, the doctor and the list of problems accept a worker behind NAT', async () => {
    const { bed, swarm } = cluster;
    await bed.lose([]);
    await cluster.must('docker stack rm paths');
    await bed.removeHost(worker);
    await cluster.must(`docker node rm --force ${worker.name}`);
    worker = await bed.addHost({ nat: 'masquerade' });
    await swarm.join(worker, 'worker', bed.host(1));
    await expectEncryptionToHelp(cluster, worker);
  });
}

async function expectEncryptionToHelp(cluster: Cluster, worker: Host): Promise<void> {
  await expectProblem(cluster, /^node-unreachable: .* NAT .*; run "shoal encryption on".*$/);
  try {
    await cluster.must('shoal encryption on');
    await expectServing(cluster, worker);
    await expectProblem(cluster, /^$/);
    expect((await cluster.run('shoal doctor')).stdout).not.toMatch(/^(FAIL|SKIP)/m);
    await cluster.bed.loseAt(worker, { only: 'udp' });
    expect((await cluster.run('shoal doctor')).stdout).toContain('4790/udp (WireGuard) is blocked');
  } finally {
    await cluster.run('shoal encryption off --yes --force');
  }
}

async function expectDeployToAvoid(cluster: Cluster, worker: Host): Promise<void> {
  const task = { image: cluster.bed.image, stop_grace_period: '1s' };
  const services = {
    spread: { ...task, deploy: { replicas: 2 } },
    pinned: { ...task, deploy: { placement: { constraints: ['node.role==worker'] } } },
  };
  const { stdout } = await deploy(cluster, 'paths', { services });
  expect.soft(stdout).toContain(`Warning: paths_pinned runs on ${worker.name}, which`);
  expect
    .soft(await cluster.must('docker service ps --format {{.Node}} paths_spread'))
    .not.toContain(worker.name);
}
