import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, onTestFinished, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { hangEngine, pauseHost } from '../../integration/testbed/slow-host.ts';
import type { SlowCluster } from './cluster.ts';

const soon = { timeout: 120_000, interval: 500 };
/** Keeps a service on n3 and n4. */
const onTwo = '--constraint node.hostname!=n1 --constraint node.hostname!=n2';

export function lifeCycleSteps(cluster: SlowCluster): void {
  const host = (number: number) => cluster.bed.host(number);
  const docker = (command: string) => host(1).mustDocker(...command.split(' '));
  const dockerAfterTest = (command) => onTestFinished(() => docker(command).then(() => {}));
  const shoal = (command: string) => host(1).shoal(...command.split(' '));
  const status = async () => (await shoal('status')).stdout;
  const running = async (hosts: readonly Host[] = cluster.bed.hosts) => {
    const lists = await Promise.all(hosts.map((one) => one.dockerOfEngine('ps', '-q')));
    return lists.flatMap(({ stdout }) => stdout.split('\n').filter(Boolean)).toSorted();
  };

  async function create(name: string, flags: string): Promise<void> {
    dockerAfterTest(`service rm ${name}`);
    await docker(`service create --name ${name} ${flags} ${cluster.bed.image}`);
  }

  describe('the life cycle', () => {
    test('keeps the containers of a host that pauses', async () => {
      await create('web', '--replicas 4 -p 8080:80');
      await create('agent', '--mode global');
      const before = await running();
      for (const [number, seconds] of [
        [4, 8],
        [3, 6],
        [4, 18],
      ]) {
        {
          await using _paused = await pauseHost(host(number));
          await sleep(seconds * 1000);
        }
        await cluster.swarm.settled();
        await sleep(8000);
        await expect.poll(() => running(), soon).toEqual(before);
      }
      expect((await shoal('timeline web')).stdout).toContain('got a stand-in');
      await expect.poll(status, soon).toContain('No problems');
    });

    test('replaces the replicas of a lost host, and names them once they could spread again', async () => {
      await expect.poll(() => running(), soon).toEqual([]);
      await create('web', `--replicas 2 -p 8080:80 ${onTwo}`);
      {
        await using _paused = await pauseHost(host(4));
        await cluster.swarm.vacated(host(4), host(1), 'web');
        await expect.poll(() => running([host(3)]), soon).toHaveLength(2);
      }
      await expect.poll(status, soon).toContain('shoal rebalance web');
      await expect.poll(() => running([host(4)]), soon).toEqual([]);
      expect(await shoal('rebalance web')).toMatchObject({ code: 0 });
      await expect.poll(() => running([host(4)]), soon).toHaveLength(1);
      expect(await status()).not.toContain('shoal rebalance');
    });

    test("keeps the only replica through a drain while the target's engine hangs", async () => {
      await expect.poll(() => running(), soon).toEqual([]);
      await create('web', `--update-order start-first -p 8080:80 ${onTwo}`);
      const before = await running();
      const [from, to] = (await running([host(3)])).length > 0 ? [3, 4] : [4, 3];
      dockerAfterTest(`node update --availability active n${from}`);
      {
        await using _hung = await hangEngine(host(to));
        await shoal(`node drain n${from}`);
        await expect
          .poll(status, { ...soon, interval: 5000 })
          .toContain(`last serving replica of service web: its replacement needs n${to}`);
        await sleep(10_000);
        expect(await running([host(from)])).toEqual(before);
        expect(await cluster.bed.curl(host(1), 8080)).toBeDefined();
      }
      expect(await shoal(`node drain --wait n${from}`)).toMatchObject({ code: 0 });
      expect(await running([host(to)])).toHaveLength(1);
    });
  });
}
