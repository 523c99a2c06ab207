// Changes each blocking cell to `proceed`. The pair must then behave differently, or the product has a second check.
import { expect, test } from 'vitest';

import { outcomeOf } from '../../../manager/operations/table.ts';
import { cellsBeside, kindOf, mainPairs, openCells, type Pair } from './cells.ts';
import { find } from './expectations.ts';
import { observe } from './observe.ts';

/** The pairs that stay blocked without their cell, and why. */
const otherCauses = [
  [/^(removal|expiry) (update|rollback)$|^expiry data-rollback$/, 'the stack has no releases left'],
  [/^(update-start|update|release|swap) update$/, 'a schedule skips a stack that is changing'],
  [/^(data-rollback|swap) (move|restore|backup)$/, 'the row of its restore decides first'],
];

/** Two operations that replace each other for ever make the simulator report a livelock. */
function behaviourOf(pair: Pair): Promise<string> {
  return observe(...pair, { isBrief: true }).then(
    ({ response, begun, first }) => `${response} ${begun} ${first?.code}`,
    (error: unknown) => (String(error).includes('livelock') ? 'livelock' : Promise.reject(error)),
  );
}

const blocked = mainPairs.filter((pair) => /wait|refuse/.test(outcomeOf(...pair.map(kindOf))));

test.each(blocked)('the cell alone decides about %s, then %s', async (...pair) => {
  using _others = openCells(cellsBeside(pair));
  const usual = await behaviourOf(pair);
  expect(usual).toMatch(/^(waited|failed)/);
  using _own = openCells([pair.map(kindOf)]);
  expect((await behaviourOf(pair)) === usual).toBe(find(otherCauses, pair) !== undefined);
});
