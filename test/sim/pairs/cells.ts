// Connects the cells of the table to the pairs of a hold and a driver that show them.
import {
  operationKinds,
  outcomeOf,
  table,
  type Outcome,
} from '../../../manager/operations/table.ts';
import { holds } from './holds.ts';

export type Pair = readonly [first: string, second: string];

/** The row of a hold, or the column of a driver. */
export function kindOf(name: string): string {
  return name.split(':')[0];
}

/** The variants that show a cell, where the plain hold and driver do not meet or are a special case. */
const chosen = [
  'update-start start:site',
  'update start:site',
  'release start:site',
  'copying:restore move',
  'finishing:restore move',
  'waiting:restore move',
  'waiting:restore drain',
  'command:database cron',
  'copying:backup data-rollback',
  'finishing:backup data-rollback',
  'reboot deploy:application',
].map((pair) => pair.split(' '));

/** A preview has no update schedule, and expires only once. */
function canOccur([first, second]: Pair): boolean {
  return second !== 'expiry' || !['update-start', 'update', 'expiry'].includes(kindOf(first));
}

function pairsOf(firsts: readonly string[], seconds: readonly string[]): readonly Pair[] {
  return firsts.flatMap((first) => seconds.map((second) => [first, second])).filter(canOccur);
}

/** One pair for each cell. */
export const mainPairs = pairsOf(Object.keys(table), operationKinds).map(
  (cell) => chosen.find((pair) => pair.map(kindOf).join() === cell.join()) ?? cell,
);

/** The holds against which each variant of a driver is tried. */
const opponents = {
  'deploy:application': ['copying', 'finishing', 'finishing:drain', 'resuming', 'one-off'],
  'remove:down': ['update', 'release', 'job', 'one-off', 'finishing'],
  'remove:volumes': ['release', 'job'],
  'way-out:cancel-move': ['copying', 'finishing', 'waiting'],
  'way-out:cancel-restore': ['copying:restore', 'waiting:restore', 'data-rollback'],
  'way-out:cancel-backup': ['copying:backup', 'waiting:backup'],
  'way-out:recover': ['release', 'job'],
};

export const otherPairs = [
  // A database that is held at its start delays whatever stops it, which says nothing about the table.
  ...pairsOf(
    Object.keys(holds).filter(
      (name) => !['command:database', 'data-rollback:start'].includes(name),
    ),
    operationKinds,
  ),
  ...Object.entries(opponents).flatMap(([second, firsts]) => pairsOf(firsts, [second])),
].filter((pair) => !mainPairs.some((one) => one.join() === pair.join()));

/** Changes cells to `proceed` until the result is disposed. */
export function openCells(cells: readonly Pair[]): Disposable {
  const stack = new DisposableStack();
  for (const [row, column] of cells) {
    const at = operationKinds.indexOf(column);
    const before = outcomeOf(row, column);
    table[row][at] = 'proceed';
    stack.defer(() => void (table[row][at] = before));
  }
  return stack;
}

/** The cell by which the job that keeps a first operation waiting would decide for the second too. */
export function cellsOfBlocker([first, second]: Pair): readonly Pair[] {
  const { waitsAs } = holds[first];
  return waitsAs && waitsAs !== kindOf(second) ? [['job', kindOf(second)]] : [];
}

/** The strictest outcome among the rows of the hold. */
export function outcomeOfPair([first, second]: Pair): Outcome {
  const rows = [kindOf(first), ...(holds[first].also ?? [])];
  const outcomes = rows.map((row) => outcomeOf(row, kindOf(second)));
  return ['refuse', 'wait', 'interrupt'].find((one) => outcomes.includes(one)) ?? 'proceed';
}

/** The other cells that a pair meets. A cron run that has fired is a job. */
export function cellsBeside([first, second]: Pair): readonly Pair[] {
  const row = kindOf(first);
  const column = kindOf(second);
  const rows = [row, ...(holds[first].also ?? [])];
  const columns = column === 'cron' ? [column, 'job'] : [column];
  // The first operation must go on waiting for its blocker.
  const kept = [`${row},${column}`, `job,${holds[first].waitsAs}`];
  return pairsOf(rows, columns).filter((cell) => !kept.includes(cell.join()));
}
