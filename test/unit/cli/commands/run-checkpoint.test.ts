import { expect, test } from 'vitest';

import { checkpointFirst } from '../../../../cli/commands/compose/run-checkpoint.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const failed = {
  Release: 2,
  State: 'rolled-back',
  Services: [],
  Failure: { Cause: 'the disk is full', TaskIDs: [] },
};

test('compose run --checkpoint ends with the cause of a failed checkpoint', async () => {
  const context = {
    api: { call: async () => failed },
    clock: new VirtualClock(),
    err: () => undefined,
    openScreen: () => undefined,
  };
  await expect(
    checkpointFirst(context, { name: 'shop', body: {} }, new AbortController().signal),
  ).rejects.toThrow('the command has not run: the disk is full');
});
