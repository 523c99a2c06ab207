import { beforeAll, expect, test } from 'vitest';

import { outsideAddress } from '../../integration/testbed/network.ts';
import { outputOf } from '../lib/clients.ts';
import type { TrafficReport } from '../lib/traffic.ts';
import { askUdp } from '../lib/udp.ts';
import type { Cluster } from './cluster.ts';
import { MeshService, until } from './mesh-service.ts';

const patiently = { timeout: 30_000, interval: 100 };

/** Uses a service through the published ports of a node that runs none of its tasks. */
export function meshSteps(cluster: Cluster): void {
  let mesh: MeshService;
  beforeAll(async () => {
    mesh = new MeshService(cluster.bed);
    await mesh.create();
  });

  test('leads from every node to every task', async () => {
    expect(await mesh.replicasOn(mesh.entry)).toEqual([]);
    const replicas = await mesh.replicas();
    for (const host of cluster.bed.hosts)
      await expect.poll(() => mesh.answers(host), patiently).toEqual(replicas);
  });
  test('shows the task the real client, by TCP and UDP', () => checkClient(cluster, mesh));
  test('answers the host itself, other nodes and containers', () => checkInsiders(cluster, mesh));
  test('obeys DOCKER-USER, and INPUT for the proxy', () => checkFirewall(cluster, mesh));
  test('fails no request in updates, a rollback, a scale-down and a drain', () =>
    changeUnderLoad(cluster, mesh));
  test('drops nothing when the daemon is killed', () => killDaemon(cluster, mesh));
  test('leaves out a host whose cable is pulled, and runs its replicas elsewhere', () =>
    pullCable(cluster, mesh));
  test('leaves out a dead container while the managers have no quorum', () =>
    killContainer(cluster, mesh));
  test('leaves out the tasks of a stopped engine, and works after its restart', () =>
    stopEngine(cluster, mesh));
  test('refuses connections without backends', async () => {
    await mesh.change('service scale -d mesh=0', 0);
    const url = `http://${mesh.entry.address}/`;
    const curl = `curl -s -m 5 ${url}; echo $?`;
    // curl exits with 7 when the connection is refused.
    expect((await cluster.bed.host(2).engine.exec('sh', ['-c', curl])).stdout).toBe('7\n');
    await mesh.entry.mustDocker('service', 'rm', 'mesh');
  });
}

async function checkClient({ bed }: Cluster, { entry }: MeshService): Promise<void> {
  for (const host of bed.hosts) {
    expect(await bed.curl(host, 80, '/client')).toBe(outsideAddress);
    expect((await askUdp(bed.outside, host.address, 53)).split(' ')[1]).toBe(outsideAddress);
  }
  expect(await entry.mustDocker('service', 'logs', 'mesh')).toContain(`client ${outsideAddress}`);
}

async function checkInsiders({ bed }: Cluster, mesh: MeshService): Promise<void> {
  const other = bed.host(2);
  const replicas = await mesh.replicas();
  const plain = await other.mustDocker('run', '-d', bed.image);
  const [task] = await mesh.replicasOn(other);
  const inside = async (id: string) =>
    `nsenter -n -t ${await other.mustDocker('inspect', '-f', '{{.State.Pid}}', id)}`;
  const cases = [
    [mesh.entry, '', [mesh.entry.address, '127.0.0.1', '[::1]']],
    [other, '', [mesh.entry.address, other.address]],
    [other, await inside(plain), [mesh.entry.address, other.address]],
    [other, await inside(task), [mesh.entry.address, other.address]],
  ] as const;
  for (const [host, prefix, addresses] of cases) {
    for (const address of addresses) {
      const curl = `${prefix} curl -s -m 2 --fail-early 'http://${address}/?[1-60]' || echo failed`;
      const { stdout } = await host.engine.exec('sh', ['-c', `(${curl}) | sort -u`]);
      expect(stdout.trim().split('\n'), `on ${host.name}: ${curl}`).toEqual(replicas);
    }
  }
  expect(replicas).toContain(
    (await askUdp(mesh.entry.engine.inside, '127.0.0.1', 53)).split(' ')[0],
  );
  await other.mustDocker('rm', '-f', plain);
}

