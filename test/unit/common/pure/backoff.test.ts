// The delays of the shared exponential backoff, and the ranges of its two kinds of jitter.
import { expect, test } from 'vitest';
import { backoffMs, jitterAround, jitterBelow } from '../../../../common/pure/backoff.ts';
import { seededRandom } from '../../../../common/pure/random.ts';

test('the delay doubles up to the maximum, however many retries there were', () => {
  const delays = [0, 1, 2, 3, 5000].map((retries) =>
    backoffMs({ firstMs: 100, maxMs: 500 }, retries),
  );
  expect(delays).toEqual([100, 200, 400, 500, 500]);
});

test.each([
  { jitter: jitterBelow, maxMs: 100 },
  { jitter: jitterAround, maxMs: 150 },
])('jitter spreads a delay of 100 ms from 50 to $maxMs ms', ({ jitter, maxMs }) => {
  const random = seededRandom(1);
  const delays = Array.from({ length: 1000 }, () => jitter(100, random));
  expect(Math.floor(Math.min(...delays))).toBe(50);
  expect(Math.ceil(Math.max(...delays))).toBe(maxMs);
});
