import { expect, test } from 'vitest';
import { watchStaleStore } from '../../../../../manager/agents/dispatcher/stale-store.ts';
import { VirtualClock } from '../../../../lib/fakes/virtual-clock.ts';

test('a store is stale only while a disk hangs and reads do not catch up', async () => {
  const clock = new VirtualClock();
  const changes = [];
  let hangs = false;
  let barrierMs = 0;
  const parts = {
    clock,
    proposer: { barrier: (signal) => clock.sleep(barrierMs, signal) },
    isInDoubt: () => hangs,
    changed: (isStale) => changes.push(isStale),
  };
  void watchStaleStore(parts, new AbortController().signal);
  const after = async (...state) => {
    [hangs, barrierMs] = state;
    await clock.advance(12_000);
    return changes.splice(0);
  };
  expect(await after(false, 1e9)).toEqual([]);
  expect(await after(true, 1)).toEqual([]);
  expect(await after(true, 1e9)).toEqual([true]);
  expect(await after(false, 1)).toEqual([false]);
});
