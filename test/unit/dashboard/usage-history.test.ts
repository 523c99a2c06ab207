import { expect, test } from 'vitest';

import { withPoint } from '../../../dashboard/model/usage-history.ts';

test('the history keeps five minutes, and a pause becomes a gap', () => {
  let history = [];
  for (const atMs of [0, 2000, 4000, 301_000])
    history = withPoint(history, { atMs, cpuPercent: 1, memoryBytes: 1 });
  expect(history.map(({ atMs, cpuPercent }) => [atMs, cpuPercent])).toEqual([
    [2000, 1],
    [4000, 1],
    [4001, null],
    [301_000, 1],
  ]);
});
