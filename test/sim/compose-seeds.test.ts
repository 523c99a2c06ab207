/** Simulates a user who runs a Compose project, under faults. */
import { describe, expect, test } from 'vitest';

import { fixedFailures, knownFailures, storedWalks } from '../walk/known-failures.ts';
import { ofCompose } from './compose/rare.ts';
import { firstComposeSeed } from './runner/options.ts';
import { parseReplay } from './runner/replay.ts';
import { runWell } from './runner/seed-tests.ts';

/** One short run tries the draws. The stored walks do not change with them. */
const drawnSeed = firstComposeSeed + 700_071;
const longSeeds = Array.from({ length: 20 }, (_, at) => drawnSeed + 1 + at);

describe('a simulated cluster does no harm to a Compose project', () => {
  const reached = new Set<string>();
  const failuresOf = async (replay) => {
    const { seen } = await runWell(replay);
    for (const name of seen) reached.add(name);
    return [...seen].filter((name) => name.startsWith('known failure'));
  };

  test('a drawn walk', async () => {
    await runWell(parseReplay(drawnSeed, {}));
  });

  test.each(storedWalks)('$name', { tags: ['long'] }, async (stored) => {
    expect(await failuresOf(stored)).toEqual([]);
  });

  test.each(knownFailures)('still fails $invariant: $cause', async (known) => {
    expect(await failuresOf(known)).toContain(`known failure ${known.invariant}: ${known.cause}`);
  });

  test.each(fixedFailures)('no longer fails $invariant: $cause', async (fixed) => {
    const failures = await failuresOf(fixed);
    expect(failures.filter((name) => name.includes(` ${fixed.invariant}:`))).toEqual([]);
  });

  test('the stored walks reach every rare thing that is declared', { tags: ['long'] }, () => {
    expect(ofCompose.filter((name) => !reached.has(name))).toEqual([]);
  });

  test.for(longSeeds)('the walk of seed %i', { tags: ['long'] }, async (seed) => {
    await runWell(parseReplay(seed, {}));
  });
});
