// Shows the text form of unlock keys.
import { expect, test } from 'vitest';

import { formatUnlockKey, parseUnlockKey } from '../../../../../common/pure/cluster/unlock-key.ts';

const key = `SWMKEY-1-${'/'.repeat(42)}8`;

test('a key is the prefix and 32 bytes of base64 without padding', () => {
  expect(formatUnlockKey(new Uint8Array(32).fill(255))).toBe(key);
});

test.each([key, `  ${key} `, `${key}\r\n`, `\uFEFF${key}\t`])('%j is read as the key', (text) => {
  expect(parseUnlockKey(text)).toBe(key);
});

test.each(['', 'SWMKEY-1-', key.slice(0, -1), `${key}AAAA`, key.slice(9), key.replace('/', '!')])(
  '%j is not a key',
  (text) => {
    expect(parseUnlockKey(text)).toBeUndefined();
  },
);
