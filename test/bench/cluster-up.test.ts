/**
 * `shoal cluster up` from an installed package, on three fresh servers: one with ufw, one with firewalld. apt reads a repository on
 * each server's own disk, so the time includes no downloads. The target is printed and never enforced.
 */
import { loadavg } from 'node:os';
import { expect, test } from 'vitest';

import { outputOf } from '../e2e/lib/clients.ts';
import { installOnLaptop } from '../e2e/servers/laptop.ts';
import { Servers } from '../integration/testbed/servers.ts';

const targetSeconds = 60;

test('cluster up on three fresh servers', { timeout: 1_500_000 }, async () => {
  await using bed = await Servers.start([{}, { firewall: 'ufw' }, { firewall: 'firewalld' }]);
  await installOnLaptop(bed);
  const [load = 0] = loadavg();
  const hosts = bed.all.map(({ destination }) => destination);
  const startMs = performance.now();
  const report = outputOf(await bed.laptop('shoal', 'cluster', 'up', '--yes', ...hosts));
  const seconds = (performance.now() - startMs) / 1000;
  expect(report).toContain('Checks of 3 nodes');
  process.stdout.write(
    `cluster up: ${seconds.toFixed(1)} s; target ${targetSeconds} s, ${seconds <= targetSeconds ? 'met' : 'missed'}; load before ${load.toFixed(1)}\n`,
  );
});
