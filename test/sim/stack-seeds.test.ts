/** Simulates whole clusters whose users deploy and remove stacks, from fixed seeds. */
import { describe } from 'vitest';

import { testFixedSeeds } from './runner/seed-tests.ts';
import { ofStacks } from './runner/sometimes.ts';

/**
 * These seeds give short simulations that reach each listed rare event several times, so that a
 * timing change rarely loses coverage.
 */
const seeds = [53, 54, 57, 71, 118, 223, 334];

describe('a simulated cluster with secrets, configs and networks keeps its invariants', () => {
  testFixedSeeds(seeds, ofStacks);
});
