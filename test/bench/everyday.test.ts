/**
 * Times everyday jobs on three freshly started managers, with a service that has no published port. Shoal's bundled build and swarm mode
 * take turns, each on new hosts, and get the same requests. `SHOAL_BENCH=full` measures five runs and checks the targets.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { member } from '../../deploy/quickstart/socket-http.ts';
import { outputOf } from '../e2e/lib/clients.ts';
import type { Host } from '../integration/testbed/host.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { installClient } from './cli/install.ts';
import { callApi, formCluster, listOf, progress } from './cluster-api.ts';
import { measureWrites } from './cluster/writes.ts';
import { median } from './cost.ts';
import { dockerSwarm, shoal, type Contender } from './idle/contenders.ts';
import { ProcessTree } from './idle/process-tree.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
const runs = isFull ? 5 : 1;
const replicas = isFull ? 20 : 3;
const labelUpdates = isFull ? 30 : 5;
const creationMs = isFull ? 3000 : 500;
const pollMs = 25;
const limitMs = 300_000;
const cpuSecondsMax = 10;

/** The targets are ratios of Shoal's figure to swarm mode's. */
const rows = [
  { key: 'create', title: `create ${replicas} replicas (s)`, atMost: 0.9 },
  { key: 'scale', title: `scale from ${replicas} to ${2 * replicas} (s)`, atMost: 0.9 },
  { key: 'update', title: `update ${2 * replicas} at once (s)`, atMost: 0.9 },
  { key: 'label', title: 'one service update of a label (ms)', atMost: 1 },
  { key: 'rate', title: 'services created a second, 32 at once', atLeast: 2 },
];

type Figures = Readonly<Record<string, number>>;

test('everyday jobs, beside swarm mode', { timeout: 3_600_000 }, async () => {
  const ours: Figures[] = [];
  const theirs: Figures[] = [];
  for (let run = 0; run < runs; run += 1) {
    ours.push(await measure(shoal));
    theirs.push(await measure(dockerSwarm));
  }
  const middle = (all: readonly Figures[], key: string) => median(all.map((one) => one[key]));
  const lines = ['| job | Shoal | swarm mode | ratio |', '|---|---|---|---|'];
  for (const { key, title, atMost = Infinity, atLeast = 0 } of rows) {
    const ratio = middle(ours, key) / middle(theirs, key);
    const figures = [ours, theirs].map((all) => middle(all, key).toFixed(1));
    lines.push(`| ${title} | ${figures.join(' | ')} | ${ratio.toFixed(2)} |`);
    expect(ratio).toBeGreaterThan(0);
    if (!isFull) continue;
    expect.soft(ratio, title).toBeLessThanOrEqual(atMost);
    expect.soft(ratio, title).toBeGreaterThanOrEqual(atLeast);
  }
  const cpu = middle(ours, 'cpu');
  lines.push(`| CPU of Shoal's daemons and their programs (s) | ${cpu.toFixed(1)} | | |`);
  progress(`\n${lines.join('\n')}`);
  if (isFull) expect.soft(cpu, 'CPU seconds').toBeLessThanOrEqual(cpuSecondsMax);
});

async function measure(contender: Contender): Promise<Figures> {
  const { kind } = contender;
  await using bed = await Testbed.start({ hosts: 3, withDaemons: false });
  const { hosts, image } = bed;
  const program = await installClient(bed.host(1).node.directory);
  for (const host of hosts) {
    outputOf(await host.dockerOfEngine('pull', image));
    host.node.program = program;
    await contender.start(host);
  }
  const nodes = hosts.map((host) => ({ socketPath: kind.socketPath(host), address: host.address }));
  await formCluster(nodes, nodes.length);
  const web = new Service(nodes[0].socketPath, image);

  const cpuBefore = await cpuSeconds(hosts);
  const create = await web.converge({ count: replicas });
  const scale = await web.converge({ count: 2 * replicas });
  const update = await web.converge({ revision: 1 });
  const labelMs: number[] = [];
  for (let label = 1; label <= labelUpdates; label += 1) labelMs.push(await web.write({ label }));
  const { perSecond: rate, failure } = await measureWrites({
    targets: nodes.slice(0, 1).map(({ socketPath }) => ({ socketPath })),
    connections: 32,
    durationMs: creationMs,
    next: (number) => ({
      path: '/v1.41/services/create',
      body: JSON.stringify(specOf(`empty${number}`, image, { count: 0, revision: 0, label: 0 })),
    }),
  });
  expect(failure).toBeUndefined();
  const cpu = (await cpuSeconds(hosts)) - cpuBefore;

  const figures = { create, scale, update, label: median(labelMs), rate, cpu };
  const words = Object.entries(figures).map(([key, value]) => `${key} ${value.toFixed(1)}`);
  progress(`${kind.name}: ${words.join(', ')}`);
  return figures;
}

