import { expect } from 'vitest';

import { newestLevel } from '../../../manager/store/levels.ts';
import type { Host } from '../../integration/testbed/host.ts';
import { shoalProgram } from './shoal-node.ts';

/**
 * Upgrades a cluster that is too old for a rolling upgrade: stops every daemon, and starts the workers and then the managers as this version.
 * The containers keep running. Resolves when the cluster has the newest level.
 */
export async function upgradeStopped(
  managers: readonly Host[],
  workers: readonly Host[] = [],
): Promise<void> {
  for (const hosts of [managers, workers])
    await Promise.all(hosts.map(async (host) => expect(await host.stop()).toBe(0)));
  for (const hosts of [workers, managers]) await Promise.all(hosts.map(startUpgraded));
  const events = 'events --since 1 --until 0s --filter type=cluster'.split(' ');
  await expect
    .poll(() => managers[0].mustDocker(...events), { timeout: 90_000, interval: 500 })
    .toContain(`level.new=${newestLevel}`);
}

/** Starts the stopped daemon of `host` as this version. */
export async function startUpgraded(host: Host): Promise<void> {
  host.node.program = shoalProgram;
  // `shoal status` fails on a node that waits for the managers.
  await host.node.start({}, 'socket');
}
