import { expect, test } from 'vitest';

import { runAddressProgram } from '../../../../worker/floating/host/address-program.ts';

test.each([
  ['/bin/true', 10_000, ''],
  ['/bin/false', 10_000, '/bin/false ended with exit code 1'],
  ['/no/such', 10_000, '/no/such cannot be started (ENOENT)'],
  ['/bin/sleep', 100, '/bin/sleep did not end within 0.1 s'],
])('the outcome of %s', async (program, limitMs, outcome) => {
  const { signal } = new AbortController();
  expect(await runAddressProgram(program, '60', { limitMs, signal })).toBe(outcome);
});
