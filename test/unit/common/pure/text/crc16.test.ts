import { expect, test } from 'vitest';

import { crc16 } from '../../../../../common/pure/text/crc16.ts';

test('crc16 has the check value of CCITT-FALSE', () => {
  expect(crc16(new TextEncoder().encode('123456789'))).toBe(0x29b1);
});
