// Three managers on real hosts: a cluster that was created long ago and switched off comes back, and a root rotation disturbs no container.
// The steps share the hosts and run in order.
import { afterAll, beforeAll, expect, test } from 'vitest';

import { daySeconds, ShiftedClock } from '../integration/lib/shifted-clock.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { Endurance } from './lib/endurance.ts';
import { eventually, shoalProgram } from './lib/shoal-node.ts';

const port = 8080;
let bed: Testbed;
let swarm: Swarm;

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 3, withDaemons: false });
});

afterAll(async () => {
  await bed[Symbol.asyncDispose]();
});

async function expectPortAnswers(): Promise<void> {
  for (const host of bed.hosts)
    await eventually(`${host.name} answers`, async () => await bed.curl(host, port));
}

test('a cluster that was created 400 days ago comes back by itself', async () => {
  using past = new ShiftedClock(-400 * daySeconds);
  for (const host of bed.hosts) host.node.program = past.program;
  await Promise.all(bed.hosts.map(async (host) => await host.startDaemon()));
  swarm = await Swarm.form(shoalSwarm, bed.hosts);
  const life = new Endurance(bed, swarm, 3);
  await life.createWeb(bed.host(1), '-p', `${port}:80`);
  await Promise.all(bed.hosts.map(async (host) => await host.powerOff()));
  for (const host of bed.hosts) host.node.program = shoalProgram;
  await Promise.all(bed.hosts.map(async (host) => await host.powerOn()));
  await swarm.settled();
  await life.untilAllRun(bed.host(2));
  await expectPortAnswers();
});

test('docker swarm ca --rotate leaves the containers running', async () => {
  const host = bed.host(2);
  const running = async () => {
    const all = await Promise.all(bed.hosts.map(async (each) => await each.containers()));
    return all.flat().filter(({ isRunning }) => isRunning);
  };
  await eventually('three containers run', async () =>
    (await running()).length === 3 ? true : undefined,
  );
  const containers = await running();
  const root = await host.mustDocker('swarm', 'ca');
  const token = await host.mustDocker('swarm', 'join-token', '-q', 'worker');
  const progress = await host.mustDocker('swarm', 'ca', '--rotate');
  const newRoot = await host.mustDocker('swarm', 'ca');
  expect(newRoot).not.toBe(root);
  expect(progress).toContain(newRoot);
  expect(await host.mustDocker('swarm', 'join-token', '-q', 'worker')).not.toBe(token);
  expect(await host.mustDocker('node', 'ls', '--format', '{{.TLSStatus}}')).toBe(
    'Ready\nReady\nReady',
  );
  await swarm.settled();
  await expectPortAnswers();
  expect(await running()).toEqual(containers);
});

test('docker swarm update keeps the setting, and starts no rotation', async () => {
  const host = bed.host(3);
  const root = await host.mustDocker('swarm', 'ca');
  expect(await host.shoal('ca', '--renew-expired', 'forbid')).toMatchObject({ code: 0 });
  await host.mustDocker('swarm', 'update', '--cert-expiry', '8760h');
  const token = await host.mustDocker('swarm', 'join-token', '-q', 'manager');
  expect(await host.mustDocker('swarm', 'join-token', '--rotate', '-q', 'manager')).not.toBe(token);
  const format =
    '{{with .Swarm.Cluster}}{{.Spec.Labels}} {{.Spec.CAConfig.NodeCertExpiry}} {{.RootRotationInProgress}}{{end}}';
  expect(await host.mustDocker('info', '--format', format)).toBe(
    'map[shoal.ca.renew-expired:false] 8760h0m0s false',
  );
  expect(await host.mustDocker('swarm', 'ca')).toBe(root);
});
