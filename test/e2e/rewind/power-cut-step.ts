import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';

import type { Host } from '../../integration/testbed/host.ts';
import { outputOf } from '../lib/clients.ts';
import { patience, type Cluster } from '../lib/project-cluster.ts';
import { inEach, type Shop } from './shop.ts';

const lossMaxMs = 35_000;

/** Takes orders for longer than the loss may be, and until `ready` has ended. @returns when the power was cut */
async function cutUnderLoad(host: Host, shops: readonly Shop[], ready?: () => Promise<unknown>) {
  await inEach(shops, (shop) => shop.forgetRemoved());
  const cut = (async () => {
    await sleep(lossMaxMs + 5000);
    await ready?.();
    const atMs = Date.now();
    await host.powerOff();
    return atMs;
  })();
  await inEach(shops, (shop) => shop.takeOrders(() => cut));
  return await cut;
}

/** Expects exactly the orders up to the commit that a command has named. */
async function expectLoss(shop: Shop, cutMs: number, commit = ''): Promise<void> {
  const commitMs = Date.parse(commit);
  const lossMs = cutMs - commitMs;
  console.log(`${shop.name} lost the writes of ${lossMs} ms`);
  expect(lossMs).toBeLessThanOrEqual(lossMaxMs);

  const stored = await shop.storedIds();
  const last = shop.orders.find(({ id }) => id === stored.at(-1));
  expect(commitMs).toBeGreaterThanOrEqual(last.beforeMs);
  await shop.expectOrdersUpTo(commitMs);
}

/** Cuts the power of n2 for good. */
export function powerCutStep(cluster: Cluster, shops: readonly Shop[]): void {
  test('another node recovers every order up to 35 s before a power cut', async () => {
    await cluster.must('shoal node update --label-add databases=yes n1');
    const cutMs = await cutUnderLoad(cluster.bed.host(2), shops);
    await vi.waitFor(
      async () => expect(await cluster.must('shoal node ls --format {{.Status}}')).toMatch(/down/i),
      { ...patience, interval: 3000 },
    );

    await inEach(shops, async (shop) => {
      const output = await shop.shoal(`volume recover ${shop.volume} --to n1 --from backup --yes`);
      await expectLoss(shop, cutMs, /up to the commit of (\S+Z)/.exec(output)?.[1]);
      await shop.untilRestorable(cutMs);
    });
  });
}

/** Cuts the power of n1, the last host, and restores the cluster on it without its data. @param storage gives the flags that open the location */
export function clusterRestoreStep(
  cluster: Cluster,
  shops: readonly Shop[],
  storage: () => string,
): void {
  test("the cluster's restore replays every order up to 35 s before a power cut", async () => {
    const host = cluster.bed.host(1);
    const isBehind = async () =>
      JSON.parse((await host.api('GET', '/shoal/backup/cluster')).text).StateBehind;
    const cutMs = await cutUnderLoad(host, shops, () =>
      vi.waitFor(async () => expect(await isBehind()).toBe(false), patience),
    );
    await host.engine.start();
    await host.wipe();
    outputOf(await host.dockerOfEngine('volume', 'rm', ...shops.map(({ volume }) => volume)));
    await host.startDaemon();

    const output = await cluster.must(
      `exec 2>&1; shoal restore --from ${storage()} --advertise-addr ${host.address} --yes`,
    );
    console.log(output);
    await inEach(shops, (shop) => {
      const line = new RegExp(`${shop.volume}: restored on n1 .* last commit is that of (\\S+Z)`);
      return expectLoss(shop, cutMs, line.exec(output)?.[1]);
    });
  });
}
