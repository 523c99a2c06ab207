// Plain containers and Compose projects on an attachable network, on a manager and a worker with real engines. The steps run in order.
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { busyboxImage, loadBusyboxImage } from '../integration/lib/busybox-image.ts';
import type { Host } from '../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { outputOf, runCommand } from './lib/clients.ts';
import { eventually } from './lib/shoal-node.ts';

const limitMs = 30_000;
let bed: Testbed;
let manager: Host;
let worker: Host;

/** Runs a `docker` command whose arguments contain no spaces. */
const docker = (host: Host, line: string) => host.mustDocker(...line.split(' '));

const request = (target: string) => [
  'sh',
  '-c',
  `echo -e 'GET / HTTP/1.0\\r\\n\\r' | busybox nc -w 3 ${target} 80`,
];

/** Waits until the container `from` gets a response from the web server with the host name `hostname` at `target`. */
async function expectReach(host: Host, from: string, target: string, hostname: string) {
  const fetch = async () => (await host.docker('exec', from, ...request(target))).stdout;
  await expect.poll(fetch, { timeout: limitMs }).toContain(hostname);
}

const addressOf = (host: Host, container: string) =>
  docker(host, `inspect -f {{.NetworkSettings.Networks.front.IPAddress}} ${container}`);

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 2 });
  [manager, worker] = [bed.host(1), bed.host(2)];
  await Swarm.form(shoalSwarm, [manager], [worker]);
  for (const host of bed.hosts) await loadBusyboxImage(host.engine.socketPath);
  await docker(manager, 'network create -d overlay --attachable --subnet 10.201.0.0/24 front');
  await docker(manager, 'network create -d overlay --attachable back');
  await docker(manager, 'network create -d overlay closed');
  const placement = '--constraint node.role==manager';
  await docker(
    manager,
    `service create -d --name api --hostname task --network front ${placement} ${bed.image}`,
  );
});

afterAll(async () => {
  await bed[Symbol.asyncDispose]();
});

test('containers reach each other and a service by name across nodes, and -p works', async () => {
  const flags = '--network front --network-alias db --ip 10.201.0.77 -p 8090:80';
  await docker(worker, `run -d --name web --hostname plain ${flags} ${bed.image}`);
  for (const host of bed.hosts)
    await docker(
      host,
      `run -d --init --name ${host.name} --network front ${busyboxImage} sleep 999`,
    );
  const shortId = await docker(worker, 'ps -q --filter name=web --filter network=front');
  for (const name of ['web', 'db', shortId, '10.201.0.77'])
    await expectReach(manager, 'n1', name, 'plain');
  await expectReach(worker, 'n2', 'api', 'task');
  expect(await bed.curl(worker, 8090)).toContain('plain');
  expect(await worker.curl('http://127.0.0.1:8090/')).toContain('plain');
  expect(await docker(worker, 'ps --filter name=web --format {{.Networks}}')).toBe('front');
});

test('the first request of a new container succeeds', async () => {
  const run = ['run', '--rm', '--network', 'front', busyboxImage];
  expect(await worker.mustDocker(...run, ...request('api'))).toContain('task');
});

test('a closed network and a taken address are refused', async () => {
  const closed = await worker.docker('create', '--network', 'closed', busyboxImage);
  expect(closed.stderr).toContain('network closed not manually attachable');
  const taken = await manager.docker(
    'create',
    '--network',
    'front',
    '--ip',
    '10.201.0.77',
    busyboxImage,
  );
  expect(taken.stderr).toContain('address 10.201.0.77 is already in use');
});

test('a container keeps its address when it restarts, and its name follows a rename', async () => {
  const before = await addressOf(worker, 'n2');
  await docker(worker, 'restart -t 1 n2');
  expect(await addressOf(worker, 'n2')).toBe(before);
  await docker(worker, 'stop -t 1 web');
  await docker(worker, 'start web');
  await docker(worker, 'rename web site');
  await expectReach(manager, 'n1', 'site', 'plain');
  await expectReach(worker, 'n2', 'api', 'task');
});

