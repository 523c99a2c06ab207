import { expect, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { hangDisk, hangEngine } from '../../integration/testbed/slow-host.ts';
import type { SlowCluster } from './cluster.ts';

const patiently = { timeout: 60_000, interval: 1000 };

async function expectStatus(host: Host, text: string): Promise<void> {
  const startedMs = Date.now();
  const status = async () => {
    const { stdout, stderr } = await host.shoal('status');
    return stdout + stderr;
  };
  await expect.poll(status, patiently).toContain(text);
  console.log(`${host.name} said "${text}" after ${Date.now() - startedMs} ms`);
}

export function hungSteps(cluster: SlowCluster): void {
  test.each([
    ['disk', 'worker', hangDisk],
    ['disk', 'leader', hangDisk],
    ['Docker Engine', 'worker', hangEngine],
  ])('name and avoid the hung %s of the %s', async (part, role, hang) => {
    const { bed, swarm } = cluster;
    const victim = role === 'worker' ? bed.host(4) : await swarm.agreedLeader();
    const via = swarm.managers.find((host) => host !== victim);
    {
      await using _fault = await hang(victim);
      const problem = `node ${victim.name} is impaired: its ${part} does not answer`;
      await expectStatus(via, problem);
      await via.mustDocker('service', 'create', '-d', '--name=hung', '--replicas=4', bed.image);
      await using _service = {
        [Symbol.asyncDispose]: async () => {
          await via.docker('service', 'rm', 'hung');
        },
      };
      const tasks = () =>
        via.mustDocker('service', 'ps', 'hung', '--format', '{{.Node}} {{.CurrentState}}');
      await expect.poll(tasks, patiently).toMatch(/^(?:n\d Running.*\n?){4}$/);
      expect(await tasks()).not.toContain(victim.name);
      if (role === 'leader') await expectStatus(victim, problem);
    }
    await expectStatus(via, 'No problems');
  });

  test('name a hung disk while no manager can store anything', async () => {
    const { bed, swarm } = cluster;
    {
      await using faults = new AsyncDisposableStack();
      for (const host of swarm.managers) faults.use(await hangDisk(host));
      await expectStatus(bed.host(1), 'node n1 is impaired: its disk does not answer');
      expect((await bed.host(1).shoal('status')).stdout).not.toContain('--force-new-cluster');
    }
    await expectStatus(bed.host(1), 'No problems');
  });
}
