/** Simulates a user who runs a Compose project, under faults. */
import { describe, expect, test } from 'vitest';

import { fixedFailures, knownFailures } from '../walk/known-failures.ts';
import { ofCompose } from './compose/rare.ts';
import { firstComposeSeed } from './runner/options.ts';
import { parseReplay } from './runner/replay.ts';
import { runWell, testFixedSeeds } from './runner/seed-tests.ts';

/** These short runs together reach each rare event. */
const seeds = [2004, 2012, 2014, 2018, 2027, 2030, 2032, 2044];
const freshSeeds = 20;

describe('a simulated cluster does no harm to a Compose project', () => {
  testFixedSeeds(
    seeds.map((seed) => firstComposeSeed + seed),
    ofCompose,
  );

  test.each(knownFailures)('still fails $invariant: $cause', async (known) => {
    const { seen } = await runWell(known);
    expect([...seen]).toContain(`known failure ${known.invariant}: ${known.cause}`);
  });

  test.each(fixedFailures)('no longer fails $invariant: $cause', async (fixed) => {
    const { seen } = await runWell(fixed);
    expect(
      [...seen].filter((name) => name.startsWith(`known failure ${fixed.invariant}:`)),
    ).toEqual([]);
  });

  test(`${freshSeeds} fresh seeds`, { tags: ['long'] }, async () => {
    const first = firstComposeSeed + (Date.now() % firstComposeSeed);
    process.stdout.write(`fresh seeds with releases: ${first} to ${first + freshSeeds - 1}\n`);
    for (let count = 0; count < freshSeeds; count += 1)
      await runWell(parseReplay(first + count, {}));
  });
});
