import { expect, test } from 'vitest';
import { humanBytes } from '../../../../common/pure/text/byte-size.ts';
import { progressFilter } from '../../../../worker/agent/progress-filter.ts';

test.each([
  (n) => `copying ./src2: ${n * 100} of 20000 files`,
  (n) => `fetching web:1 from n1: ${humanBytes(n * 1e5)} of 1GiB`,
  (n) => `pulling image web:1: ${n}.5 MB of 900.0 MB downloaded`,
  (n) => `data: restoring, ${humanBytes(n * 1e8)}`,
])('progress is reported ever more rarely, and a retry only once it gets further (%#)', (text) => {
  const isReported = progressFilter();
  let nowMs = 0;
  const attempt = (length) =>
    ['preparing', ...Array.from({ length }, (_, n) => text(n))].filter((one) =>
      isReported(one, (nowMs += 1000)),
    );
  expect(attempt(100)).toEqual(['preparing', ...[0, 1, 3, 7, 15, 31, 61, 91].map(text)]);
  expect(attempt(100)).toEqual([]);
  expect(attempt(101)).toEqual([text(100)]);
});
