import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, test } from 'vitest';

import { outputOf } from '../lib/clients.ts';
import type { Cluster } from './cluster.ts';

const port = 8090;

/** Deploys, scales, updates and removes a project with the `shoal` command. */
export function projectSteps(cluster: Cluster): void {
  const shoal = async (...args) => outputOf(await cluster.bed.host(2).shoal(...args));

  async function expectServed(VERSION: string) {
    const { bed } = cluster;
    const file = join(bed.host(2).node.directory, 'compose.yaml');
    const site = { image: bed.image, ports: [`${port}:80`], environment: { VERSION } };
    await writeFile(file, JSON.stringify({ name: 'shop', services: { site } }));
    await shoal('deploy', '--yes', '-f', file);
    for (const host of bed.hosts)
      await expect
        .poll(() => bed.curl(host, port, '/env?VERSION'), { timeout: 30_000 })
        .toBe(VERSION);
  }

  test('is deployed, and answers on every host', () => expectServed('1'));
  test('is updated', () => expectServed('2'));
  test('is scaled', async () => {
    await shoal('service', 'scale', 'shop_site=3');
    expect(await shoal('service', 'ls', '--format', '{{.Replicas}}')).toBe('3/3');
  });
  test('is removed', async () => {
    await shoal('stack', 'rm', 'shop');
    expect(await shoal('service', 'ls', '-q')).toBe('');
  });
}
