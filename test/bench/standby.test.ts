/**
 * PostgreSQL on a volume with a standby, on emulated machines. Aims: 0.9 times the rate on DRBD set up by hand, and a task on the standby
 * within 10 s of DRBD noticing a power loss. Without `SHOAL_BENCH=full` there is one round.
 */
import { expect, test } from 'vitest';

import { MachineCluster } from '../e2e/standby/cluster.ts';
import { deployDatabase } from '../e2e/standby/database.ts';
import { measureFailover, measureRates } from './standby/measure.ts';

const isFull = process.env['SHOAL_BENCH'] === 'full';

test('a standby against DRBD by hand and the plain disk', { timeout: 3_600_000 }, async () => {
  await using cluster = await MachineCluster.start();
  await deployDatabase(cluster);
  const failover = await measureFailover(cluster);
  const rates = await measureRates(cluster, isFull ? 7 : 1);
  process.stdout.write(`${JSON.stringify({ failover, ...rates })}\n`);
  expect(rates.ofByHand).toBeGreaterThan(isFull ? 0.9 : 0);
  if (isFull) expect(failover.startedMs).toBeLessThanOrEqual(10_000);
});
