import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';

import { patience, type Cluster } from '../lib/project-cluster.ts';
import { inEach, type Shop } from './shop.ts';

const lossMaxMs = 35_000;

/** Cuts the power of n2 for good. */
export function powerCutStep(cluster: Cluster, shops: readonly Shop[]): void {
  test('another node recovers every order up to 35 s before a power cut', async () => {
    await cluster.must('shoal node update --label-add databases=yes n1');
    await inEach(shops, (shop) => shop.forgetRemoved());
    const cut = (async () => {
      await sleep(lossMaxMs + 25_000);
      const atMs = Date.now();
      await cluster.bed.host(2).powerOff();
      return atMs;
    })();
    await inEach(shops, (shop) => shop.takeOrders(() => cut));
    const cutMs = await cut;
    await vi.waitFor(
      async () => expect(await cluster.must('shoal node ls --format {{.Status}}')).toMatch(/down/i),
      { ...patience, interval: 3000 },
    );

    await inEach(shops, async (shop) => {
      const output = await shop.shoal(`volume recover ${shop.volume} --to n1 --from backup --yes`);
      const commitMs = Date.parse(/up to the commit of (\S+Z)/.exec(output)?.[1] ?? '');
      const lossMs = cutMs - commitMs;
      console.log(`${shop.name} lost the writes of ${lossMs} ms`);
      expect(lossMs).toBeLessThanOrEqual(lossMaxMs);

      const stored = await shop.storedIds();
      const last = shop.orders.find(({ id }) => id === stored.at(-1));
      expect(commitMs).toBeGreaterThanOrEqual(last.beforeMs);
      await shop.expectOrdersUpTo(commitMs);
    });
  });
}
