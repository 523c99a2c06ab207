import { expect, test } from 'vitest';

import { acceptPlan } from '../../../../cli/commands/stacks/plan.ts';

test.each([
  ['mount/db//var/lib/data', 'mount/db:/var/lib/data'],
  ['left-out//srv/data', 'left-out:/srv/data'],
  ['leave/db/shop_data', 'leave/db/shop_data'],
])('the question %s is shown as %s, and both answer it', async (ID, shown) => {
  const context = { words: [], err: () => undefined, terminal: { isInteractive: () => false } };
  const plan = { Errors: [], Questions: [{ ID, Text: 'Data moves.', Consent: 'explicit' }] };
  const answers = (...accept) => acceptPlan(context, { plan, flags: { accept } });
  await expect(answers()).rejects.toThrow(`--accept ${shown}`);
  expect([await answers(shown), await answers(ID)]).toEqual([[ID], [ID]]);
});
