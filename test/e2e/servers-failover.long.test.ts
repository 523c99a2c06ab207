/**
 * A team's cluster of three managers loses and replaces machines. s2 has ufw, and the laptop's current context is `s1`.
 *
 * All steps share the servers and run in order. To add steps, write a module in servers/ and call it here.
 */
import { beforeAll, expect, test } from 'vitest';

import { loadBusyboxImage } from '../integration/lib/busybox-image.ts';
import { sharedServers } from './servers/cluster.ts';
import { failoverSteps } from './servers/failover-steps.ts';
import { installOnLaptop } from './servers/laptop.ts';
import { replaceSteps } from './servers/replace-steps.ts';
import { shoalOn } from './servers/rolling.ts';

const servers = sharedServers([
  { hasEngine: true },
  { hasEngine: true, firewall: 'ufw' },
  { hasEngine: true },
]);

beforeAll(async () => {
  const { bed } = servers;
  await installOnLaptop(bed);
  await shoalOn(bed, 'cluster', 'up', '--yes', ...bed.all.map(({ destination }) => destination));
  await Promise.all(bed.all.map(({ engineSocket }) => loadBusyboxImage(engineSocket)));
}, 600_000);

test('the three servers are managers', async () => {
  const format = ['--format', '{{.Hostname}} {{.ManagerStatus}}'];
  expect(await shoalOn(servers.bed, 'node', 'ls', ...format)).toMatch(/^s1 \w+\ns2 \w+\ns3 \w+$/);
});

failoverSteps(servers);

replaceSteps(servers);
