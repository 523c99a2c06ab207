import { expect, test } from 'vitest';

import { followRelease } from '../../../../cli/commands/stack/follow.ts';

test("a release's warnings are printed, also for an unchanged service", async () => {
  const Services = [{ Name: 'worker', Changed: false, State: 'ready', Warning: 'worker exits' }];
  const errors = [];
  const context = {
    api: { call: async () => ({ State: 'succeeded', StartedAt: '', Services }) },
    out: () => undefined,
    err: (text) => errors.push(text),
  };
  const started = { plan: { Stack: 'shop' }, number: 1 };
  await followRelease(context, started, {}, new AbortController().signal);
  expect(errors).toEqual(['Warning: worker exits\n']);
});

test('an unchanged service that holds the release up is named once', async () => {
  const Services = [
    { Name: 'redis', Changed: false, State: 'starting', Message: 'its node is down' },
  ];
  const errors = [];
  let nowMs = 0;
  const context = {
    api: {
      call: async () => ({
        State: nowMs < 9000 ? 'running' : 'succeeded',
        StartedAt: '',
        Services,
      }),
    },
    clock: { nowMs: () => nowMs, sleep: async () => void (nowMs += 1000) },
    out: () => undefined,
    err: (text) => errors.push(text),
  };
  await followRelease(
    context,
    { plan: { Stack: 'shop' }, number: 2 },
    {},
    new AbortController().signal,
  );
  expect(errors).toEqual([
    'redis: unchanged, but not ready (its node is down)\n',
    expect.stringContaining('the release waits for unchanged services'),
  ]);
});
