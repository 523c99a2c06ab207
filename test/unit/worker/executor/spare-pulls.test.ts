import { expect, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { newSparePull } from '../../../../proto/gen/images.ts';
import { sparePullCalls } from '../../../../worker/images/pulled/spare-pulls.ts';
import { diskOwner, diskWith } from '../../../lib/disk-owner.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

test.each([
  ['completes', {}, { usedPercent: 79 }, { hasBegun: true }, true],
  ['needs room to begin', { usedPercent: 81 }, {}, { diskPercentMax: 80 }, false],
  [
    'stops at a layer that would not fit',
    { total: 4 },
    {},
    { hasBegun: true, diskPercentMax: 80 },
    false,
  ],
  [
    'stops below the threshold',
    {},
    { usedPercent: 81 },
    { hasBegun: true, diskPercentMax: 80 },
    false,
  ],
  ['waits for another pull', { isPulling: true }, {}, { hasYielded: true }, false],
  [
    'gives way to a later pull',
    {},
    { isPulling: true },
    { hasBegun: true, hasYielded: true },
    false,
  ],
])('the pull of a spare image %s', async (_, before, during, result, isPulled) => {
  const clock = new VirtualClock();
  const node = { usedPercent: 70, isPulling: false, isPulled: false, ...before };
  const engine = {
    inspectImage: () => Promise.reject(new ShoalError('notFound', 'No such image')),
    async *pullImage(_image, _auth, signal) {
      Object.assign(node, during);
      yield { id: 'a', status: 'Downloading', current: 0, total: node.total ?? 0 };
      await clock.sleep(10_000, signal);
      node.isPulled = true;
    },
  };
  const imageStore = { directory: async () => '/images' };
  const room = diskOwner({ clock, read: async () => diskWith(100 - node.usedPercent, 100) });
  const [call] = sparePullCalls(() => ({
    engine,
    clock,
    imageStore,
    room,
    executor: node,
    labels: new Map(),
  }));
  const response = call.handle({ image: 'web:1', registryAuth: '' }, new AbortController());
  await clock.settle();
  await clock.advance(20_000);
  expect([await response, node.isPulled]).toEqual([newSparePull(result), isPulled]);
});
