/**
 * Shows that the simulator finds bugs: each bug planted in production code must break a matching
 * invariant within a few seeds.
 */
import { expect, test } from 'vitest';

import { isKnownFailure } from '../walk/known-failures.ts';
import { plantedReleaseBugs } from './planted/planted-releases.ts';
import { calmOptions, firstComposeSeed } from './runner/options.ts';
import { plantedBugs } from './planted/planted.ts';
import { runSeed } from './runner/run-seed.ts';
import type { Violation } from './world.ts';

const seeds = Array.from({ length: 12 }, (_, index) => index + 1);
/**
 * The convergence timeout in virtual milliseconds, which is enough for these short runs with few
 * faults.
 */
const convergenceMs = 90_000;
const chaosMs = 20_000;
/** These seeds are also run without a planted bug. */
const calmSeeds = seeds.slice(0, 4);

test.each(plantedBugs)('it finds $name', async (bug) => {
  const { parts, invariants, faults = [], changes = {} } = bug;
  let found: Violation | undefined;
  for (const seed of seeds) {
    const options = { ...calmOptions(seed), managers: 1, chaosMs, faults, ...changes };
    const result = await runSeed({ seed, options, convergenceMs, planted: parts() });
    found = result.violation;
    if (found !== undefined) break;
  }
  expect(found).toBeDefined();
  expect(invariants).toContain(found?.invariant);
});

test.each(plantedReleaseBugs)('$invariant finds $name', async (bug) => {
  const { parts, invariant, cause, walk } = bug;
  const tolerates = (one: Violation): boolean =>
    isKnownFailure(one) || one.invariant !== invariant || one.cause !== (cause ?? one.cause);
  let found: Violation | undefined;
  for (const seed of seeds.map((one) => firstComposeSeed + one)) {
    const options = { ...calmOptions(seed), managers: 1, workers: 1 };
    const planted = parts();
    found = (await runSeed({ seed, options, convergenceMs, planted, tolerates, walk })).violation;
    if (found?.invariant === invariant) break;
  }
  expect(found?.invariant).toBe(invariant);
});

test('without a planted part the same worlds hold', async () => {
  for (const seed of calmSeeds) {
    const options = { ...calmOptions(seed), chaosMs };
    const { violation } = await runSeed({ seed, options, convergenceMs });
    expect(violation).toBeUndefined();
  }
});
