/**
 * An overlay network on three real hosts: throughput through a VIP against the task's own address, and the time until an endpoint change
 * has reached every node's kernel and DNS, with few and with many services.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { eventually } from '../../e2e/lib/shoal-node.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../../integration/testbed/swarm.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import { cpuMicros, median } from '../cost.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const rounds = isFull ? 9 : 1;
const sizes = isFull ? [100, 1000] : [10, 20];
const gateway = '10.200.0.1';

let bed: Testbed;
let manager: Host;
let vip = '';

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 3 });
  await Swarm.form(shoalSwarm, bed.hosts);
  manager = bed.host(1);
  await manager.mustDocker(
    'network',
    'create',
    '-d',
    'overlay',
    '--subnet',
    '10.200.0.0/20',
    'net',
  );
  const create = (...flags) =>
    manager.mustDocker(
      'service',
      'create',
      '-d',
      '--network',
      'net',
      '-e',
      'PARALLEL=1',
      ...flags,
      bed.image,
    );
  await create('--name', 'client', '--mode', 'global');
  await create('--name', 'target', '--constraint', 'node.hostname==n2');
  const format = '{{range .Endpoint.VirtualIPs}}{{.Addr}}{{end}}';
  vip = (await manager.mustDocker('service', 'inspect', 'target', '-f', format)).split('/')[0];
});

afterAll(async () => {
  await bed[Symbol.asyncDispose]();
});

/** Reads one `docker inspect` field of the running container of `service` on `host`. */
async function inspect(host: Host, service: string, format: string): Promise<string> {
  const running = async () =>
    (await host.mustDocker('ps', '-q', '--filter', `name=${service}`)) || undefined;
  const id = await eventually(`${service} runs on ${host.name}`, running, 60_000);
  return await host.mustDocker('inspect', id, '-f', format);
}

/** Starts peer/main.ts in the network namespace of a container. */
async function peer(host: Host, service: string, ...args: readonly string[]) {
  const pid = await inspect(host, service, '{{.State.Pid}}');
  const program = [process.execPath, join(import.meta.dirname, 'peer/main.ts'), ...args];
  const child = spawn('nsenter', ['-t', pid, '-n', ...program], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  return { line: async () => (await lines.next()).value, [Symbol.dispose]: () => child.kill() };
}

test('throughput to a task on another node, by VIP and by address', async () => {
  const host = bed.host(2);
  const address = await inspect(
    host,
    'target',
    '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}',
  );
  using sink = await peer(host, 'target', 'sink');
  await sink.line();
  const rates = { [vip]: [], [address]: [] };
  for (let round = 0; round < rounds; round += 1) {
    for (const target of [vip, address]) {
      using sender = await peer(manager, 'client', 'send', target, '2000');
      rates[target].push(Number(await sender.line()));
    }
  }
  const byVip = median(rates[vip]);
  const direct = median(rates[address]);
  console.log(
    `VIP ${byVip.toFixed(0)} MB/s, address ${direct.toFixed(0)} MB/s: ${(byVip / direct).toFixed(2)} x`,
  );
  expect(Math.min(byVip, direct)).toBeGreaterThan(0);
});

async function post(path: string, body: unknown): Promise<void> {
  const { status, text } = await manager.api('POST', path, body);
  if (status >= 300) throw new Error(text);
}

async function scaleTarget(replicas: number): Promise<number> {
  const { Version, Spec } = JSON.parse((await manager.api('GET', '/services/target')).text);
  const sentMs = Date.now();
  await post(`/services/target/update?version=${Version.Index}`, {
    ...Spec,
    Mode: { Replicated: { Replicas: replicas } },
  });
  return sentMs;
}

/**
 * Scales `target` to 0, and measures the time and the daemons' CPU until no node's VIP or DNS leads
 * to its task.
 */
async function measureChange(): Promise<{ ms: number; cpuMs: number }> {
  await scaleTarget(1);
  using stack = new DisposableStack();
  const watchers = [];
  for (const host of bed.hosts)
    watchers.push(stack.use(await peer(host, 'client', 'watch', vip, gateway, 'tasks.target')));
  await Promise.all(watchers.map((watcher) => watcher.line()));
  const cpu = async () => {
    const each = await Promise.all(bed.hosts.map(({ node }) => cpuMicros(node.pid)));
    return each.reduce((sum, micros) => sum + micros / 1000, 0);
  };
  const cpuBefore = await cpu();
  const sentMs = await scaleTarget(0);
  const seenMs = await Promise.all(watchers.map(async (watcher) => Number(await watcher.line())));
  return { ms: Math.max(...seenMs) - sentMs, cpuMs: (await cpu()) - cpuBefore };
}

test('an endpoint change, with few and with many services', async () => {
  let count = 2;
  for (const size of sizes) {
    for (; count < size; count += 1) {
      const TaskTemplate = { ContainerSpec: { Image: bed.image }, Networks: [{ Target: 'net' }] };
      await post('/services/create', {
        Name: `idle${count}`,
        TaskTemplate,
        Mode: { Replicated: { Replicas: 0 } },
      });
    }
    await measureChange();
    const changes = [];
    for (let round = 0; round < rounds; round += 1) changes.push(await measureChange());
    const times = changes.map(({ ms }) => ms);
    const cpuMs = median(changes.map((change) => change.cpuMs));
    console.log(
      `${size} services: ${median(times)} ms (${times.join(' ')}), ${cpuMs.toFixed(0)} ms of CPU`,
    );
    expect(Math.min(...times)).toBeGreaterThan(0);
  }
});
