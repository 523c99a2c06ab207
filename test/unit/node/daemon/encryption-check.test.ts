import { expect, test } from 'vitest';

import { chooseEncryption } from '../../../../node/daemon/encryption-check.ts';
import { FakeKernel } from '../../../lib/fakes/kernel/fake-kernel.ts';

function choose(address: string, wanted?: boolean) {
  const kernel = new FakeKernel();
  kernel.missing.clear();
  return chooseEncryption(kernel, { address, wanted }, new AbortController().signal);
}

test.each([
  ['203.0.113.1', undefined, true],
  ['203.0.113.1', false, false],
  ['10.0.0.1', undefined, false],
  ['10.0.0.1', true, true],
  ['100.64.0.1', undefined, false],
  ['127.0.0.1', undefined, false],
  ['fd00::1', undefined, false],
  ['::1', undefined, false],
])('a swarm at %s with Encrypt %s encrypts: %s', async (address, wanted, expected) => {
  expect(await choose(address, wanted)).toBe(expected);
});

test('a public address that the tunnels cannot use is refused with the ways on', async () => {
  await expect(choose('2001:db8::1')).rejects.toThrow(
    /--data-path-addr.*--no-encrypt.*SHOAL_DEFAULT_ENCRYPTION=off/,
  );
});
