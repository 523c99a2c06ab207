import { afterAll, beforeAll, expect, test } from 'vitest';

import type { Cluster } from './cluster.ts';
import { MeshService, until } from './mesh-service.ts';

/** Drains n4 and rebalances afterwards, under traffic. The six replicas run on n2 to n4. */
export function moveSteps(cluster: Cluster): void {
  let mesh: MeshService;
  const spread = async () => {
    const hosts = cluster.bed.hosts.slice(1);
    const replicas = await Promise.all(hosts.map((host) => mesh.replicasOn(host)));
    return replicas.map(({ length }) => length).join('/');
  };

  const shoal = async (...command: string[]) => {
    const { code, stdout, stderr } = await mesh.entry.shoal(...command);
    expect({ code, stderr }).toMatchObject({ code: 0 });
    return stdout.trim();
  };

  /** Runs a `shoal` command under traffic. No request may fail, and six replicas must serve all the time. */
  async function withoutDip(...command: string[]): Promise<string> {
    await using traffic = mesh.kernelTraffic();
    await until('requests flow', () => traffic.count > 10);
    const run = { isOver: false };
    const printed = shoal(...command).finally(() => (run.isOver = true));
    const serving: number[] = [];
    while (!run.isOver) serving.push(await mesh.serving());
    const output = await printed;
    await mesh.converged(6);
    expect((await traffic.stop()).failures).toEqual([]);
    expect(Math.min(...serving)).toBe(6);
    return output;
  }

  beforeAll(async () => {
    mesh = new MeshService(cluster.bed);
    await mesh.create(6);
  });
  afterAll(async () => {
    await mesh.entry.mustDocker('service', 'rm', 'mesh');
    await until('no replica is left', async () => (await spread()) === '0/0/0');
  });

  test('a drain starts the replacements first', async () => {
    expect(await spread()).toBe('2/2/2');
    try {
      expect(await withoutDip('node', 'drain', '--wait', 'n4')).toBe('n4 is drained');
      expect(await spread()).toBe('3/3/0');
    } finally {
      await mesh.entry.mustDocker('node', 'update', '--availability', 'active', 'n4');
    }
  });

  test('a rebalance turns 3/3/0 into 2/2/2', async () => {
    const plan = await shoal('rebalance', '--dry-run', 'mesh');
    expect(plan).toContain('spread 0/3/3/0 (n1/n2/n3/n4) -> 0/2/2/2 with 2 moves');
    expect(await withoutDip('rebalance', 'mesh')).toBe(`${plan}\n2 of 2 tasks moved`);
    expect(await spread()).toBe('2/2/2');
  });
}
