import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { runCommand } from '../lib/clients.ts';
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

/** Commits from within the container, because connections from outside end before the shutdown. @returns the last acknowledged id */
async function tickUntilShutdown(cluster: Cluster, { name }: Shop): Promise<number> {
  const { host, id } = await cluster.container(`${name}_db`);
  const script = `printf '%s\\n' 'insert into ticks default values returning id \\watch 0.1' | psql -XAtq -U shop`;
  const docker = ['docker', '-H', `unix://${host.engine.socketPath}`];
  const { stdout } = await runCommand([...docker, 'exec', id, 'sh', '-c', script], {}, 240_000);
  return Number(stdout.match(/^\d+$/gm)?.at(-1));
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

  test('a stop stores the latest commits, and a history that was given up is not taken for the latest', async () => {
    await inEach(shops, async (shop) => {
      await shop.sql('create table ticks (id serial)');
      const beforeMs = Date.now();
      const ticking = tickUntilShutdown(cluster, shop);
      await shop.takeOrders(() => sleep(2000));
      await shop.shoal('compose stop');
      const lastTick = await ticking;
      const stoppedMs = Date.now();

      const command = `volume restore ${shop.volume} --yes --at`;
      await shop.shoal(`${command} ${new Date(beforeMs).toISOString()}`);
      const refusal = await cluster.refusal(`shoal ${command} latest`);
      console.log(refusal);
      await shop.shoal(`${/To get those writes, run "shoal (.*?)"/.exec(refusal)?.[1]} --yes`);

      await shop.shoal('compose start');
      expect(lastTick).toBeGreaterThan(0);
      expect(Number(await shop.sql('select max(id) from ticks'))).toBeGreaterThanOrEqual(lastTick);
      await shop.expectOrdersUpTo(stoppedMs);
      await shop.untilRestorable(stoppedMs);
    });
  });

  test('ten random moments of two histories each restore exactly the commits up to then', async () => {
    await inEach(shops, async (shop) => {
      // A second base is taken under the writes.
      const first = await shop.takeOrders(async () => {
        await sleep(8000);
        await shop.shoal(`volume backup ${shop.volume}`);
        await sleep(8000);
      });
      await restore(shop, momentAmong(first));
      await shop.shoal(`volume restore ${shop.volume} --undo --yes`);
      const undoneMs = Date.now();
      await shop.expectOrdersUpTo(Date.now());

      await shop.untilRestorable(undoneMs);
      console.log(`${shop.name} had a new base ${Date.now() - undoneMs} ms after the undo`);
      const second = await shop.takeOrders(() => sleep(8000));
      for (let turn = 1; turn < 9; turn += 1)
        await restore(shop, momentAmong(turn % 3 === 0 ? second : first));
      await shop.untilRestorable(await restore(shop, momentAmong(second)));
      expect(await shop.shoal(`volume snapshots ${shop.volume}`)).toContain('(a gap)');
    });
  });
}
