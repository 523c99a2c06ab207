import { expect, test } from 'vitest';

import { decodeUtf8 } from '../../../../../common/pure/text/utf8.ts';

test('a byte order mark is kept', () => {
  expect(decodeUtf8(Uint8Array.of(0xef, 0xbb, 0xbf))).toBe('\ufeff');
});

test('malformed bytes are refused as corrupt', () => {
  expect(() => decodeUtf8(Uint8Array.of(0xed, 0xa0, 0x80))).toThrow(
    expect.objectContaining({ code: 'corrupt' }),
  );
});
