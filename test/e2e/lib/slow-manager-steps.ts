/** Steps on three managers and a worker in which a manager's daemon is short of CPU. They leave the swarm as they found it. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import type { Swarm } from '../../integration/testbed/swarm.ts';
import type { Testbed } from '../../integration/testbed/testbed.ts';

const heldMs = 120_000;
const options = { timeout: 2 * heldMs };
const patiently = { timeout: 60_000, interval: 250 };

export function slowManagerSteps(cluster: () => { bed: Testbed; swarm: Swarm }): void {
  const first = (): Host => cluster().bed.host(1);
  const docker = (line: string): Promise<string> => first().mustDocker(...line.split(' '));
  const tasks = async () => {
    const filters = encodeURIComponent('{"service":["steady"]}');
    return JSON.parse((await first().api('GET', `/tasks?filters=${filters}`)).text);
  };
  const running = async () => (await tasks()).filter(({ Status }) => Status.State === 'running');
  const countInLogs = (message: string): number[] =>
    cluster().bed.hosts.map(
      ({ node }) => readFileSync(node.logPath, 'utf8').split(message).length - 1,
    );

  /** Holds the daemon of `host` to 5 % of a core while clients keep it busy. Returns how many sessions each host lost. */
  async function expectNoAlarm(host: Host): Promise<number[]> {
    const ids = async () => (await tasks()).map(({ ID }) => ID).toSorted();
    const before = await ids();
    const downs = countInLogs('node is down');
    const ended = countInLogs('session ended');
    {
      using limit = host.limitCpu(0.05);
      const endMs = performance.now() + heldMs;
      const throttled = limit.throttledPeriods();
      const client = async (): Promise<void> => {
        while (performance.now() < endMs) await host.api('GET', '/tasks').catch(() => sleep(100));
      };
      await Promise.all(Array.from({ length: 8 }, client));
      // A period lasts 100 ms, so the daemon was held back for over a quarter of the time.
      expect(limit.throttledPeriods() - throttled).toBeGreaterThan(heldMs / 400);
    }
    await sleep(5000);
    expect(countInLogs('node is down')).toEqual(downs);
    expect(await ids()).toEqual(before);
    const lost = countInLogs('session ended').map((count, index) => count - ended[index]);
    console.log(`${host.name} was short of CPU. Sessions that ended, by host: ${lost.join(' ')}.`);
    return lost;
  }

  test('a leader with 5 % of a core gets no node marked down', options, async () => {
    const { bed, swarm } = cluster();
    await docker(
      `service create -q --name steady --replicas 4 -p 8090:80 --stop-grace-period 1s ${bed.image}`,
    );
    await expectNoAlarm(await swarm.agreedLeader());
  });

  test('a sole manager with 5 % of a core keeps every session', options, async () => {
    await docker('node demote n2 n3');
    const managers = async () => (await docker('node ls --format {{.ManagerStatus}}')).trim();
    await expect.poll(managers, patiently).toBe('Leader');
    // The demoted nodes open new sessions.
    await sleep(5000);
    expect(await expectNoAlarm(cluster().bed.host(1))).toEqual([0, 0, 0, 0]);
  });

  test('a pulled cable is still found by probes, and its replica replaced', options, async () => {
    const { bed, swarm } = cluster();
    const old = new Set((await tasks()).map(({ ID }) => ID));
    const replacement = async () => (await running()).find(({ ID }) => !old.has(ID));
    const foundByProbes = () => countInLogs('"reason":"unreachable","msg":"node is down"')[0];
    const before = foundByProbes();
    await bed.host(4).cutOff();
    const cutMs = Date.now();
    try {
      await expect.poll(replacement, patiently).toBeDefined();
      const tookMs = Date.parse((await replacement()).Status.Timestamp) - cutMs;
      console.log(`The replacement ran after ${tookMs} ms.`);
      expect(foundByProbes()).toBe(before + 1);
    } finally {
      await bed.host(4).heal();
      await docker('service rm steady');
      await docker('node promote n2 n3');
      await swarm.settled();
    }
  });
}
