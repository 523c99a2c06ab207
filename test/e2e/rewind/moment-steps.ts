import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import type { Cluster } from '../lib/project-cluster.ts';
import { inEach, type Order, type Shop } from './shop.ts';

function momentAmong(orders: readonly Order[]): number {
  return randomInt(orders[0].afterMs, orders.at(-1).beforeMs);
}

/** @returns when the command ended */
async function restore(shop: Shop, atMs: number): Promise<number> {
  const at = new Date(atMs).toISOString();
  expect(await shop.shoal(`volume restore ${shop.volume} --at ${at} --yes`)).toMatch(
    /^Restored volume .* and its log up to /m,
  );
  const restoredMs = Date.now();
  await shop.expectOrdersUpTo(atMs);
  return restoredMs;
}

export function momentSteps(cluster: Cluster, shops: readonly Shop[]): void {
  test('a time without a zone, and one outside the window, are refused', async () => {
    await inEach(shops, async ({ volume }) => {
      const refusal = (at: string) =>
        cluster.refusal(`shoal volume restore ${volume} --at "${at}" --yes`);
      expect(await refusal('14:03')).toContain('has no zone');
      expect(await refusal('2h ago')).toMatch(/outside the times.*nearest.*: \d{4}-/);
    });
  });

  test('a stop stores the latest commits', async () => {
    await inEach(shops, async (shop) => {
      await shop.takeOrders(() => sleep(2000));
      const stoppedMs = Date.now();
      await shop.shoal('compose stop');
      await shop.shoal(`volume restore ${shop.volume} --at latest --yes`);
      await shop.shoal('compose start');
      await shop.expectOrdersUpTo(stoppedMs);
      await shop.untilRestorable(stoppedMs);
    });
  });

  test('ten random moments of two histories each restore exactly the commits up to then', async () => {
    await inEach(shops, async (shop) => {
      // A second base is taken under the writes.
      const first = await shop.takeOrders(async () => {
        await sleep(15_000);
        await shop.shoal(`volume backup ${shop.volume}`);
        await sleep(15_000);
      });
      await restore(shop, momentAmong(first));
      await shop.shoal(`volume restore ${shop.volume} --undo --yes`);
      const undoneMs = Date.now();
      await shop.expectOrdersUpTo(Date.now());

      await shop.untilRestorable(undoneMs);
      const second = await shop.takeOrders(() => sleep(10_000));
      for (let turn = 1; turn < 9; turn += 1)
        await restore(shop, momentAmong(turn % 3 === 0 ? second : first));
      await shop.untilRestorable(await restore(shop, momentAmong(second)));
      expect(await shop.shoal(`volume snapshots ${shop.volume}`)).toContain('(a gap)');
    });
  });
}
