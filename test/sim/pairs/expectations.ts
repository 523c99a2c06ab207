// What must become of a pair: what the table says, but for the listed exceptions.
import { expect } from 'vitest';

import { cellsOfBlocker, kindOf, openCells, outcomeOfPair, type Pair } from './cells.ts';
import { observe, outcomeSeen } from './observe.ts';

/** Each pattern matches `FIRST SECOND`, and the first match counts. */
type Exceptions = readonly [pattern: RegExp, value: string][];

/** The pairs whose visible outcome has a cause other than their cell. */
const outcomes: Exceptions = [
  // A node that is removed keeps its containers running, and no later release can finish.
  [/^(job|one-off)\S* way-out$/, 'proceed'],
  [/^staging way-out$/, 'interrupt'],
  // The stop is newer than the release that the request starts.
  [/^staging stop$/, 'wait, then interrupt'],
  // The backup begins again afterwards, so its user sees no interruption.
  [/^waiting-backup (data-rollback|move|restore)$/, 'proceed'],
  // The drain has not begun its move, and does so afterwards.
  [/^waiting:drain data-rollback$/, 'proceed'],
  // These do not meet: the first leaves alone the services that the second needs or starts.
  [/^(update-start|update|release|release:application) start$/, 'proceed'],
  [/^command cron$/, 'proceed'],
  // A move to the same node joins the first, and so does a second drain.
  [/^(copying|finishing|finishing:drain|waiting) move$|^draining drain$/, 'wait'],
  // The drain's move was accepted with the drain, so it waits where a requested move is refused.
  [/^removal drain$/, 'wait'],
  // The plan finds no node for the database.
  [/^reboot (deploy|rollback|data-rollback)$/, 'refuse'],
];

/** The second operations that were accepted and cannot succeed, with a part of their output. */
const failures: Exceptions = [
  [/^held one-off$/, 'it was removed'],
  [/^(copying|finishing|finishing:drain) data-rollback$/, 'has moved to'],
];

function find(exceptions: Exceptions, pair: Pair): string | undefined {
  return exceptions.find(([pattern]) => pattern.test(pair.join(' ')))?.[1];
}

/** Returns what a pair has shown, and the part of it that is required. */
export async function judge(pair: Pair): Promise<[seen: object, required: object]> {
  using _ = openCells(cellsOfBlocker(pair));
  const seen = await observe(...pair);
  const outcome = find(outcomes, pair) ?? outcomeOfPair(pair);
  const [row, column] = pair.map(kindOf);
  const failure = find(failures, pair);
  // Nothing is left for an operation that has waited for the removal of its stack.
  const mustEnd = outcome !== 'refuse' && !['removal', 'expiry'].includes(row);
  const required = {
    outcome,
    ...(!outcome.includes('interrupt') && { cutJobs: [] }),
    // A release waits for a volume whose node was removed, until its timeout.
    ...(column !== 'way-out' && { first: { code: expect.any(Number) } }),
    ...(mustEnd && { second: failure ? { text: expect.stringContaining(failure) } : { code: 0 } }),
    ...(mustEnd && ['deploy', 'update'].includes(column) && { hasCheckpoint: true }),
  };
  const cutJobs = seen.cutJobs.filter((name) => name !== 'job-blocker');
  return [{ ...seen, cutJobs, outcome: outcomeSeen(seen) }, required];
}
