// Holds one operation, starts another, and compares what their users see with the table of operations.
import { describe, expect, test } from 'vitest';

import { operationKinds, outcomeOf, table } from '../../../manager/operations/table.ts';
import { kindOf, mainPairs, otherPairs } from './cells.ts';
import { drivers } from './drivers.ts';
import { judge } from './expectations.ts';
import { holds } from './holds.ts';

test('every row has a hold, and every column has a driver', () => {
  expect(new Set(Object.keys(holds).map(kindOf))).toEqual(new Set(Object.keys(table)));
  expect(new Set(Object.keys(drivers).map(kindOf))).toEqual(new Set(operationKinds));
});

const proceeds = (pair) => outcomeOf(...pair.map(kindOf)) === 'proceed';

describe.each([
  { name: 'a cell that orders two operations', pairs: mainPairs.filter((pair) => !proceeds(pair)) },
  { name: 'a cell that says proceed', pairs: mainPairs.filter(proceeds), tags: ['long'] },
  { name: 'a variant', pairs: otherPairs, tags: ['long'] },
])('$name', ({ pairs, tags = [] }) => {
  test.each(pairs)('%s, then %s', { tags }, async (...pair) => {
    const [seen, required] = await judge(pair);
    expect(seen).toMatchObject(required);
  });
});
