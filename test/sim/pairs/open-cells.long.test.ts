// Changes each blocking cell to `proceed`. The pair must then behave differently, or the product has a second check.
import { expect, test } from 'vitest';

import { outcomeOf } from '../../../manager/operations/table.ts';
import { cellsBeside, kindOf, mainPairs, openCells, type Pair } from './cells.ts';
import { observe } from './observe.ts';

/** The variants in which nothing but the cell stands in the way. A stack is not healthy during its own release. */
const variants = [
  'update-start update:other',
  'update update:other',
  'release:checkpoint update',
  'swap update:other',
  'update-start drain:bystander',
  'data-rollback drain:bystander',
  'data-rollback:start move',
  'data-rollback:start restore',
  'data-rollback:start backup',
].map((pair) => pair.split(' '));

/** A removal begins by deleting the stack's releases, so nobody can want these. */
const impossible = /^(removal|expiry) (update|rollback)$|^expiry data-rollback$/;
/** A schedule also requires that all services run. Only its ruling shows these cells. */
const unhealthy = /^(held|command|finishing|resuming|draining|reboot) update$/;
/** A swap is the last step of a restore, whose row blocks these too. Both cells are opened together. */
const doubled = /^swap (move|restore|backup|drain)$/;
/** More lines of the trace than this in one instant are a loop. */
const spinLines = 1000;

/** An operation that no longer waits may retry without a pause. Closing its cell again ends that. */
async function behaviourOf(pair: Pair, cells: readonly Pair[]): Promise<string> {
  using opened = openCells(cells);
  let atMs = 0;
  let lines = 0;
  let hasSpun = false;
  const traceSink = (line: string) => {
    [atMs, lines] = [parseFloat(line), parseFloat(line) === atMs ? lines + 1 : 0];
    if (lines > spinLines) opened[Symbol.dispose]();
    hasSpun ||= lines > spinLines;
  };
  const seen = await observe(...pair, { isBrief: true, traceSink });
  const ruling = unhealthy.test(pair.join(' ')) && seen.isScheduleHeld;
  return hasSpun ? 'spun' : `${seen.response} ${seen.begun} ${seen.first?.code} ${ruling}`;
}

const blocked = mainPairs
  .filter((pair) => /wait|refuse/.test(outcomeOf(...pair.map(kindOf))))
  .filter((pair) => !impossible.test(pair.join(' ')))
  .map((pair) => variants.find((one) => one.map(kindOf).join() === pair.join()) ?? pair);

test.each(blocked)('the cell alone decides about %s, then %s', async (...pair) => {
  const others = cellsBeside(pair);
  const usual = await behaviourOf(pair, doubled.test(pair.join(' ')) ? [] : others);
  expect(usual).toMatch(/^(waited|failed)/);
  expect(await behaviourOf(pair, [...others, pair.map(kindOf)])).not.toBe(usual);
});
