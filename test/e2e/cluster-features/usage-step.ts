import { expect } from 'vitest';

import { outputOf } from '../lib/clients.ts';
import type { Cluster } from './cluster.ts';

/** Checks that `shoal ps` and `shoal top` on different managers find the running tasks of a service on the same nodes. */
export async function expectUsage({ bed }: Cluster, service: string, tasks: number): Promise<void> {
  const ps = await bed.host(1).shoal('ps', '-f', `service=${service}`, '--format', '{{.Node}}');
  const nodes = [...new Set(outputOf(ps).split('\n'))];
  const top = async () => JSON.parse(outputOf(await bed.host(3).shoal('top', '--json', service)));
  // A node may repeat a report from before the last task started.
  await expect.poll(top, { timeout: 30_000, interval: 500 }).toMatchObject({
    Services: [
      {
        Name: service,
        Tasks: tasks,
        Unmeasured: 0,
        MemoryBytes: expect.toSatisfy((bytes) => bytes > 0),
      },
    ],
    Nodes: expect.arrayContaining(nodes.map((Hostname) => expect.objectContaining({ Hostname }))),
    Missing: [],
  });
}
