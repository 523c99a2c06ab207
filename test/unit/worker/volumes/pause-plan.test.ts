import { expect, test } from 'vitest';

import { isWorthCopying, pauseLimitMs } from '../../../../worker/backups/pause-plan.ts';

const tree = (gigabytes, changed) => ({
  entries: 1000,
  sizeBytes: gigabytes * 1e9,
  changedBytes: changed * 1e9,
});

test.each([
  ['a small volume', tree(0.5, 0), true],
  ['a busy database', tree(100, 2), true],
  ['an idle database', tree(2, 0.02), false],
  ['many old uploads', tree(100, 0.2), false],
])('whether to copy %s', (_, survey, isCopied) => {
  expect(isWorthCopying(survey)).toBe(isCopied);
});

test('the limit of a pause grows with its work, up to an hour', () => {
  expect(pauseLimitMs(tree(100, 0), 900_000)).toBe(121_000);
  expect(pauseLimitMs(tree(20, 20))).toBe(1_121_000);
  expect(pauseLimitMs(tree(2, 2), 900_000)).toBe(1_121_000);
  expect(pauseLimitMs(tree(500, 500))).toBe(3_600_000);
});
