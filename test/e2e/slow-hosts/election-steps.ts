// Elections among managers that are all slow.
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { pauseHost, slowSyncs } from '../../integration/testbed/slow-host.ts';
import { termOf } from '../lib/raft-term.ts';
import type { SlowCluster } from './cluster.ts';

/** Creates and removes a config through `host`, and returns the milliseconds that the creation took. */
async function write(host: Host): Promise<number> {
  const Name = `through-${host.name}`;
  const beganMs = performance.now();
  const created = await host.api('POST', '/configs/create', { Name, Data: 'eA==' }, 60_000);
  const tookMs = Math.round(performance.now() - beganMs);
  expect(`${created.status} ${String(created.body)}`).toMatch(/^201/);
  const removed = await host.api('DELETE', `/configs/${Name}`, undefined, 60_000);
  expect(`${removed.status} ${String(removed.body)}`).toMatch(/^204/);
  return tookMs;
}

export function electionSteps(cluster: SlowCluster): void {
  /** Pauses the leader for longer than its followers wait, while clients write through the other managers and ask for the status. */
  async function pauseLeader(): Promise<void> {
    const { managers } = cluster.swarm;
    const leader = await cluster.swarm.agreedLeader();
    const others = managers.filter((host) => host !== leader);
    const before = termOf(managers);
    const paused = await pauseHost(leader);
    const [tookMs, status] = await Promise.all([
      Promise.all(others.map(write)),
      others[0].shoal('status'),
      sleep(5000).then(() => paused[Symbol.asyncDispose]()),
    ]);
    await write(leader);
    const terms = termOf(managers) - before;
    console.log(`${terms} new terms; writes took ${tookMs.join(' and ')} ms\n${status.stdout}`);
    expect(status.stdout).toContain('(leader');
    expect(status.stdout).not.toContain('--force-new-cluster');
    expect(terms).toBeGreaterThanOrEqual(1);
    expect(terms).toBeLessThanOrEqual(3);
  }

  describe('elections', () => {
    test.each([1000, 1200, 3000])('end with durable writes of %i ms', async (syncMs) => {
      {
        using slowed = new DisposableStack();
        for (const host of cluster.swarm.managers) slowed.use(slowSyncs(host, syncMs));
        await pauseLeader();
      }
      await cluster.swarm.settled();
    });

    test('let a write succeed after all managers were cut off', async () => {
      const { managers } = cluster.swarm;
      await Promise.all(managers.map((host) => host.cutOff()));
      await sleep(7000);
      await Promise.all(managers.map((host) => host.heal()));
      console.log(`the first write took ${await write(managers[0])} ms`);
      await cluster.swarm.settled();
    });

    test('are rare among busy managers with a tenth of a core each', async () => {
      const { managers } = cluster.swarm;
      {
        using limits = new DisposableStack();
        for (const host of managers) limits.use(host.limitCpu(0.1));
        const before = termOf(managers);
        const endMs = performance.now() + 45_000;
        const repeat = async (action: () => Promise<unknown>): Promise<void> => {
          while (performance.now() < endMs) await action();
        };
        await Promise.all(
          managers.flatMap((host) => [
            repeat(() => write(host)),
            repeat(() => host.api('GET', '/nodes', undefined, 60_000)),
          ]),
        );
        console.log(`${termOf(managers) - before} new terms under load`);
        expect(termOf(managers) - before).toBeLessThanOrEqual(2);
        await pauseLeader();
      }
      await cluster.swarm.settled();
      const status = async () => (await managers[0].shoal('status')).stdout;
      await expect.poll(status, { timeout: 180_000, interval: 2000 }).toContain('No problems');
    });
  });
}
