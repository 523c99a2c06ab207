import { expect, test } from 'vitest';

import { number } from '../../../dashboard/model/format.ts';

test('figures are rounded, but not to zero', () => {
  expect([0, 0.005_880_459_77, 0.126, 1234.567].map(number)).toEqual([
    '0',
    '0.006',
    '0.13',
    '1,234.6',
  ]);
});
