import { expect, test, vi } from 'vitest';

import { patience, type Cluster } from '../lib/project-cluster.ts';
import { inEach, type Shop } from './shop.ts';

/** The server's start, its slots, and its limit for them. */
async function stateOf(shop: Shop) {
  const row = await shop.sql(`select pg_postmaster_start_time(),
    (select string_agg(slot_name, ',') from pg_replication_slots), current_setting('max_slot_wal_keep_size')`);
  const [start, slots, limit] = row.split('|');
  return { start, slots, limit };
}

export function addKeyStep(cluster: Cluster, shops: readonly Shop[]): void {
  test('the key restarts nothing, and the first base follows by itself', async () => {
    await inEach(shops, async (shop) => {
      await shop.deploy();
      await shop.sql('create table orders (id int primary key)');
      const { start } = await stateOf(shop);

      const addedMs = Date.now();
      await shop.deploy({ rewind: '7d' });
      await shop.untilRestorable(addedMs);

      expect(await stateOf(shop)).toMatchObject({ start, slots: 'shoal_rewind' });
      // The listing shows a range once the log has a commit from after the base.
      await shop.sql('create table customers ()');
      await vi.waitFor(
        async () =>
          expect(await shop.shoal(`volume snapshots ${shop.volume}`)).toMatch(
            /restore any moment\n {2}from \S+Z to \S+Z/,
          ),
        { ...patience, interval: 8000 },
      );
    });
    expect((await cluster.problems()).filter(({ Kind }) => Kind.startsWith('backup'))).toEqual([]);
  });
}

export function removeKeyStep(shops: readonly Shop[]): void {
  test('removing the key drops the slot and its limit', async () => {
    await inEach(shops, async (shop) => {
      const { start } = await vi.waitFor(async () => {
        const state = await stateOf(shop);
        expect(state.slots).toBe('shoal_rewind');
        expect(state.limit).not.toBe('-1');
        return state;
      }, patience);

      expect(await shop.deploy(undefined, '--accept rewind/db')).toContain('removes backup.rewind');

      await vi.waitFor(
        async () => expect(await stateOf(shop)).toEqual({ start, slots: '', limit: '-1' }),
        patience,
      );
    });
  });
}
