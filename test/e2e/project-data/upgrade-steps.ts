import { expect, test } from 'vitest';

import { newestLevel } from '../../../manager/store/levels.ts';
import { releases, type Release } from '../../lib/releases.ts';
import { shoalProgram } from '../lib/shoal-node.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { upgradeStopped } from '../lib/stopped-upgrade.ts';

export function upgradeSteps(cluster: Cluster, release: Release): void {
  const containers = () => Promise.all(cluster.bed.hosts.map((host) => host.containers()));

  test('neither the upgrade nor the next unchanged deploy restarts a task', async () => {
    const before = await containers();
    if (release === releases[0]) await upgradeRolling(cluster);
    else await upgradeStopped(cluster.bed.hosts);
    await cluster.swarm.settled();
    // The deploy only records that the file opens the databases' ports on purpose.
    const plan = await cluster.must('shoal deploy', 'books');
    expect(plan).not.toMatch(/^\s*[~+-] (?!.*ports changed)/m);
    await expect.poll(() => cluster.problems(), patience).toEqual([]);
    expect(await containers()).toEqual(before);
  });
}

async function upgradeRolling(cluster: Cluster): Promise<void> {
  for (const host of cluster.bed.hosts) {
    expect(await host.stop()).toBe(0);
    host.node.program = shoalProgram;
    await host.startDaemon();
    await cluster.swarm.settled();
  }
  const events = 'docker events --since 1 --until 0s --filter type=cluster';
  await expect.poll(() => cluster.must(events), patience).toContain(`level.new=${newestLevel}`);
}
