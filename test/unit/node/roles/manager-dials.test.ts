import { expect, test } from 'vitest';

import { withDeadline } from '../../../../common/run/deadline.ts';
import { ManagerDials } from '../../../../node/roles/manager-dials.ts';
import { newReadyResponse } from '../../../../proto/gen/dispatcher.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

test.each([
  ['is given up by a healthy node', 0, 'timeout'],
  ['is completed by a node that is short of CPU', 200, 'ready'],
])('a dial that takes 40 s %s', async (_, lateMs, outcome) => {
  const time = new VirtualClock();
  const clock = {
    nowMs: () => time.nowMs(),
    sleep: (ms, signal) => time.sleep(ms + lateMs, signal),
  };
  const channel = {
    unary: async (_method, _request, { signal, deadlineMs }) => {
      const deadline = { clock: time, durationMs: deadlineMs, signal };
      await withDeadline(deadline, (inner) => time.sleep(40_000, inner));
      return newReadyResponse();
    },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
  const dials = new ManagerDials({
    clock,
    identity: { current: { incarnation: 0 } },
    dialer: { dial: () => channel },
  });
  const ended = dials.whenReady('m1:2377').then(
    () => 'ready',
    (error: unknown) => error.code,
  );
  await time.advance(60_000);
  expect(await ended).toBe(outcome);
});
