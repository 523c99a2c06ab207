/**
 * Two real hosts behind a router, in 10.0.0.0/24 and 10.0.1.0/24 as in a cloud. Shows that no subnet shadows their networks, and that overlay
 * traffic follows `--data-path-addr`, `--data-path-port` and the MTU of the underlay.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Host } from '../integration/testbed/host.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { outputOf, runCommand } from './lib/clients.ts';

const patiently = { timeout: 60_000, interval: 250 };

let bed: Testbed;
let manager: Host;
let worker: Host;

const shell = async (host: Host, script: string) =>
  (await host.engine.exec('sh', ['-ec', script])).stdout;
const errorsOf = (service: string) =>
  manager.mustDocker('service', 'ps', '--no-trunc', '--format', '{{.Error}}', service);

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 2 });
  [manager, worker] = bed.hosts;
  const router = `ip addr add 10.0.0.1/24 dev bridge; ip addr add 10.0.1.1/24 dev bridge
    sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.all.send_redirects=0 net.ipv4.conf.bridge.send_redirects=0`;
  outputOf(await runCommand([...bed.outside, 'sh', '-ec', router], {}));
  const setUp = (address, gateway) =>
    `ip link set eth0 mtu 1400; ip addr add ${address}/24 dev eth0; ip route add 10.0.0.0/16 via ${gateway}`;
  await shell(manager, setUp('10.0.0.11', '10.0.0.1'));
  await shell(worker, setUp('10.0.1.12', '10.0.1.1'));
  // The worker joins later, with a route over the beginning of the ingress subnet.
  await shell(worker, 'ip route add 10.219.0.0/23 via 10.0.1.1');
  const init = `--advertise-addr ${manager.address} --data-path-addr 10.0.0.11 --data-path-port 4999`;
  await manager.mustDocker('swarm', 'init', ...init.split(' '));
  const token = await manager.mustDocker('swarm', 'join-token', '-q', 'worker');
  const join = `--token ${token} --data-path-addr 10.0.1.12 ${manager.address}:2377`;
  await worker.mustDocker('swarm', 'join', ...join.split(' '));
});

afterAll(async () => {
  await bed[Symbol.asyncDispose]();
});

async function createWeb(): Promise<void> {
  const flags = '-d --name web -p 8080:80 --constraint node.role==worker --restart-condition none';
  await manager.mustDocker('service', 'create', ...flags.split(' '), bed.image);
}

test('a node refuses a bridge over one of its routes, and another ingress subnet cures it', async () => {
  await createWeb();
  const conflict = 'network ingress (10.219.0.0/19) overlaps route 10.219.0.0/23 dev eth0';
  await expect.poll(() => errorsOf('web'), patiently).toContain(conflict);
  expect((await worker.docker('info')).stderr).toContain(conflict);
  expect(await shell(worker, 'ip addr')).not.toContain('10.219.0.');

  await manager.mustDocker('service', 'rm', 'web');
  expect((await manager.api('DELETE', '/networks/ingress')).status).toBe(204);
  await manager.mustDocker(
    'network',
    'create',
    '-d',
    'overlay',
    '--ingress',
    '--subnet',
    '10.230.0.0/24',
    'ingress',
  );
  await createWeb();
  await expect.poll(() => bed.curl(worker, 8080), patiently).toBeDefined();
  expect((await worker.docker('info')).stderr).not.toContain('overlaps');
  expect(await worker.reaches('10.0.0.11')).toBe(true);
});

test("a new network avoids every node's routes", async () => {
  const refused = await manager.docker(
    'network',
    'create',
    '-d',
    'overlay',
    '--subnet',
    '10.0.1.0/24',
    'bad',
  );
  expect(refused.stderr).toMatch(/would shadow route 10\.0\.\S+ dev eth0 on node n\d/);
  await manager.mustDocker('network', 'create', '-d', 'overlay', 'app');
  const format = '{{range .IPAM.Config}}{{.Subnet}}{{end}}';
  expect(await manager.mustDocker('network', 'inspect', 'app', '-f', format)).toBe('10.219.2.0/24');
});

test('full-sized packets cross the router between the data path addresses', async () => {
  const create = (name, role) =>
    manager.mustDocker(
      'service',
      'create',
      '-d',
      '--name',
      name,
      '--network',
      'app',
      '--constraint',
      `node.role==${role}`,
      bed.image,
    );
  await create('near', 'manager');
  await create('far', 'worker');
  const near = () => manager.mustDocker('ps', '-q', '--filter', 'name=near');
  await expect.poll(near, patiently).not.toBe('');
  const pid = await manager.mustDocker('inspect', await near(), '-f', '{{.State.Pid}}');
  const inNear = async (...command) =>
    (await runCommand(['nsenter', '-t', pid, '-n', ...command], {})).stdout;
  const format = '{{range .Endpoint.VirtualIPs}}{{.Addr}}{{end}}';
  const [vip] = (await manager.mustDocker('service', 'inspect', 'far', '-f', format)).split('/');
  const download = async () => (await inNear('curl', '-sm', '5', `http://${vip}/slow?ms=1`)).length;
  await expect.poll(download, patiently).toBe(100_000);
  expect(await inNear('ip', 'link', 'show', 'eth0')).toContain('mtu 1350');
  const tunnel = await shell(manager, 'ip -d link show shvx; bridge fdb show dev shvx');
  for (const text of ['local 10.0.0.11', 'dstport 4999', 'dst 10.0.1.12'])
    expect(tunnel).toContain(text);
});
