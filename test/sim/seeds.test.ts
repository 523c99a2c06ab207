/** Simulates whole clusters with faults on virtual time, from fixed seeds. */
import { describe } from 'vitest';

import { testFixedSeeds } from './runner/seed-tests.ts';

/**
 * These seeds give short simulations that reach each listed rare event several times, so that a
 * timing change rarely loses coverage.
 */
const seeds = [
  3, 9, 10, 11, 13, 14, 17, 23, 28, 33, 34, 35, 37, 43, 48, 58, 60, 64, 67, 68, 77, 81, 84, 90, 94,
  102, 103, 105, 798_250_478, 798_250_479,
];

/** Rare events that the fixed seeds must reach between them, or the test has lost coverage. */
const rareThings = [
  'managers at first: 3',
  'managers at first: 5',
  'managers at first: 7',
  'fault daemonKill',
  'fault managerKill',
  'fault powerCut',
  'fault managerPowerCut',
  'fault cut',
  'fault cutOneWay',
  'fault pause',
  'fault containerExit',
  'fault engineLiveRestart',
  'fault engineHang',
  'fault eventGap',
  'fault proxyKill',
  'fault clockJump',
  'fault diskFailure',
  'fault drain',
  'fault managerPause',
  'fault mainStall',
  'fault consensusStall',
  'fault consensusLate',
  'fault partition',
  'fault partitionOneWay',
  'fault fullDisk',
  'leader stopped gracefully',
  'worker left and joined anew',
  'worker removed while it ran',
  'manager left by force and was replaced',
  'manager demoted, removed and replaced',
  'recovered from a lost majority',
  'log lost',
  'manager unlocked',
  'acknowledgements of a commit counted',
  // This event shows that the history of concurrent clients was checked for linearizability.
  'shared service: updated',
  'manager started from a snapshot',
  'published port answered',
  'published port answered in the end',
  'log: node is down',
  'log: removing a container without a task',
];

describe('a simulated cluster keeps its invariants and converges once faults end', () => {
  testFixedSeeds(seeds, rareThings);
});
