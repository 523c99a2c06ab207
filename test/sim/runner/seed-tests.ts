// Helpers for the whole-cluster simulation tests. A failing seed prints the end of its trace and
// the command to reproduce it.
import { expect, test } from 'vitest';

import { optionsOf, parseReplay, replayCommand, type Replay } from './replay.ts';
import { failureReport } from './report.ts';
import { runSeed, type RunResult } from './run-seed.ts';

export async function runWell(replay: Replay): Promise<RunResult> {
  const result = await runSeed({ ...replay, options: optionsOf(replay) });
  if (result.violation !== undefined) process.stderr.write(failureReport(result, replay));
  expect(result.violation, `replay: ${replayCommand(replay)}`).toBeUndefined();
  return result;
}

/**
 * Declares a simulation test for each seed, and one test that the seeds together reach all events
 * in `rareThings`. CI runs only every third seed. `set` overrides options, as `--set` does.
 */
export function testFixedSeeds(
  seeds: readonly number[],
  rareThings: readonly string[],
  set?: string,
): void {
  const seen = new Set<string>();

  for (const [index, seed] of seeds.entries())
    test(`fixed seed ${seed}`, { tags: index % 3 === 0 ? [] : ['long'] }, async () => {
      for (const name of (await runWell(parseReplay(seed, { set }))).seen) seen.add(name);
    });

  test('the fixed seeds reach every rare thing that is declared', { tags: ['long'] }, () => {
    expect(rareThings.filter((name) => !seen.has(name))).toEqual([]);
  });
}
