/** Whole clusters whose users deploy and remove stacks, from fixed seeds. */
import { describe } from 'vitest';

import { testFixedSeeds } from './seed-tests.ts';
import { ofStacks } from './sometimes.ts';

/** Chosen to be short and to reach each rare thing several times, so that a change of timing rarely loses one. */
const seeds = [53, 54, 57, 71, 118, 223, 334];

describe('a simulated cluster with secrets, configs and networks keeps its invariants', () => {
  testFixedSeeds(seeds, ofStacks);
});
