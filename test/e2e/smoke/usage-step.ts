import { expect } from 'vitest';

import { outputOf } from '../lib/clients.ts';
import type { Cluster } from './cluster.ts';

/** Checks that `shoal ps` and `shoal top` on different managers find the running tasks of a service on the same nodes. */
export async function expectUsage({ bed }: Cluster, service: string, tasks: number): Promise<void> {
  const [ps, top] = await Promise.all([
    bed.host(1).shoal('ps', '-f', `service=${service}`, '--format', '{{.Node}}'),
    bed.host(3).shoal('top', '--json'),
  ]);
  const { Services, Nodes, Missing } = JSON.parse(outputOf(top));
  const usage = Services.find(({ Name }) => Name === service);
  expect([Missing, Nodes.length]).toEqual([[], 4]);
  expect(usage).toMatchObject({ Tasks: tasks, Unmeasured: 0 });
  expect(usage.MemoryBytes).toBeGreaterThan(0);
  const busy = Nodes.filter(({ Tasks }) => Tasks > 0).map(({ Hostname }) => Hostname);
  expect(busy).toEqual(expect.arrayContaining(outputOf(ps).split('\n')));
}
