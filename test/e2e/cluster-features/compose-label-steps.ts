import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { busyboxImage } from '../../integration/lib/busybox-image.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { outputOf } from '../lib/clients.ts';
import { askUdp } from '../lib/udp.ts';
import type { Cluster } from './cluster.ts';
import { Stack } from './stack.ts';

const patiently = { timeout: 60_000, interval: 200 };

/** Runs services with the labels and mounts that `shoal deploy` makes of a Compose file. */
export function composeLabelSteps(cluster: Cluster): void {
  test('a port opens only on its addresses, also after a rollback and restarts', () =>
    checkAddresses(cluster));
  test('a task outlasts failing checks and a daemon restart, and finds itself by name', () =>
    checkStartup(cluster));
  test('a tmpfs has its options, a missing directory is made, and an unmounted volume gets a name', () =>
    checkMounts(cluster));
}

const docker = (host: Host, line: string, ...more: string[]) =>
  host.mustDocker(...line.split(' '), ...more);

async function pushBusybox({ bed }: Cluster): Promise<string> {
  await new Stack(bed, bed.host(1)).pushImage();
  return `${bed.image.split('/')[0]}/${busyboxImage}`;
}

async function checkAddresses({ bed }: Cluster): Promise<void> {
  const manager = bed.host(1);
  const worker = bed.host(4);
  const entries = `127.0.0.1:8101:80,[::1]:8101:80,127.0.0.1:8102:53/udp,127.0.0.1:8103:80,${worker.address}:8104:80`;
  await docker(
    manager,
    `service create -d --name bound -e UDP_PORT=53 -e PARALLEL=1 --constraint node.hostname==n1 -p 8101:80 -p 8102:53/udp -p published=8103,target=80,mode=host -p 8104:80 -l shoal.ports.address=${entries} ${bed.image}`,
  );
  const openPlaces = async (host: Host): Promise<string[]> => {
    const answersUdp = async (...where: [readonly string[], string]) => {
      const answer = await askUdp(...where, 8102, 40_000 + host.number);
      expect(answer).not.toBe('');
      return answer !== 'timeout';
    };
    const answers = {
      loopback: host.curl('http://127.0.0.1:8101/'),
      'loopback v6': host.curl('http://[::1]:8101/'),
      'loopback udp': answersUdp(host.engine.inside, '127.0.0.1'),
      'loopback host mode': host.curl('http://127.0.0.1:8103/'),
      'own address': host.curl(`http://${host.address}:8101/`),
      outside: bed.curl(host, 8101),
      'outside udp': answersUdp(bed.outside, host.address),
      'outside host mode': bed.curl(host, 8103),
      'outside 8104': bed.curl(host, 8104),
    };
    const results = await Promise.all(Object.values(answers));
    return Object.keys(answers).filter((_, index) => results[index]);
  };
  const everywhere = ['loopback', 'loopback v6', 'loopback udp'];
  const expectBound = async () => {
    await expect
      .poll(() => Promise.all([manager, worker].map(openPlaces)), patiently)
      .toEqual([
        [...everywhere, 'loopback host mode'],
        [...everywhere, 'outside 8104'],
      ]);
  };
  await expectBound();
  expect(outputOf(await manager.shoal('service', 'ls'))).toContain('127.0.0.1:8101->80/tcp');
  expect(outputOf(await manager.shoal('service', 'inspect', '--pretty', 'bound'))).toContain(
    'Address = ::1',
  );

  await docker(manager, 'service update -d --label-add shoal.ports.address=0.0.0.0:8101:80 bound');
  await expect.poll(() => bed.curl(worker, 8101), patiently).toBeDefined();
  await docker(manager, 'service rollback -d bound');
  await expectBound();

  const proxyPid = await worker.node.proxyPid();
  await worker.kill();
  process.kill(proxyPid, 'SIGKILL');
  await worker.startDaemon();
  await expectBound();
  await docker(manager, 'service rm bound');
}

async function checkStartup(cluster: Cluster): Promise<void> {
  const manager = cluster.bed.host(1);
  const worker = cluster.bed.host(4);
  const check = 'busybox wget -qO- http://me/ready';
  await docker(manager, 'network create -d overlay --subnet 10.77.0.0/24 own');
  await docker(
    manager,
    'service create -d --name slow --network name=own,alias=me --constraint node.hostname==n4 --init --health-interval 300ms --health-retries 1 ' +
      '-l shoal.health.startup=wait -l shoal.dns.self=true -l shoal.vip=own=10.77.0.200 -l shoal.container-name=tortoise --health-cmd',
    check,
    await pushBusybox(cluster),
    ...'busybox httpd -f -h /'.split(' '),
  );
  const health = async () =>
    (await worker.dockerOfEngine('ps', '-f', 'name=slow', '--format', '{{.Status}}')).stdout;
  const states = () => docker(manager, 'service ps slow --format {{.CurrentState}}');
  await expect.poll(health, patiently).toContain('(unhealthy)');
  await worker.kill();
  await worker.startDaemon();
  expect(await states()).toMatch(/^Starting[^\n]*$/);

  const inTask = (command: string) => manager.docker('exec', 'tortoise', 'sh', '-c', command);
  await expect.poll(async () => (await inTask('echo yes >/ready')).code, patiently).toBe(0);
  await expect.poll(states, patiently).toMatch(/^Running[^\n]*$/);
  await expect
    .poll(async () => (await inTask('busybox wget -O- http://10.77.0.200/ready')).stdout, patiently)
    .toBe('yes');
  await docker(manager, 'service rm slow');
  await docker(manager, 'network rm own');
}

async function checkMounts(cluster: Cluster): Promise<void> {
  const host = cluster.bed.host(1);
  const busybox = await pushBusybox(cluster);
  const image = `${busybox}-volumes`;
  const container = await docker(host, `create ${busybox}`);
  await docker(host, 'commit --change', 'VOLUME /kept /scratch', container, image);
  await docker(host, `rm ${container}`);
  await docker(host, `push ${image}`);
  const { directory } = host.node;
  const project = join(directory, 'mounts');
  await host.engine.exec('mkdir', [project]);
  const app = {
    image,
    init: true,
    command: 'sleep 1000',
    healthcheck: { test: ['CMD', 'true'], interval: '300ms' },
    tmpfs: ['/scratch:exec,uid=1234,mode=750,size=8m'],
    volumes: [`${directory}/made/deep:/made:ro`],
  };
  const file = join(project, 'compose.yaml');
  await writeFile(file, JSON.stringify({ services: { app } }));
  outputOf(await host.shoal('deploy', '-f', file, '--yes'));

  const script =
    'busybox cp /bin/box /scratch/busybox; /scratch/busybox stat -c "%u %a" /scratch; busybox grep " /made " /proc/mounts';
  expect(await docker(host, 'exec mounts_app.1 sh -c', script)).toMatch(/^1234 750\n.* ro,/);
  const volumes = async () =>
    outputOf(await host.shoal('volume', 'ls')).match(/mounts_app\.1_[a-z]+/g);
  expect(await volumes()).toEqual(['mounts_app.1_kept']);
  outputOf(await host.shoal('stack', 'rm', '--volumes', '--yes', 'mounts'));
  await expect.poll(volumes, patiently).toBeNull();
}
