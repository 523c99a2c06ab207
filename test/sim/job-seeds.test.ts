/** Simulates whole clusters that run jobs and cron jobs while leaders change, from fixed seeds. */
import { describe } from 'vitest';

import { testFixedSeeds } from './runner/seed-tests.ts';

/** These seeds give short simulations that together reach each listed rare event several times. */
const seeds = [11, 31, 33];

const rareThings = [
  'a replicatedJob completed',
  'a globalJob completed',
  'a run of a job failed',
  'a run of a job was replaced',
  'a cron run fired',
  'the leader was killed as a schedule fired',
];

describe('a simulated cluster starts each scheduled run once, and ends its runs', () => {
  testFixedSeeds(seeds, rareThings, 'jobClients=1,chaosMs=70000');
});
