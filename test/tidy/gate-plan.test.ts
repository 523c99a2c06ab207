// Checks the gate's plan against the test files of the repository.
import { globSync } from 'node:fs';
import { expect, test } from 'vitest';

import { isProduct, withSteps } from '../gate/hashes.ts';
import { lists, planRuns } from '../gate/plan.ts';
import { repositoryFiles, root } from './repository.ts';

const runs = planRuns(2);

function expand(glob: string): string[] {
  const [braces, choices] = /\{(.*?)\}/.exec(glob) ?? [];
  return choices?.split(',').flatMap((one) => expand(glob.replace(braces, one))) ?? [glob];
}

test('every name in its lists matches a file', () => {
  const globs = Object.values(lists).flat().flatMap(expand);
  const isUnused = (glob) => globSync(`test/${glob}.test.ts`, { cwd: root }).length === 0;
  expect(globs.filter(isUnused)).toEqual([]);
});

test('every long file runs, and of a file of CI only the tagged tests', () => {
  const runOf = (file) => runs.find(({ command }) => command.includes(file));
  const long = repositoryFiles().filter((path) => path.endsWith('.long.test.ts'));
  expect(long.filter((file) => runOf(file) === undefined)).toEqual([]);
  expect(runOf('test/sim/standby/storms.test.ts').command).toContain('--tagsFilter=long');
  expect(runOf('test/e2e/package.test.ts')).toBeUndefined();
});

test('two cores leave out no file, and one core only one', () => {
  expect(runs.filter(({ lacks }) => lacks)).toEqual([]);
  const names = planRuns(1)
    .filter(({ lacks }) => lacks)
    .map(({ name }) => name);
  expect(names).toEqual(['test/e2e/standby-leader.long.test.ts']);
});

test("a result depends on the product and the test's steps, and not on the changelog", () => {
  const product = ['cli/shoal', 'package-lock.json', 'proto/specs.proto'];
  expect([...product, 'CHANGELOG.md', 'test/run.sh'].filter(isProduct)).toEqual(product);
  expect(withSteps('test/e2e/cluster-features.test.ts')).toContain(
    'test/e2e/cluster-features/usage-step.ts',
  );
  expect(withSteps('test/e2e/tutorial.long.test.ts')).toContain('docs/start/tutorial.md');
});
