import { expect, test } from 'vitest';

import {
  formatRetention,
  lowersRetention,
  parseRetention,
  widerRetention,
} from '../../../../manager/backups/rules/retention.ts';

test.each([
  ['10', '10'],
  [' 6M , 7d,4w ', '7d,4w,6m'],
  ['1y,24h,3', '3,24h,1y'],
  ['All', 'all'],
  ['', 'all'],
])('"%s" means %s', (text, meaning) => {
  expect(formatRetention(parseRetention(text))).toBe(meaning);
});

test.each(['0', '0d', '-1', '1.5', '7 d', '7d,', '7d,3d', '7x', '7days', 'd', '1e3', '9999999'])(
  '"%s" is no retention',
  (text) => {
    expect(parseRetention(text)).toBeUndefined();
  },
);

test.each([
  ['7', '6', true],
  ['7', '8', false],
  ['7d,4w', '30d', true],
  ['7d', '7d,4w', false],
  ['7d', '100', true],
  ['all', '999999', true],
  ['7d', 'all', false],
])('from %s to %s lowers: %s', (before, next, lowers) => {
  expect(lowersRetention(parseRetention(before), parseRetention(next))).toBe(lowers);
});

test('the wider retention has the higher count of each rule', () => {
  const wider = widerRetention(parseRetention('3,7d'), parseRetention('2d,4w'));
  expect(formatRetention(wider)).toBe('3,7d,4w');
});
