import { expect, test } from 'vitest';

import { bytes, clockTime, number } from '../../../dashboard/model/format.ts';

test('figures are rounded, but not to zero', () => {
  expect([0, 0.005_880_459_77, 0.126, 1234.567].map(number)).toEqual([
    '0',
    '0.006',
    '0.13',
    '1,234.6',
  ]);
});

test('a size has at most one decimal and, as in the CLI, no thousands separator', () => {
  const sizes = [0, 936, 1012, 1126].map((kibibytes) => bytes(kibibytes * 1024));
  expect(sizes).toEqual(['0 B', '936 KiB', '1012 KiB', '1.1 MiB']);
});

test('a clock time is local, and has seconds', () => {
  expect(clockTime(new Date(2027, 0, 10, 14, 5, 9).toISOString())).toBe('10 Jan 2027, 14:05:09');
});
