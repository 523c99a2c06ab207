import { expect, test } from 'vitest';

import { checkpointFirst } from '../../../../cli/commands/compose/run-checkpoint.ts';
import { DaemonError } from '../../../../cli/commands/context.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const failed = {
  Release: 2,
  State: 'rolled-back',
  Services: [],
  Failure: { Cause: 'the disk is full', TaskIDs: [] },
};

test.each([
  ['upgrade all managers', () => Promise.reject(new DaemonError(404, 'page not found'))],
  ['the command has not run: the disk is full', async () => failed],
])('compose run --checkpoint ends with "%s"', async (text, call) => {
  const context = {
    api: { call },
    clock: new VirtualClock(),
    err: () => undefined,
    openScreen: () => undefined,
  };
  await expect(
    checkpointFirst(context, { name: 'shop', body: {} }, new AbortController().signal),
  ).rejects.toThrow(text);
});
