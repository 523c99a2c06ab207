import { expect, test } from 'vitest';

import { kernelState } from '../lib/kernel-state.ts';
import { eventually } from '../lib/shoal-node.ts';
import type { Cluster } from './cluster.ts';

/** The worker leaves while it runs a task with published ports on an overlay network, and joins again. */
export function leaveSteps(cluster: Cluster): void {
  test('has the kernel state that it had before it joined', async () => {
    const { bed, swarm, stateBeforeJoin } = cluster;
    const manager = bed.host(1);
    const worker = bed.host(4);
    await manager.mustDocker('network', 'create', '-d', 'overlay', 'leaver');
    const flags =
      '-d --name leaver --network leaver -p 80:80 -p 53:53/udp --constraint node.hostname==n4';
    await manager.mustDocker('service', 'create', ...flags.split(' '), bed.image);
    await eventually('the task answers', () => bed.curl(manager, 80), 60_000);
    expect(await kernelState(worker)).not.toBe(stateBeforeJoin);
    await worker.mustDocker('swarm', 'leave');
    await expect.poll(() => kernelState(worker), { timeout: 20_000 }).toBe(stateBeforeJoin);

    await manager.mustDocker('service', 'rm', 'leaver');
    await manager.mustDocker('node', 'rm', '--force', worker.name);
    await expect
      .poll(async () => (await manager.docker('network', 'rm', 'leaver')).code, { timeout: 20_000 })
      .toBe(0);
    await swarm.join(worker, 'worker', manager);
    await swarm.settled();
  });
}