test('connect and disconnect work on running containers', async () => {
  await docker(worker, `run -d --name late --hostname latecomer ${bed.image}`);
  await docker(worker, 'network connect --alias cache back late');
  await docker(manager, 'network connect back n1');
  expect((await manager.docker('network', 'connect', 'back', 'n1')).code).toBe(1);
  await expectReach(manager, 'n1', 'cache', 'latecomer');
  expect((await manager.docker('network', 'rm', 'back')).stderr).toContain('in use');
});

test('a container that is connected later resolves names if its DNS server is the gateway', async () => {
  await docker(worker, `run -d --init --name guest --dns 10.201.0.1 ${busyboxImage} sleep 999`);
  await docker(worker, 'network connect front guest');
  await expectReach(worker, 'guest', 'api', 'task');
  await docker(worker, 'rm -f guest');
});

test('a stopped container starts again after its bridge was pruned while the daemon was down', async () => {
  await docker(worker, 'stop -t 1 late');
  await worker.stop();
  outputOf(await worker.dockerOfEngine('network', 'prune', '-f'));
  await worker.startDaemon();
  const start = async () => (await worker.docker('start', 'late')).stderr;
  await expect.poll(start, { timeout: limitMs }).toBe('');
  await expectReach(manager, 'n1', 'cache', 'latecomer');
  await docker(manager, 'network disconnect back n1');
  await docker(worker, 'network disconnect back late');
  await docker(manager, 'network rm back');
});

test.each([1, 2])('Compose on host %i joins the network and recreates nothing', async (number) => {
  const host = bed.host(number);
  const directory = join(host.node.directory, 'project');
  const file = join(directory, 'compose.yaml');
  const compose = async (...args: string[]) =>
    outputOf(
      await runCommand(['docker-compose', '-f', file, ...args], {
        DOCKER_HOST: `unix://${host.node.socketPath}`,
      }),
    );
  const write = async (hostname: string) => {
    const front = { ipv4_address: '10.201.0.88' };
    const services = {
      shop: { image: bed.image, hostname, networks: { default: {}, front } },
      local: { image: bed.image, hostname: 'neighbour' },
      // Before API 1.44 Compose creates a container with one network, which must be the overlay.
      job: {
        image: busyboxImage,
        init: true,
        command: 'sleep 999',
        networks: { default: {}, front: { priority: 1 } },
      },
    };
    await writeFile(file, JSON.stringify({ services, networks: { front: { external: true } } }));
  };
  await mkdir(directory);
  await write('first');
  await compose('up', '-d');
  const ids = await compose('ps', '-q');
  const job = await compose('ps', '-q', 'job');
  await expectReach(host, job, 'api', 'task');
  await expectReach(host, job, 'local', 'neighbour');
  await compose('up', '-d');
  expect(await compose('ps', '-q')).toBe(ids);
  await write('second');
  await compose('up', '-d');
  const other = host === manager ? worker : manager;
  await expectReach(other, other.name, 'shop', 'second');
  await compose('down', '-t', '1');
});

test('without the manager, containers start and are removed; addresses are released later', async () => {
  await manager.stop();
  await docker(worker, `run --rm ${busyboxImage} true`);
  await docker(worker, 'restart -t 1 n2');
  await expectReach(worker, 'n2', 'api', 'task');
  await docker(worker, 'rm -f site');
  await manager.startDaemon();
  const reuse = `run --rm --network front --ip 10.201.0.77 ${busyboxImage} true`.split(' ');
  await eventually(
    'the address is free',
    async () => (await manager.docker(...reuse)).code === 0 || undefined,
    limitMs,
  );
});

test('leaving disconnects the containers, and removing the node releases their addresses', async () => {
  await docker(worker, 'swarm leave');
  expect(await docker(worker, 'inspect -f {{.NetworkSettings.Networks}} n2')).toBe('map[]');
  expect(await docker(worker, 'network ls -q --filter name=front')).toBe('');
  await docker(manager, 'node rm -f n2');
  await docker(manager, 'service rm api');
  await docker(manager, 'rm -f n1');
  await docker(manager, 'network rm front');
});
