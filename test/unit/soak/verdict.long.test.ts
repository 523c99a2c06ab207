import { expect, test } from 'vitest';

import { judge } from '../../soak/verdict.ts';

test.each([
  ['a history that fills', 30, (round) => Math.min(round, 12), 'level'],
  ['a compaction cycle', 30, (round) => 10 * (round % 6), 'level'],
  ['one leak a round', 28, (round) => round, 'grows'],
  ['a leak beneath work in flight', 45, (round) => round / 3 + 20 * (round % 2), 'grows'],
  ['a short run', 27, () => 1, 'too few rounds'],
])('%s', (_name, rounds, containers, verdict) => {
  const samples = Array.from({ length: rounds }, (_, index) => ({
    round: index + 1,
    node: 'n1',
    values: { containers: containers(index + 1) },
  }));
  expect(judge(samples)).toMatchObject([{ quantity: 'containers', node: 'n1', verdict }]);
});
