import { expect, test } from 'vitest';

import type { Cluster } from './cluster.ts';

const patience = { timeout: 60_000, interval: 300 };

/** Follows the advice of `shoal explain` for a task that fits nowhere, and finds each step in `shoal timeline`. */
export function explainSteps(cluster: Cluster): void {
  test('the suggested commands place a pending task, and the timeline shows them', async () => {
    const { bed, swarm } = cluster;
    const n1 = bed.host(1);
    const n2 = bed.host(2);
    const needs = '--reserve-memory 100T --constraint node.labels.disk==ssd';
    const flags = `--name picky ${needs} --env TOKEN=hunter2 --stop-grace-period 1s --detach`;
    await swarm.must(n1, 'service', 'create', ...flags.split(' '), bed.image);
    try {
      const explain = (...more: string[]) => n2.shoal('explain', 'picky', ...more);
      await expect.poll(async () => (await explain()).stdout, patience).toContain('0 of 4 nodes');
      const { code, stdout } = await explain();
      expect(stdout).toMatch(/n4 +not enough memory +wants 100TiB, \S+ of \S+ unreserved/);
      expect(code).toBe(1);
      const [{ Commands }] = JSON.parse((await explain('--json')).stdout).Waiting[0].Changes;
      for (const command of Commands)
        expect(await n2.shoal(...command.split(' ').slice(1))).toMatchObject({ code: 0 });
      await expect
        .poll(() => explain(), patience)
        .toMatchObject({
          code: 0,
          stdout: 'picky has converged: 1 of 1 task running',
        });
      const timeline = (await n2.shoal('timeline', '--since', '5m')).stdout;
      expect(timeline).toMatch(/user:local +node n1 was updated: labels \+disk/);
      expect(timeline).toMatch(
        /user:local +service picky was updated: memory reservation 100TiB → /,
      );
      expect(timeline).toMatch(/node:n1 +task picky\.1 started on n1/);
      expect(timeline).not.toContain('hunter2');
    } finally {
      await swarm.must(n1, 'service', 'rm', 'picky');
      await n1.shoal('node', 'update', '--label-rm', 'disk', 'n1');
    }
    expect((await n2.shoal('timeline', 'picky')).stdout).toMatch(/service picky was removed$/m);
    await expect.poll(() => n1.containers(), patience).toEqual([]);
  });
}
