import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { runCommand } from '../lib/clients.ts';
import { Traffic } from '../lib/traffic.ts';
import type { Cluster } from './cluster.ts';
import { until } from './mesh-service.ts';

const patiently = { timeout: 30_000, interval: 100 };
const root = join(import.meta.dirname, '../../..');
const streams = join(root, 'test/e2e/lib/streams');
const names = ['shop', 'empty', 'websocket', 'grpc'];

/** Uses services through their HTTP routes. No service publishes a port, and n1 runs no task. */
export function routeSteps(cluster: Cluster): void {
  beforeAll(() => createServices(cluster));
  afterAll(async () => {
    const { hosts } = cluster.bed;
    await cluster.bed.host(1).mustDocker('service', 'rm', ...names);
    for (const host of hosts)
      await until('port 80 is closed', async () => (await get(cluster, host, 'shop')) === '000');
  });

  test('answers on every node, with 404 for an unknown host and 503 without tasks', async () => {
    for (const host of cluster.bed.hosts) {
      await expect.poll(() => get(cluster, host, 'shop'), patiently).toBe('200');
      expect(await get(cluster, host, 'unknown')).toBe('404');
      expect(await get(cluster, host, 'empty')).toBe('503');
    }
  });
  test('fails no request in a rolling update', () => updateUnderLoad(cluster));
  test.each(['websocket', 'grpc'])('streams %s in both directions', async (kind) => {
    const { outside } = cluster.bed;
    const client = [process.execPath, join(streams, 'client/main.ts'), kind];
    const talk = [...client, cluster.bed.host(1).address, `${kind}.test`, 'one', 'two'];
    await expect
      .poll(() => runCommand([...outside, ...talk], {}), patiently)
      .toMatchObject({ code: 0, stdout: 'ONE\nTWO' });
  });
  test('shows the routes, and the requests of all nodes', () => checkReports(cluster));
  test('guards a route on every node', () => checkGuards(cluster));
  test('reports a route that fails as a problem on every manager', () => checkFailing(cluster));
  test('moves to the port of the settings', async () => {
    const manager = cluster.bed.host(1);
    const worker = cluster.bed.host(4);
    const moved = await manager.shoal('route', 'config', '--http-port', '8088');
    expect(moved.stdout).toMatch(/^HTTP port: +8088$/m);
    await expect.poll(() => get(cluster, worker, 'shop', 8088), patiently).toBe('200');
    expect(await get(cluster, worker, 'shop')).toBe('000');
    await manager.shoal('route', 'config', '--http-port', '80');
    await expect.poll(() => get(cluster, worker, 'shop'), patiently).toBe('200');
  });
}

async function createServices({ bed }: Cluster): Promise<void> {
  const create = (name: string, flags: string, ...command: string[]) => {
    const all = `-d --name ${name} --label shoal.http.host=${name}.test --constraint node.hostname!=n1 ${flags}`;
    return bed.host(1).mustDocker('service', 'create', ...all.split(' '), ...command);
  };
  // The test image has no runtime, so the stream servers use the host's Node.js and libraries.
  const mounts = [process.execPath, root, '/lib', ...(process.arch === 'x64' ? ['/lib64'] : [])];
  const node = [
    ...mounts.flatMap((path) => ['--mount', `type=bind,src=${path},dst=${path},readonly`]),
    '--entrypoint',
    process.execPath,
    bed.image,
    join(streams, 'server/main.ts'),
  ];
  const port = '--label shoal.http.port=8000';
  const update = '--update-monitor 100ms';
  await Promise.all([
    create('shop', `--replicas 2 -e GRACEFUL=1 ${update}`, bed.image),
    create('empty', '--replicas 0', bed.image),
    create('websocket', port, ...node, 'websocket'),
    create('grpc', `${port} --label shoal.http.protocol=h2c`, ...node, 'grpc'),
  ]);
}

/** Returns the status of one request from outside for the host `NAME.test`; `000` if there is no response. */
async function get(
  { bed }: Cluster,
  host: Host,
  name: string,
  port = 80,
  ...flags: string[]
): Promise<string> {
  const curl = ['curl', ...flags, '-s', '-m', '5', '-o', '/dev/null', '-w', '%{http_code}'];
  const target = ['-H', `Host: ${name}.test`, `http://${host.address}:${port}/`];
  return (await runCommand([...bed.outside, ...curl, ...target], {})).stdout;
}

async function inspectRoute({ bed }: Cluster, name: string) {
  return JSON.parse((await bed.host(1).api('GET', `/shoal/routes/${name}`)).text);
}

