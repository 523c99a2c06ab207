// Open connections to a host that pauses, dies, or loses only its daemon; and a floating address on hosts that pause.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';

import { pauseHost } from '../../integration/testbed/slow-host.ts';
import { outputOf } from '../lib/clients.ts';
import { holdersOf, untilRemoved } from '../lib/floating.ts';
import type { SlowCluster } from './cluster.ts';

const soon = { timeout: 60_000, interval: 500 };
/** No packet of this client arrives that a reset could answer. */
const unreachable = 'port waits';

/** Clients on n1, in a container there, and outside, with one pair of connections for each path to the servers. */
class Pools implements Disposable {
  readonly names: string[] = [];
  events: { name: string; event: string; atMs: number }[] = [];
  readonly #children = new DisposableStack();

  start([program, ...inside]: readonly string[], ...targets: string[]): void {
    const main = join(import.meta.dirname, 'pool/main.ts');
    const child = spawn(program, [...inside, process.execPath, main, '127.0.0.11', ...targets], {
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    this.#children.defer(() => child.stdin.end());
    for (const [name] of targets.map((one) => one.split('=')))
      this.names.push(`${name} sends`, `${name} waits`);
    createInterface(child.stdout).on('line', (line) => {
      const [name, event] = line.split('\t');
      this.events.push({ name, event, atMs: performance.now() });
    });
  }

  first(name: string, event: RegExp): number | undefined {
    return this.events.find((one) => one.name === name && event.test(one.event))?.atMs;
  }

  async untilServed(by: RegExp, names = this.names): Promise<void> {
    await expect.poll(() => names.filter((name) => !this.first(name, by)), soon).toEqual([]);
  }

  async expectUnharmed(): Promise<void> {
    this.events = this.events.filter(({ event }) => event === 'reset');
    await this.untilServed(
      /./,
      this.names.filter((name) => name.endsWith('sends')),
    );
    expect(this.events.filter(({ event }) => event !== 'n4')).toEqual([]);
  }

  [Symbol.dispose](): void {
    this.#children.dispose();
  }
}

/** Starts two servers on n4, which n3 may replace, and connects to them. */
async function connectToWorker({ bed }: SlowCluster): Promise<Pools> {
  const entry = bed.host(1);
  const docker = (line: string) => entry.mustDocker(...line.split(' '));
  const create = (flags: string) =>
    docker(
      `service create -d --network pool -e PARALLEL=1 --hostname {{.Node.Hostname}} ${flags} ${bed.image}`,
    );
  const server = '--constraint node.hostname!=n1 --constraint node.hostname!=n2';
  const pools = new Pools();
  onTestFinished(async () => {
    pools[Symbol.dispose]();
    await docker('service rm vip direct');
  });
  await docker('node update --availability pause n3');
  await create(
    `--name vip ${server} -p 8400:80 -l shoal.http.host=pool.test -l shoal.http.port=80`,
  );
  await create(`--name direct ${server} --endpoint-mode dnsrr`);
  const pid = await docker('inspect -f {{.State.Pid}} pool-client');
  pools.start(['nsenter', '-t', pid, '-n', '--'], 'vip=vip:80', 'direct=direct:80');
  pools.start(entry.engine.inside, 'proxy=127.0.0.1:8400', `host=${entry.address}:8400`);
  await expect.poll(() => bed.curl(entry, 8400), soon).toContain('n4');
  pools.start(bed.outside, `port=${entry.address}:8400`, `route=${entry.address}:80`);
  await pools.untilServed(/n4/);
  await docker('node update --availability active n3');
  return pools;
}

export function connectionSteps(cluster: SlowCluster): void {
  const docker = (line: string) => cluster.bed.host(1).mustDocker(...line.split(' '));

  beforeAll(async () => {
    await docker('network create -d overlay --attachable pool');
    await docker(`run -d --name pool-client --network pool ${cluster.bed.image}`);
  });
  afterAll(async () => {
    await docker('rm -f pool-client');
    await vi.waitFor(() => docker('network rm pool'), soon);
  });

  test('are reset when their host is dead', async () => {
    const pools = await connectToWorker(cluster);
    const names = pools.names.filter((name) => name !== unreachable);
    onTestFinished(() => cluster.swarm.settled());
    // A stopped server's kernel still acknowledges a request, and its client would then only wait.
    await cluster.bed.host(4).cutOff();
    await using _dead = await pauseHost(cluster.bed.host(4));
    const diedAtMs = performance.now();
    await pools.untilServed(/n3/, names).finally(() => {
      const seconds = (name: string) => ((pools.first(name, /n3/) ?? NaN) - diedAtMs) / 1000;
      console.log(names.map((name) => `${name}: served after ${seconds(name).toFixed(1)} s`));
    });
  });

  test('outlast a pause of their host, which gets new ones again', async () => {
    const pools = await connectToWorker(cluster);
    {
      await using _paused = await pauseHost(cluster.bed.host(4));
      await sleep(15_000);
    }
    await sleep(12_000);
    await pools.expectUnharmed();
    await expect.poll(() => cluster.bed.curl(cluster.bed.host(1), 8400), soon).toContain('n4');
  });

  test('outlast the daemon of their host', async () => {
    const pools = await connectToWorker(cluster);
    await cluster.bed.host(4).kill();
    onTestFinished(async () => {
      await cluster.bed.host(4).startDaemon();
      await cluster.swarm.settled();
    });
    await expect.poll(() => cluster.bed.curl(cluster.bed.host(1), 8400), soon).toContain('n3');
    await sleep(22_000);
    await pools.expectUnharmed();
  });

  test('to a floating address have no rival when its holder or a standby pauses', async () => {
    const { hosts } = cluster.bed;
    const address = '10.99.0.200';
    const listing = async (via = hosts[0]) => (await via.api('GET', '/shoal/addresses')).text;
    onTestFinished(async () => {
      await hosts[0].shoal('address', 'rm', address);
      for (const host of hosts) await untilRemoved(host);
    });
    outputOf(await hosts[0].shoal('address', 'add', address));
    for (const isHolder of [true, false]) {
      await expect.poll(async () => (await listing()).match(/"standby"/g), soon).toHaveLength(3);
      const [holder] = await holdersOf(hosts, address);
      const paused = hosts.findLast((host) => (host === holder) === isHolder);
      {
        await using _paused = await pauseHost(paused);
        await sleep(8000);
      }
      for (const endMs = performance.now() + 12_000; performance.now() < endMs; await sleep(200))
        expect(await listing(hosts.find((host) => host !== paused))).not.toMatch(
          /another machine|holders/,
        );
      expect(await holdersOf(hosts, address)).toHaveLength(1);
    }
  });
}