async function checkFirewall({ bed }: Cluster, { entry }: MeshService): Promise<void> {
  const iptables = (rule: string) => entry.engine.exec('iptables', rule.split(' '));
  const setMode = (mode: string) =>
    entry.mustDocker('service', 'update', '-d', '--label-add', `shoal.lb.mode=${mode}`, 'mesh');
  const client = () => bed.curl(entry, 80, '/client');
  const reject = `-s ${outsideAddress} -p tcp -m conntrack --ctorigdstport 80 -j REJECT`;
  await iptables(`-I DOCKER-USER ${reject}`);
  expect(await client()).toBeUndefined();
  await setMode('proxy');
  await expect.poll(client, patiently).toBeDefined();
  await iptables(`-D DOCKER-USER ${reject}`);
  await iptables(`-I INPUT ${reject}`);
  expect(await client()).toBeUndefined();
  await setMode('kernel');
  await expect.poll(client, patiently).toBe(outsideAddress);
  await iptables(`-D INPUT ${reject}`);
}

async function changeUnderLoad({ bed }: Cluster, mesh: MeshService): Promise<void> {
  await using kernel = mesh.kernelTraffic();
  await using proxy = mesh.proxyTraffic();
  const flow = async () => (await askUdp(bed.outside, mesh.entry.address, 53)).split(' ')[0];
  await until('requests flow', () => kernel.count > 10 && proxy.count > 10);
  expect(await mesh.replicas()).toContain(await flow());

  await mesh.replace('service update -d --env-add VERSION=2 mesh');
  expect(await mesh.replicas()).toContain(await flow());
  await mesh.replace('service update -d --env-add VERSION=3 --update-order start-first mesh');
  await mesh.replace('service update -d --env-add VERSION=4 mesh');
  await mesh.replace('service rollback -d mesh');
  expect(await bed.curl(mesh.entry, 80, '/env?VERSION')).toBe('3');
  await mesh.entry.mustDocker('node', 'update', '--availability', 'drain', 'n4');
  await until('n4 is empty', async () => (await mesh.replicasOn(bed.host(4))).length === 0);
  await mesh.change('node update --availability active n4');
  await mesh.change('service scale -d mesh=2', 2);
  await mesh.change('service scale -d mesh=4');

  for (const traffic of [kernel, proxy]) {
    const { failures, byReplica } = await traffic.stop();
    expect(failures).toEqual([]);
    expect(Object.keys(byReplica).length).toBeGreaterThan(12);
  }
}

async function killDaemon({ swarm }: Cluster, mesh: MeshService): Promise<void> {
  await using kernel = mesh.kernelTraffic();
  await using proxy = mesh.proxyTraffic();
  const moreRequests = async () => {
    const { count } = kernel;
    await until('requests flow', () => kernel.count > count + 60);
  };
  await moreRequests();
  await mesh.entry.kill();
  await moreRequests();
  await mesh.entry.startDaemon();
  await swarm.settled();
  await moreRequests();
  for (const traffic of [kernel, proxy]) expect((await traffic.stop()).failures).toEqual([]);
}

