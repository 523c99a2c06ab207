/**
 * Shows that a plan is data: any item can be left out without changing the others, or selected on
 * the command line, and a failing plan can be shrunk to the items that matter.
 */
import { expect, test } from 'vitest';

import { drawOptions } from './runner/options.ts';
import { drawPlan, idsOf, keepOnly } from './clients/plan.ts';
import { plantedBugs } from './planted/planted.ts';
import { optionsOf, parseReplay, parseReplayLine, replayCommand } from './runner/replay.ts';
import type { PlantedParts } from './planted/planted-parts.ts';
import { runSeed, type RunResult } from './runner/run-seed.ts';
import { shrink } from './runner/shrink.ts';

test('leaving items of a plan out leaves the others as they are', () => {
  const plan = drawPlan(drawOptions(1));
  const ids = idsOf(plan);
  const kept = new Set(ids.filter((_, index) => index % 3 === 0));
  const rest = keepOnly(plan, kept);
  expect(new Set(idsOf(rest))).toEqual(kept);
  for (const operation of rest.operations) expect(plan.operations).toContain(operation);
  for (const fault of rest.faults) expect(plan.faults).toContain(fault);
});

test('a world is named the same way in a command and in the list of seeds', () => {
  const replay = parseReplayLine('7 keep=o1,f3 set=diskMs=0,workers=1');
  expect(replay).toEqual(parseReplay(7, { keep: 'o1,f3', set: 'diskMs=0,workers=1' }));
  expect(replayCommand(replay)).toBe(
    'npm run sim -- --seed 7 --keep o1,f3 --set diskMs=0,workers=1',
  );
  expect(optionsOf(replay)).toEqual({ ...drawOptions(7), diskMs: 0, workers: 1 });
  expect(() => parseReplay(7, { set: 'nothing=1' })).toThrow('no such option');
});

test('a world that fails is made smaller, and still fails by the same invariant', async () => {
  const bug = plantedBugs.find(({ name }) => name.includes('second task'));
  const parts = bug?.parts;
  if (parts === undefined) throw new Error('there is no such planted bug');
  const first = await firstThatFails(parts);
  const replay = parseReplay(first.seed, oneManager);
  const shrunk = await shrink(replay, first.result, { triesMax: 60, planted: parts });
  expect(shrunk.result.violation?.invariant).toBe('T3');
  expect(shrunk.replay.keep?.size).toBeLessThan(4);
  const { seed, keep = new Set() } = shrunk.replay;
  const options = optionsOf(shrunk.replay);
  const again = await runSeed({ seed, keep, options, planted: parts() });
  expect(again.digest).toBe(shrunk.result.digest);
});

/** Simulations with a single manager run fastest. */
const oneManager = { set: 'managers=1' };

/**
 * Finds a failing seed. No fixed seed is used, because what a seed draws changes with the
 * simulator.
 */
async function firstThatFails(
  parts: () => PlantedParts,
): Promise<{ readonly seed: number; readonly result: RunResult }> {
  for (let seed = 1; seed <= 30; seed += 1) {
    const options = optionsOf(parseReplay(seed, oneManager));
    const result = await runSeed({ seed, options, planted: parts() });
    if (result.violation?.invariant === 'T3') return { seed, result };
  }
  throw new Error('no world finds the planted bug');
}
