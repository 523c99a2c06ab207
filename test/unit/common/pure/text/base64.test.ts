import { expect, test } from 'vitest';

import { decodeBase64 } from '../../../../../common/pure/text/base64.ts';

test.each(['Zg==', 'Zh==', 'Z\r\ng==\n'])('%j is read as Go reads it', (text) => {
  expect(decodeBase64(text)).toEqual(Uint8Array.of(0x66));
});

test.each(['Zg', 'Zg  ', 'Z===', 'Zg=a', 'Z-8=', 'Zg==Zg=='])('%j is not base64', (text) => {
  expect(decodeBase64(text)).toBeUndefined();
});
