/**
 * Runs thousands of short simulations of the Raft library alone, with seeded network and disk
 * faults. Invariants are checked after every step, and each run ends with healing. A failing seed
 * prints a minimal failing script.
 */
import { describe, expect, test } from 'vitest';
import { renderDirectives } from '../../lib/raft/datadriven.ts';
import { interpreterOf } from '../../lib/raft/vectors.ts';
import type { Action } from './actions.ts';
import { runSeed, type Failure, type RunResult } from './run.ts';
import type { Setup } from './setup.ts';
import { scriptOf, shrink } from './shrink.ts';
import { Sometimes } from './sometimes.ts';

const smokeSeeds = 1200;

/**
 * A seed that reaches a Raft branch that the others miss: the leader delays a snapshot until the
 * follower responds.
 */
const rareSeed = 4116;

function expectToHold(seed: number, result: RunResult): void {
  const { failure } = result;
  const script = failure === undefined ? '' : scriptOf(shrink({ ...result, failure }));
  expect(script, `npm run sim:raft -- --seed ${seed}`).toBe('');
}

describe('a simulated group', () => {
  test('keeps its invariants and comes to rest, from fixed seeds that reach every rare branch', () => {
    const sometimes = new Sometimes();
    for (let seed = 1; seed <= smokeSeeds; seed += 1) {
      expectToHold(seed, runSeed(seed, sometimes.trace));
    }
    expectToHold(rareSeed, runSeed(rareSeed, sometimes.trace));
    expect(sometimes.neverSeen).toEqual([]);
  });

  test('is the same for the same seed', () => {
    const { setup, ...first } = runSeed(7);
    const { setup: again, ...second } = runSeed(7);
    expect(second).toEqual(first);
    expect(again.steps).toBe(setup.steps);
  });
});

describe('a run that fails', { tags: ['long'] }, () => {
  const planted: Failure = { invariant: 'R8', detail: 'planted' };

  /** A planted bug: reports a violation if member 1 proposes after a restart. */
  function replayPlanted(_setup: Setup, actions: readonly Action[]): Failure | undefined {
    const isOfFirst = (action: Action): boolean => 'id' in action && action.id === 1;
    const own = actions.filter((action) => isOfFirst(action));
    const restart = own.findIndex(({ kind }) => kind === 'restart');
    const isBroken = own.slice(restart).some(({ kind }) => kind === 'propose');
    return restart >= 0 && isBroken ? planted : undefined;
  }

  test('is made as short as what it fails by, and written as a script', () => {
    const run = runWithRestart();
    const shrunk = shrink({ ...run, failure: planted }, replayPlanted);
    expect(shrunk.actions.map(({ kind }) => kind)).toEqual(['restart', 'propose']);
    const script = scriptOf(shrunk);
    expect(script).toMatch(/^# planted\nadd-nodes /);
    // Check only that the script interpreter understands every command, whatever the output is.
    expect(renderDirectives(script, interpreterOf('planted.txt'))).toContain('restart');
  });

  function runWithRestart(): RunResult {
    for (let seed = 1; seed < 50; seed += 1) {
      const run = runSeed(seed);
      if (replayPlanted(run.setup, run.actions) !== undefined) return run;
    }
    throw new Error('no run has a proposal after a restart');
  }
});
