import { expect, test } from 'vitest';

import { runTokenCreate } from '../../../cli/commands/access/tokens.ts';

test('--grant without --stack creates no token', async () => {
  const token = { name: 'ci', flags: { role: 'operator', grant: ['network:proxy'] } };
  await expect(runTokenCreate({}, token, new AbortController().signal)).rejects.toThrow(
    '--grant needs --stack',
  );
});