interface Settings {
  readonly count: number;
  readonly revision: number;
  readonly label: number;
}

function specOf(Name: string, Image: string, { count, revision, label }: Settings): object {
  return {
    Name,
    Labels: { label: String(label) },
    TaskTemplate: { ContainerSpec: { Image, Env: [`REVISION=${revision}`] } },
    Mode: { Replicated: { Replicas: count } },
    UpdateConfig: { Parallelism: 0, Monitor: 1 },
  };
}

/** The service `web`, which the first write creates. */
class Service {
  readonly #socketPath: string;
  readonly #image: string;
  #settings: Settings = { count: 0, revision: 0, label: 0 };
  #exists = false;

  constructor(socketPath: string, image: string) {
    this.#socketPath = socketPath;
    this.#image = image;
  }

  /** Returns the milliseconds of the write alone. */
  async write(change: Partial<Settings>): Promise<number> {
    this.#settings = { ...this.#settings, ...change };
    const spec = specOf('web', this.#image, this.#settings);
    // Swarm mode changes the version when it writes an update's status, which may come between the read and the write.
    for (let attempt = 1; ; attempt += 1) {
      const path = this.#exists ? `web/update?version=${await this.#version()}` : 'create';
      const startMs = performance.now();
      try {
        await callApi(this.#socketPath, 'POST', `/services/${path}`, spec);
        this.#exists = true;
        return performance.now() - startMs;
      } catch (error) {
        if (attempt === 5 || !String(error).includes('out of sequence')) throw error;
      }
    }
  }

  /** Returns the seconds from a write until all replicas run with its settings. */
  async converge(change: Partial<Settings>): Promise<number> {
    const writeMs = await this.write(change);
    const startMs = performance.now() - writeMs;
    while ((await this.#running()) < this.#settings.count) {
      expect(performance.now() - startMs, 'the time to converge').toBeLessThan(limitMs);
      await sleep(pollMs);
    }
    return (performance.now() - startMs) / 1000;
  }

  async #version(): Promise<number> {
    const service = await callApi(this.#socketPath, 'GET', '/services/web');
    return Number(member(service, 'Version', 'Index'));
  }

  async #running(): Promise<number> {
    const variable = `REVISION=${this.#settings.revision}`;
    return (await listOf(this.#socketPath, '/tasks'))
      .filter((task) => member(task, 'Status', 'State') === 'running')
      .filter((task) => member(task, 'Spec', 'ContainerSpec', 'Env', 0) === variable).length;
  }
}

/** The CPU time of the hosts' daemons, their proxies and the programs that they have run; 0 without daemons. */
async function cpuSeconds(hosts: readonly Host[]): Promise<number> {
  const nodes = hosts.map(({ node }) => node).filter(({ pid }) => pid !== 0);
  const proxies = await Promise.all(nodes.map((node) => node.proxyPid().catch(() => -1)));
  const tree = new ProcessTree();
  const processes = [...nodes.map(({ pid }) => pid), ...proxies].flatMap((pid) => tree.family(pid));
  return [...new Set(processes)].reduce((sum, { cpuMs }) => sum + cpuMs, 0) / 1000;
}
