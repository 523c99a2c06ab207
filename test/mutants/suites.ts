import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ownScripts, vectorsDirectory } from '../lib/raft/vectors-place.ts';
import type { MutantGroup } from './mutant.ts';

/** A test suite that is run against mutants. */
export interface Suite {
  readonly name: string;
  /** The group of mutants that this suite can detect. */
  readonly group: MutantGroup;
  /**
   * The `node` arguments of each process to run, cheapest first. The first failure ends the suite.
   */
  readonly commands: readonly (readonly string[])[];
}

/** Number of simulation seeds per mutant. They are fixed, so that results are reproducible. */
const simulatedSeeds = 300;

/**
 * The number of states that the model checker explores per scope, shortest executions first. A full
 * search would take as long as all other suites together.
 */
const searchedStates = 10_000;

/** Timeout of one test. It is generous, so that a busy machine does not count as a kill. */
const testMsMax = 120_000;

const search = 'test/search/raft/main.ts';

/** Exhaustive tests over every byte, length and call, which take seconds of CPU each. */
const longTests = ['wal/damage', 'storage', 'driver'].map((name) => `consensus/${name}.test.ts`);

/** The Raft log's test files, except the exhaustive ones. */
function shortTests(tree: string): readonly string[] {
  const names = readdirSync(join(tree, 'test/unit/manager/consensus/wal'));
  return names.map((name) => `consensus/wal/${name}`).filter((path) => !longTests.includes(path));
}

/** The test files of the consensus driver, cheapest first. */
function driverTests(tree: string): readonly string[] {
  const names = readdirSync(join(tree, 'test/unit/manager/consensus'));
  const tests = names.filter((name) => name.endsWith('.test.ts') && name !== 'storage.test.ts');
  return tests.map((name) => `consensus/${name}`);
}

function unitTests(...paths: readonly string[]): readonly string[] {
  const folders = paths.map((path) => `test/unit/manager/${path}`);
  return [
    'node_modules/vitest/vitest.mjs',
    'run',
    '--project=unit',
    '--bail=1',
    '--maxWorkers=1',
    '--no-isolate',
    `--testTimeout=${testMsMax}`,
    ...folders,
  ];
}

/** All test suites for mutants, in the order in which they run. */
export function suitesOf(tree: string): readonly Suite[] {
  const scripts = vectorsDirectory() === undefined ? [ownScripts] : [];
  const seeds = ['--first', '1', '--count', String(simulatedSeeds), '--bail'];
  const scopes = ['--scope', 'ci', '--states', String(searchedStates)];
  const vectors = ['test/conformance/raft/main.ts', ...scripts];
  const suites: readonly Suite[] = [
    { name: 'vectors', group: 'core', commands: [vectors] },
    { name: 'units', group: 'core', commands: [unitTests('raft')] },
    { name: 'search', group: 'core', commands: [[search, ...scopes]] },
    { name: 'simulation', group: 'core', commands: [['test/sim/raft/main.ts', ...seeds]] },
    { name: 'driver tests', group: 'driver', commands: [unitTests(...driverTests(tree))] },
    {
      name: 'log tests',
      group: 'log',
      commands: [unitTests(...shortTests(tree)), unitTests(...longTests)],
    },
  ];
  return suites.filter(({ name }) => name !== 'search' || existsSync(join(tree, search)));
}