async function updateUnderLoad(cluster: Cluster): Promise<void> {
  const { bed } = cluster;
  const entry = bed.host(1);
  await until('all tasks serve', async () => (await inspectRoute(cluster, 'shop')).Tasks === 2);
  await using traffic = new Traffic({ inside: bed.outside }, 80, 200, entry.address, 'shop.test');
  await until('requests flow', () => traffic.count > 100);
  await entry.mustDocker('service', 'update', '-d', '--force', 'shop');
  await until('the update has completed', async () => {
    const { UpdateStatus } = JSON.parse((await entry.api('GET', '/services/shop')).text);
    return UpdateStatus?.State === 'completed';
  });
  const atEnd = traffic.count;
  await until('requests flow', () => traffic.count > atEnd + 100);
  const { failures, byReplica } = await traffic.stop();
  expect(failures).toEqual([]);
  expect(Object.keys(byReplica)).toHaveLength(4);
}

async function checkReports(cluster: Cluster): Promise<void> {
  const entry = cluster.bed.host(1);
  const { stdout } = await entry.shoal('route', 'ls');
  expect(stdout).toMatch(/^shop +shop\.test +\/ +80 +off +2 *$/m);
  expect(stdout).toMatch(/^empty +empty\.test +\/ +80 +off +0 +no healthy task/m);
  // Read the route's request counters. The first step has sent one request to each node.
  const { Traffic: counted } = await inspectRoute(cluster, 'empty');
  expect(counted).toMatchObject({ Nodes: 4, Requests: 4, ServerErrors: 4 });
  const text = (await entry.shoal('route', 'inspect', '--pretty', 'empty')).stdout;
  expect(text).toMatch(/^Requests: +4 \(0 4xx, 4 5xx\)\nLatency: +mean [\d.]+ ms, p50 within/m);
  // The daemon's only listener on loopback serves its metrics, on a port that the kernel chose.
  const listeners = await entry.engine.exec('ss', ['-Hltnp', 'src', '127.0.0.1']);
  const own = listeners.stdout.split('\n').find((line) => line.includes(`pid=${entry.node.pid},`));
  const [address] = /127\.0\.0\.1:\d+/.exec(own ?? '') ?? [];
  expect(await entry.curl(`http://${address}/metrics`)).toContain(
    'shoal_http_requests_total{service="empty",code="5xx"} 1\n',
  );
}

async function checkGuards(cluster: Cluster): Promise<void> {
  const { hosts } = cluster.bed;
  const manager = cluster.bed.host(1);
  const Data = Buffer.from('ann:right\r\n').toString('base64');
  await manager.api('POST', '/secrets/create', { Name: 'shop-users', Data });
  const update = (...flags: string[]) =>
    manager.mustDocker('service', 'update', '-d', ...flags, 'shop');
  await update(
    '--label-add=shoal.http.auth=secret:shop-users',
    '--label-add=shoal.http.tls=off',
    '--label-add=shoal.http.redirect-from=old.test',
  );
  for (const host of hosts) {
    await expect.poll(() => get(cluster, host, 'shop'), patiently).toBe('401');
    expect(await get(cluster, host, 'shop', 80, '-u', 'ann:right')).toBe('200');
    expect(await get(cluster, host, 'old')).toBe('308');
  }
  const removal = ['--label-rm=shoal.http.auth', '--label-rm=shoal.http.redirect-from'];
  await expect(update(...removal)).rejects.toThrow('add the label shoal.http.open=true');
  await update(...removal, '--label-add=shoal.http.open=true');
  await manager.mustDocker('secret', 'rm', 'shop-users');
}

async function checkFailing(cluster: Cluster): Promise<void> {
  const { bed } = cluster;
  const url = `http://${bed.host(4).address}/fail[1-40]`;
  await runCommand(
    [...bed.outside, 'curl', '-s', '-m', '5', '-H', 'Host: websocket.test', url],
    {},
  );
  const cause = /route of service websocket fails \d+% of its requests \(40 of 4\d in/;
  for (const manager of [bed.host(1), bed.host(2), bed.host(3)])
    await expect.poll(async () => (await manager.shoal('status')).stdout, patiently).toMatch(cause);
  const { Recent } = await inspectRoute(cluster, 'websocket');
  const { Version } = JSON.parse((await bed.host(1).api('GET', '/services/websocket')).text);
  expect(Recent.Versions).toContainEqual(
    expect.objectContaining({ SpecVersion: Version.Index, Errors: 40, InFlight: 0, WebSockets: 0 }),
  );
  expect(Recent.Gaps.filter(({ Reason }) => Reason !== 'recent')).toEqual([]);
}
