/**
 * Measures durable writes through three managers on one machine over 64 connections. The baseline
 * is etcd on the same hosts, with the same HTTP client over unix sockets and values of the same
 * size. The rounds alternate, because the machine's speed varies. `SHOAL_BENCH=full` measures;
 * results are in docs/development/benchmarks.md.
 */
import { existsSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';

import { shoalSwarm, Swarm } from '../../integration/testbed/swarm.ts';
import { Testbed } from '../../integration/testbed/testbed.ts';
import { EtcdCluster } from './etcd.ts';
import { measureWrites, middle, type Load, type LoadResult } from './writes.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';
/** Warm-up time: after half a minute the JIT has reached its steady state. */
const warmMs = isFull ? 30_000 : 1000;
const turnMs = isFull ? 3000 : 500;
const turns = isFull ? 7 : 1;
const limitMs = 600_000;

let bed: Testbed;
let swarm: Swarm;

beforeAll(async () => {
  bed = await Testbed.start({ hosts: 3 });
  swarm = await Swarm.form(shoalSwarm, bed.hosts);
}, limitMs);

afterAll(async () => {
  await bed[Symbol.asyncDispose]();
}, limitMs);

function specOf(name: string): string {
  return JSON.stringify({
    Name: name,
    TaskTemplate: { ContainerSpec: { Image: 'registry.example/web:1' } },
    Mode: { Replicated: { Replicas: 0 } },
  });
}

type Party = Pick<Load, 'targets'> & {
  readonly name: string;
  readonly write: (name: string) => { readonly path: string; readonly body: string };
};

function shoal(): Party {
  return {
    name: 'shoal',
    targets: swarm.managers.map((host) => ({ socketPath: host.node.socketPath })),
    write: (name) => ({ path: '/v1.41/services/create', body: specOf(name) }),
  };
}

function etcdOf({ targets }: EtcdCluster): Party {
  const base64 = (text: string): string => Buffer.from(text).toString('base64');
  return {
    name: 'etcd',
    targets,
    write: (name) => ({
      path: '/v3/kv/put',
      body: JSON.stringify({ key: base64(name), value: base64(specOf(name)) }),
    }),
  };
}

let rounds = 0;

async function load(party: Party, connections: number, durationMs: number): Promise<LoadResult> {
  const { targets, write } = party;
  rounds += 1;
  const round = `round${String(rounds)}`;
  const next: Load['next'] = (number) => write(`${round}-${String(number)}`);
  return await measureWrites({ targets, connections, durationMs, next });
}

/**
 * Prints and returns the median of the rounds. Each round is printed too, because the median hides
 * a long pause.
 */
function show(what: string, results: readonly LoadResult[]): LoadResult {
  const result = middle(results);
  const { perSecond, p50Ms, p99Ms } = result;
  const each = results.map((turn) => `${turn.perSecond.toFixed(0)}/${turn.p99Ms.toFixed(0)}`);
  console.log(
    `${what}: ${perSecond.toFixed(0)} writes/s, p50 ${p50Ms.toFixed(2)} ms, p99 ${p99Ms.toFixed(2)} ms (turns with their p99: ${each.join(' ')})`,
  );
  return result;
}

test('durable writes, spread over three managers, beside etcd', { timeout: limitMs }, async () => {
  const hasEtcd = existsSync('/usr/bin/etcd');
  expect(hasEtcd || !isFull).toBe(true);
  await using etcd = hasEtcd ? await EtcdCluster.start(bed.hosts) : undefined;
  const parties = [shoal(), ...(etcd === undefined ? [] : [etcdOf(etcd)])];
  for (const connections of [64, 1]) {
    for (const party of parties) await load(party, connections, warmMs);
    const results: LoadResult[][] = parties.map(() => []);
    for (let turn = 0; turn < turns; turn += 1) {
      for (const [at, party] of parties.entries())
        results[at]?.push(await load(party, connections, turnMs));
    }
    const [ours, theirs] = parties.map(({ name }, at) =>
      show(`${name}, ${String(connections)} connections`, results[at] ?? []),
    );
    expect(ours?.failure).toBeUndefined();
    if (ours === undefined || theirs === undefined) continue;
    expect(theirs.failure).toBeUndefined();
    console.log(
      `ratio at ${String(connections)}: ${(ours.perSecond / theirs.perSecond).toFixed(2)} x writes, p99 ${(ours.p99Ms / theirs.p99Ms).toFixed(2)} x`,
    );
    if (!isFull || connections === 1) continue;
    expect.soft(ours.perSecond, 'writes a second').toBeGreaterThanOrEqual(0.9 * theirs.perSecond);
    expect.soft(ours.p99Ms, 'p99').toBeLessThanOrEqual(theirs.p99Ms);
  }
});
