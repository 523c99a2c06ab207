import { expect, test } from 'vitest';

import { newTopology } from '../../../../proto/gen/dispatcher.ts';
import { TrialNetwork } from '../../../../worker/network/trial-network.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

test('runs share the trial network only if they give each node the same address', async () => {
  const clock = new VirtualClock();
  const sets = new Set<string>();
  let hasBridge = false;
  const trial = new TrialNetwork(
    {
      isRunning: true,
      applied: { plan: { nodeId: 'c' }, topology: newTopology({ tunnelSubnet: '10.218.0.0/16' }) },
      ensure: async () => (hasBridge = true),
      release: async () => (hasBridge = false),
      apply: async ({ put, remove }) => {
        for (const { serviceId } of put) sets.add(serviceId);
        for (const serviceId of remove) sets.delete(serviceId);
      },
    },
    clock,
  );
  const hold = async (setId: string, ring: string[]) => {
    const stop = new AbortController();
    const ready = Promise.withResolvers<void>();
    const held = trial.hold({ setId, ring, ready: ready.resolve }, stop.signal);
    await Promise.race([ready.promise, held]);
    return async () => {
      stop.abort(new Error('ended'));
      await expect(held).rejects.toThrow('ended');
    };
  };

  const endFirst = await hold('first', ['a', 'b', 'c']);
  const endSecond = await hold('second', ['a', 'b', 'c']);
  await endFirst();
  await expect(hold('partial', ['a', 'c'])).rejects.toThrow('a different set of nodes');
  expect([[...sets], hasBridge]).toEqual([['second'], true]);
  await endSecond();
  expect([[...sets], hasBridge]).toEqual([[], false]);
  const endPartial = await hold('partial', ['a', 'c']);
  expect([[...sets], hasBridge]).toEqual([['partial'], true]);
  await endPartial();
});
