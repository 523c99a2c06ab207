import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { pauseHost } from '../../integration/testbed/slow-host.ts';
import { startFronts } from '../site-deploys/registry-fronts.ts';
import type { SlowCluster } from './cluster.ts';

const soon = { timeout: 60_000, interval: 1000 };
const port = 5434;

export function spareSteps(cluster: SlowCluster): void {
  const docker = (command: string) => cluster.bed.host(1).mustDocker(...command.split(' '));
  const status = async () => (await cluster.bed.host(1).shoal('status')).stdout;
  /** Those of n2 to n4 whose engine prints something for the command. */
  async function hostsWith(command: string): Promise<readonly Host[]> {
    const hosts = cluster.bed.hosts.slice(1);
    const results = await Promise.all(
      hosts.map((one) => one.dockerOfEngine(...command.split(' '))),
    );
    return hosts.filter((_, at) => results[at].stdout.trim() !== '');
  }

  test('a site fails over while its registry refuses, and the missing next copy is a risk', async () => {
    const { bed } = cluster;
    const [registry] = bed.image.split('/');
    const file = join(bed.host(1).node.directory, 'rate-limit');
    using _fronts = await startFronts({ bed, registry }, port, { file });
    const container = await docker(`create ${bed.image}`);
    await docker(`commit ${container} ${registry}/spare:1`);
    await docker(`rm ${container}`);
    const [digest] = /sha256:\w+/.exec(await docker(`push ${registry}/spare:1`));
    const image = `127.0.0.1:${port}/spare:1@${digest}`;
    onTestFinished(async () => {
      await docker('service rm spare');
    });
    await docker(`service create --name spare -p 8080:80 --constraint node.hostname!=n1 ${image}`);
    const holders = () => hostsWith(`image inspect -f {{.Id}} ${image}`);
    await expect.poll(async () => (await holders()).length, soon).toBe(2);
    const [home] = await hostsWith('ps -qf name=spare');
    const spare = (await holders()).find((one) => one !== home);
    expect(await status()).not.toContain('image-no-spare');

    // This load makes the third node the scheduler's ordinary choice.
    onTestFinished(async () => {
      await docker('service rm load');
    });
    await docker(`service create --name load --constraint node.hostname==${spare.name} ${image}`);
    await writeFile(file, '');
    {
      await using _paused = await pauseHost(home);
      await expect.poll(() => bed.curl(bed.host(1), 8080), soon).toBeDefined();
      await expect.poll(status, soon).toMatch(/rate-limiting pulls.*\[image-no-spare:spare\]/);
      const nodes = await docker('service ps --format {{.Node}} spare');
      expect(nodes.split('\n')).toEqual([spare.name, home.name]);
    }
    await cluster.swarm.settled();
    await expect.poll(status, soon).toContain('No problems');
    expect(await status()).not.toContain('image-no-spare');
  });
}
