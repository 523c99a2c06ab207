// Changes each blocking cell to `proceed`. The pair must then behave differently, or the product has a second check.
import { expect, test } from 'vitest';

import { outcomeOf } from '../../../manager/operations/table.ts';
import { cellsBeside, kindOf, mainPairs, openCells, type Pair } from './cells.ts';
import { find } from './expectations.ts';
import { observe } from './observe.ts';

/** The pairs that stay blocked without their cell, and why. */
const otherCauses = [
  [/^(removal|expiry) (update|rollback)$|^expiry data-rollback$/, 'the stack has no releases left'],
  [
    /^(update-start|update|release|swap|held|command|finishing|resuming|reboot) update$/,
    'a schedule also requires a healthy stack, whose own release has ended',
  ],
  [/^swap (job|cron)$|^held (job|cron|one-off)$/, 'data-hold.ts keeps every task from starting'],
  [/^(copying|finishing) backup$/, 'a volume stores one operation at a time'],
  [/^update-start drain$/, 'the move that the drain causes waits too'],
];

/**
 * A data rollback is also a restore, and the row of that restore decides first. A backup or a drain that
 * does not wait for a waiting operation can spin for longer than a test may take.
 */
const leftOut = /^(data-rollback|swap) (move|restore|backup|drain)$|^waiting\S* (backup|drain)$/;

/** Two operations that replace each other for ever make the simulator report a livelock. */
function behaviourOf(pair: Pair): Promise<string> {
  return observe(...pair, { isBrief: true }).then(
    ({ response, begun, first }) => `${response} ${begun} ${first?.code}`,
    (error: unknown) => (String(error).includes('livelock') ? 'livelock' : Promise.reject(error)),
  );
}

const blocked = mainPairs
  .filter((pair) => /wait|refuse/.test(outcomeOf(...pair.map(kindOf))))
  .filter((pair) => !leftOut.test(pair.join(' ')));

test.each(blocked)('the cell alone decides about %s, then %s', async (...pair) => {
  using _others = openCells(cellsBeside(pair));
  const usual = await behaviourOf(pair);
  expect(usual).toMatch(/^(waited|failed)/);
  using _own = openCells([pair.map(kindOf)]);
  expect((await behaviourOf(pair)) === usual).toBe(find(otherCauses, pair) !== undefined);
});
