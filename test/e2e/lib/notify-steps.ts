/** A step on three managers and a worker, with a webhook outside the hosts. It leaves the swarm as it found it. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';

import { outsideAddress } from '../../integration/testbed/network.ts';
import type { Swarm } from '../../integration/testbed/swarm.ts';
import type { Testbed } from '../../integration/testbed/testbed.ts';
import { startMailServer } from './mail-server.ts';

const patiently = { timeout: 75_000, interval: 250 };

export async function startWebhook(bed: Pick<Testbed, 'outside'>) {
  const main = join(import.meta.dirname, 'webhook/main.ts');
  const [program, ...args] = [...bed.outside, process.execPath, main, outsideAddress];
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => void child.kill());
  const lines: string[] = [];
  createInterface(child.stdout).on('line', (line) => lines.push(line));
  await expect.poll(() => lines.length, patiently).toBe(1);
  const origin = `http://${outsideAddress}:${lines.shift()}`;
  return { origin, messages: () => lines.map((line) => JSON.parse(line).data) };
}

export function notifySteps(cluster: () => { bed: Testbed; swarm: Swarm }): void {
  test(
    'a webhook and a mailbox get one message when a node is lost, and one from the next leader when it returns',
    { timeout: 180_000 },
    async () => {
      const { bed, swarm } = cluster();
      const { origin, messages } = await startWebhook(bed);
      const leader = await swarm.agreedLeader();
      const worker = bed.host(4);
      const via = swarm.managers.find((host) => host !== leader);
      const shoal = async (line: string) => {
        const result = await via.shoal(...line.split(' '));
        expect(result).toMatchObject({ code: 0 });
        return result.stdout;
      };
      await shoal(
        `service create -q --name pinned --constraint node.role==worker --stop-grace-period 1s ${bed.image}`,
      );
      onTestFinished(async () => {
        await worker.heal();
        await shoal('notify rm ops mail');
        await shoal('service rm pinned');
        await swarm.settled();
      }, 60_000);
      await shoal(`notify add closed --type ntfy http://${outsideAddress}:1/hush`);
      const refused = await via.shoal('notify', 'test', 'closed');
      await shoal('notify rm closed');
      expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('was refused') });
      expect(await shoal(`notify add ops --hold 5s ${origin}/hush`)).toContain('whsec_');
      await shoal('notify test ops');
      const { url, mails } = await startMailServer(via);
      await shoal(
        `notify add mail --type email --hold 5s --from shoal@example.test --to ops@example.test ${url}`,
      );

      await worker.cutOff();
      await expect.poll(() => messages().length, patiently).toBe(2);
      // A message whose delivery is not stored yet would be repeated.
      await expect.poll(() => shoal('notify ls --format {{.Queued}}'), patiently).toBe('0\n0');
      await leader.kill();
      await expect
        .poll(() => swarm.leader(via), patiently)
        .toSatisfy((now) => now && now !== leader);
      await leader.startDaemon();
      await worker.heal();
      await expect.poll(() => messages().length, patiently).toBe(3);
      // Two more polls of the leader find nothing to say.
      await sleep(11_000);

      const names = (problems) => problems.map(({ Kind, Subject }) => `${Kind} ${Subject.Name}`);
      const both = ['service-down pinned', 'node-down n4'];
      expect(
        messages().map(({ Title, Began, Ended }) => [Title, names(Began), names(Ended)]),
      ).toEqual([
        ['this is a test', [], []],
        ['1 problem began', both.toReversed(), []],
        ['1 problem ended', [], both],
      ]);
      expect(mails()).toEqual([
        expect.stringMatching(/^Subject: Shoal \(mail\) on \S+: node n4 is down/m),
        expect.stringMatching(/Subject: Shoal \(mail\) on \S+: resolved: node n4 is down/),
      ]);
      const list = await shoal('notify ls');
      expect(list).toContain(origin);
      const logs = swarm.managers.map(({ node }) => readFileSync(node.logPath, 'utf8'));
      expect([list, await shoal('timeline'), ...logs].join('\n')).not.toContain('hush');
    },
  );
}
