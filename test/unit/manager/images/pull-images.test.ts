import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { ImagePlacer } from '../../../../manager/images/placement/placement-job.ts';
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
    unary: async (_, { image }) => {
      steps.push(`pull ${image} on ${nodeId}`);
      if (failure !== undefined && steps.length === 1) throw failure;
      return {};
    },
  });
  const clock = { nowMs: () => 0, sleep: async () => undefined };
  const placer = new ImagePlacer({ proposer: rig, channelTo, clock });
  const run = { operation: rig.volume().operation, volumes: [rig.volume()] };
  await placer.fetchForMove(run, new AbortController().signal).then(
    () => steps.push('move'),
    (error: unknown) => steps.push(error.message),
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
