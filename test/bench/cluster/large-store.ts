import { setTimeout as sleep } from 'node:timers/promises';

import type { Host } from '../../integration/testbed/host.ts';
import type { Swarm } from '../../integration/testbed/swarm.ts';
import { cpuMicros } from '../cost.ts';
import { tasksIn } from './daemon-metrics.ts';
import { measureWrites, type LoadResult } from './writes.ts';

const fillLimitMs = 1_800_000;
const connections = 64;
/** A daemon that uses at most this share of a core is idle. */
const idleShare = 0.15;
/** Maximum number of replicas in one of the services that fill the store. */
const replicasMax = 1000;

/**
 * The spec of a service that fits on no node, so that its tasks are stored but get no containers.
 */
function pendingService(name: string, replicas: number): unknown {
  return {
    Name: name,
    TaskTemplate: {
      ContainerSpec: { Image: 'registry.example/web:1' },
      Placement: { Constraints: ['node.labels.nowhere==true'] },
    },
    Mode: { Replicated: { Replicas: replicas } },
  };
}

/**
 * The managers to scrape: the followers, or a single manager. The leader exports series for every
 * service, so with the services of the write rounds a scrape would block it for seconds.
 */
export async function scrapable(swarm: Swarm): Promise<readonly Host[]> {
  const leader = await swarm.agreedLeader();
  return swarm.managers.length === 1 ? [leader] : swarm.managers.filter((host) => host !== leader);
}

/**
 * Adds tasks until every manager's store holds `tasks` and their statuses are written.
 * @returns the duration in milliseconds
 */
export async function fillTo(swarm: Swarm, tasks: number): Promise<number> {
  const hosts = await scrapable(swarm);
  const [via] = hosts;
  if (via === undefined) throw new Error('a swarm has managers');
  const startMs = performance.now();
  const missing = tasks - (await tasksIn(via));
  for (let made = 0; made < missing; made += replicasMax) {
    const name = `fill-${String(tasks)}-${String(made)}`;
    const spec = pendingService(name, Math.min(replicasMax, missing - made));
    const answer = await swarm.api(via, 'POST', '/services/create', spec);
    if (answer.status !== 201) throw new Error(`not filled: ${answer.text}`);
  }
  for (const host of hosts) await untilHolds(host, tasks);
  const tookMs = performance.now() - startMs;
  for (const host of swarm.managers) await untilIdle(host);
  return tookMs;
}

/**
 * Waits until the daemon of `host` is idle. Controllers and snapshots keep it busy after a fill or
 * a start.
 */
export async function untilIdle(host: Host): Promise<void> {
  const cpuSeconds = async (): Promise<number> => (await cpuMicros(host.node.pid)) / 1e6;
  for (let busy = 1; busy > idleShare;) {
    const before = await cpuSeconds();
    const startMs = performance.now();
    await sleep(1000);
    busy = ((await cpuSeconds()) - before) / ((performance.now() - startMs) / 1000);
  }
}

/** Waits until the store of `host` holds `tasks` tasks. */
export async function untilHolds(host: Host, tasks: number): Promise<void> {
  const deadlineMs = performance.now() + fillLimitMs;
  let held = 0;
  while (held < tasks) {
    if (performance.now() > deadlineMs)
      throw new Error(`${host.name} holds ${String(held)} of ${String(tasks)} tasks`);
    await sleep(200);
    held = await tasksIn(host).catch(() => held);
  }
}

/**
 * Measures the rate of service creations over many connections to all managers, for `durationMs` or
 * until `signal` aborts.
 */
export async function writeRate(
  swarm: Swarm,
  round: string,
  durationMs: number,
  signal?: AbortSignal,
): Promise<LoadResult> {
  const result = await measureWrites({
    targets: swarm.managers.map((host) => ({ socketPath: host.node.socketPath })),
    connections,
    durationMs,
    signal,
    next: (number) => ({
      path: '/v1.41/services/create',
      body: JSON.stringify({
        Name: `${round}-${String(number)}`,
        TaskTemplate: { ContainerSpec: { Image: 'registry.example/web:1' } },
        Mode: { Replicated: { Replicas: 0 } },
      }),
    }),
  });
  if (result.failure !== undefined) throw new Error(`${round}: ${result.failure}`);
  return result;
}
