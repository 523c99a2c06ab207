import { expect, test } from 'vitest';

import { runNodeDf } from '../../../../cli/commands/node/df.ts';

test('node df prints the quick nodes first, and asks only the slow one again', async () => {
  const queries = [];
  const printed = [];
  const disk = (Hostname) => ({ Hostname, Path: '/d', Bytes: 4, UsedBytes: 1, Users: [] });
  const missing = (ID, Code) => ({ ID, Hostname: ID, Code, Reason: Code });
  const slow = missing('b', 'measuring');
  const call = async ({ query }) => {
    const round = queries.push(query);
    if (round === 1) return { Disks: [disk('a')], Missing: [slow, missing('c', 'down')] };
    return round < 9 ? { Disks: [], Missing: [slow] } : { Disks: [disk('b')], Missing: [] };
  };
  const out = (text) => printed.push(text.trim().split('\n')[0]);
  const context = { api: { call }, clock: { nowMs: () => queries.length * 1000 }, out, err: out };
  await runNodeDf(context, { nodes: [] }, new AbortController().signal);
  expect(printed).toEqual([
    'a, the disk of /d: 1B of 4B used (25 %)',
    'No figures from c: down',
    'Waiting for b: measuring',
    'b, the disk of /d: 1B of 4B used (25 %)',
  ]);
  expect(queries.at(-1)).toEqual({ nodes: 'b', 'max-age': '8000ms' });
});