async function pullCable({ bed, swarm }: Cluster, mesh: MeshService): Promise<void> {
  const lost = bed.host(4);
  const all = await mesh.replicas();
  const behind = await mesh.replicasOn(lost);
  expect(behind).not.toEqual([]);
  await using kernel = mesh.kernelTraffic();
  await using proxy = mesh.proxyTraffic();
  await until('requests flow', () => kernel.count > 10 && proxy.count > 10);
  const cutMs = Date.now();
  await lost.cutOff();
  try {
    const others = all.filter((replica) => !behind.includes(replica));
    // The replacement tasks may already respond too, so count only the old ones.
    const oldAnswers = async () =>
      (await mesh.answers()).filter((answer) => answer === 'failed' || all.includes(answer));
    await expect.poll(oldAnswers, patiently).toEqual(others);
    const [byKernel, byProxy] = await Promise.all([kernel.stop(), proxy.stop()]);
    console.log(`Cable pulled. Kernel: ${harm(byKernel, cutMs)}. Proxy: ${harm(byProxy, cutMs)}.`);
    // The proxy retries on another task, so only the requests that were under way fail.
    expect(byProxy.failures.length).toBeLessThan(4);
    await printMove(mesh, { cutMs, old: all, count: behind.length });
    await swarm.vacated(lost, bed.host(1), 'mesh');
  } finally {
    await lost.heal();
  }
  await swarm.settled();
  await until(
    'n4 has stopped its replicas',
    async () => (await mesh.replicasOn(lost)).length === 0,
  );
  // The later steps need a replica on n4 again. The node may be ready before its paths have passed
  // their test, and the scheduler avoids it until then. Its warning about the link lasts up to 20 s.
  const status = async () => outputOf(await mesh.entry.shoal('status'));
  await expect.poll(status, { timeout: 60_000, interval: 500 }).not.toContain('node n4');
  await mesh.change('service scale -d mesh=6', 6);
  await mesh.change('service scale -d mesh=4');
  expect(await mesh.replicasOn(lost)).not.toEqual([]);
  await expect.poll(() => mesh.answers(), patiently).toEqual(await mesh.replicas());
}

/** Waits until `count` new tasks run, and prints the times that the cluster recorded. */
async function printMove({ entry }: MeshService, { cutMs, old, count }): Promise<void> {
  const isNew = ({ Status }) =>
    Status.State === 'running' && !old.includes(Status.ContainerStatus.ContainerID.slice(0, 12));
  const filters = encodeURIComponent('{"service":["mesh"]}');
  let tasks = [];
  await until('the replacements run', async () => {
    tasks = JSON.parse((await entry.api('GET', `/tasks?filters=${filters}`)).text).filter(isNew);
    return tasks.length === count;
  });
  const lastMs = (times: string[]) => Math.max(...times.map(Date.parse)) - cutMs;
  const createdMs = lastMs(tasks.map(({ CreatedAt }) => CreatedAt));
  const runningMs = lastMs(tasks.map(({ Status }) => Status.Timestamp));
  console.log(`Replacements created after ${createdMs} ms, running after ${runningMs} ms.`);
}

function harm({ failures, delayed }: TrafficReport, sinceMs: number): string {
  const lastMs = Math.max(sinceMs, ...[...failures, ...delayed].map(({ atMs }) => atMs)) - sinceMs;
  const slowestMs = Math.max(0, ...delayed.map(({ tookMs }) => tookMs));
  return `${failures.length} failed, ${delayed.length} delayed by up to ${slowestMs} ms, the last of them sent after ${lastMs} ms`;
}

async function killContainer({ bed, swarm }: Cluster, mesh: MeshService): Promise<void> {
  const worker = bed.host(4);
  const managers = [bed.host(2), bed.host(3)];
  const all = await mesh.replicas();
  const [victim] = await mesh.replicasOn(worker);
  await Promise.all(managers.map((host) => host.kill()));
  try {
    await worker.mustDocker('kill', victim);
    const others = all.filter((replica) => replica !== victim);
    for (const host of [mesh.entry, worker])
      await expect.poll(() => mesh.answers(host), patiently).toEqual(others);
  } finally {
    await Promise.all(managers.map((host) => host.startDaemon()));
  }
  await swarm.settled();
  await mesh.converged(4);
}

async function stopEngine({ bed }: Cluster, mesh: MeshService): Promise<void> {
  const host = bed.host(2);
  const behind = await mesh.replicasOn(host);
  expect(behind).not.toEqual([]);
  await host.engine.halt('SIGTERM');
  try {
    await expect.poll(() => mesh.answers(), patiently).not.toContain('failed');
  } finally {
    await host.engine.start();
  }
  await until('the stopped tasks are replaced', async () =>
    (await mesh.replicas()).every((replica) => !behind.includes(replica)),
  );
  await mesh.converged(4);
  await expect.poll(() => mesh.answers(host), patiently).toEqual(await mesh.replicas());
}
