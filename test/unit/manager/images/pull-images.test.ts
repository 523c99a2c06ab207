import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { afterPullingImages } from '../../../../manager/images/placement/pull-images.ts';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { HomesRig } from '../../../lib/manager/homes-rig.ts';

/** Runs the move that a drain starts, and returns what happened in order. */
async function move(failure) {
  const rig = new HomesRig();
  rig.create('db', { replicas: 2, labels: { 'shoal.volumes': 'shared' } });
  rig.nodeSpec('n1', { availability: NodeAvailability.drain });
  rig.run();
  const steps = [];
  const channelTo = (nodeId) => ({
    unary: async (_, { assignment }) => {
      steps.push(`pull ${assignment.spec.container.image} on ${nodeId}`);
      if (failure !== undefined && steps.length === 1) throw failure;
    },
  });
  const clock = { nowMs: () => 0, sleep: async () => undefined };
  const runner = afterPullingImages({ proposer: rig, channelTo, clock }, async () =>
    steps.push('move'),
  );
  const run = { operation: rig.volume().operation, volumes: [rig.volume()] };
  await runner(run, new AbortController().signal).catch((error: unknown) =>
    steps.push(error.message),
  );
  return steps;
}

test('the destination pulls each image once before the move', async () => {
  expect(await move()).toEqual(['pull db:1 on n2', 'move']);
});

test('a destination that cannot get the image does not get the volume', async () => {
  expect((await move(new ShoalError('notFound', 'No such image: db:1'))).at(-1)).toBe(
    'node n2 cannot get the image of service db: No such image: db:1',
  );
});

test('an outage does not skip the pull', async () => {
  const pull = 'pull db:1 on n2';
  expect(await move(new ShoalError('unavailable', 'no session'))).toEqual([pull, pull, 'move']);
});
