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
