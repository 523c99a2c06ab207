import { expect, test } from 'vitest';

import { runTokenCreate } from '../../../cli/commands/access/tokens.ts';
import { DaemonError } from '../../../cli/commands/context.ts';

test.each([
  [{ stack: ['shop'] }, 'too old for --stack, so no token was created'],
  [{ grant: ['network:proxy'] }, '--grant needs --stack'],
])('%j never makes an older daemon create an unlimited token', async (limit, message) => {
  const paths = [];
  const call = async ({ path }) => {
    paths.push(path);
    throw new DaemonError(404, 'page not found');
  };
  const token = { name: 'ci', flags: { role: 'operator', ...limit } };
  await expect(
    runTokenCreate({ api: { call } }, token, new AbortController().signal),
  ).rejects.toThrow(message);
  expect(paths).not.toContain('/shoal/tokens');
});
