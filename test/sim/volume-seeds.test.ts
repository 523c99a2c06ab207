/** Simulates whole clusters whose services keep data in volumes. */
import { describe, test } from 'vitest';

import { parseReplay } from './runner/replay.ts';
import { runWell, testFixedSeeds } from './runner/seed-tests.ts';
import { ofVolumes } from './volumes/rare.ts';

/** These seeds give short simulations that together reach each listed rare event several times. */
const seeds = [
  30_075, 30_114, 30_159, 30_258, 30_266, 30_268, 30_276, 30_314, 30_333, 30_434, 30_516, 30_014,
  30_031,
];
const set = 'volumeClients=1,stackClients=0,jobClients=0,sharedClients=0,clients=0';
const longSeeds = Array.from({ length: 10 }, (_, at) => 31_000 + at);

describe('a simulated cluster keeps each service with its data', () => {
  testFixedSeeds(seeds, ofVolumes, `${set},disasters=0`);

  test.for(longSeeds)('seed %i, which may have disasters', { tags: ['long'] }, async (seed) => {
    await runWell(parseReplay(seed, { set }));
  });
});
