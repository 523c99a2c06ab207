// Checks the suites against the test files, the scheduled workflow and CONTRIBUTING.md.
import { globSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';

import { runAlone, runWhole, suites } from '../suites/lists.ts';
import { longOptions, longTag, planRuns, withSteps } from '../suites/plan.ts';
import { readText, root, sourceFiles } from './repository.ts';

const entries = Object.values(suites).flat();
const runs = planRuns(entries, 2);
const names = runs.map(({ name }) => name);
const filesInSuites = new Set(names.map((name) => name.split('@')[0]));
const modules = sourceFiles().filter((path) => /^test\/(?!testdata|suites)/.test(path));

function expand(glob: string): string[] {
  const [braces, choices] = /\{(.*?)\}/.exec(glob) ?? [];
  return choices?.split(',').flatMap((one) => expand(glob.replace(braces, one))) ?? [glob];
}

test('every long file and benchmark is in a suite, as is every file that does more in a long run', () => {
  const long = modules.filter((path) => path.endsWith('.test.ts') && longOptions(path));
  expect(long).toContain('test/sim/node-loss.test.ts');
  expect(long.filter((file) => !filesInSuites.has(file))).toEqual([]);
});

test('every tagged test is in a suite, in whichever module it stands', () => {
  const tagged = modules.filter((path) => longTag.test(readText(path)));
  expect(tagged).toContain('test/e2e/site-deploys/one-off-steps.ts');
  expect(tagged).toContain('test/sim/postgres-upgrade.test.ts');
  const reached = new Set([...filesInSuites].flatMap(withSteps));
  expect(tagged.filter((path) => !reached.has(path))).toEqual([]);
});

test('no file runs twice on one variant', () => {
  expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
});

test('every name in the lists selects a file', () => {
  expect(entries.flatMap(expand).filter((entry) => planRuns([entry], 2).length === 0)).toEqual([]);
  const isUnused = (glob) => globSync(`test/${glob}.test.ts`, { cwd: root }).length === 0;
  expect([...runAlone, ...runWhole].flatMap(expand).filter(isUnused)).toEqual([]);
});

test('run-file.sh sets up every variant', () => {
  const script = readText('test/suites/run-file.sh');
  const variants = new Set(runs.map(({ command }) => command[2]));
  const isUnknown = (variant) =>
    !new RegExp(`^(.* \\| )?${variant}( \\| .*)?\\)`, 'm').test(script);
  expect([...variants].filter(isUnknown)).toEqual([]);
});

test('of a file of CI, a suite runs only the tagged tests', () => {
  expect(longOptions('test/sim/standby/storms.test.ts')).toEqual(['--tagsFilter=long']);
  expect(longOptions('test/e2e/package.test.ts')).toBeUndefined();
});

test('two cores run the whole release suite, and one core not every standby test', () => {
  const leftOut = (suite, cores) => planRuns(suites[suite], cores).filter(({ lacks }) => lacks);
  expect(leftOut('release', 2)).toEqual([]);
  expect(leftOut('standbys', 1)).toMatchObject([{ name: 'test/e2e/standby-leader.long.test.ts' }]);
});

test('the scheduled workflow and CONTRIBUTING.md name every suite', () => {
  const { jobs } = parse(readText('.github/workflows/all-suites.yml'));
  expect(jobs.suite.strategy.matrix.suite).toEqual(Object.keys(suites));
  const rows = [...readText('CONTRIBUTING.md').matchAll(/^\| `([a-z-]+)` \|/gm)];
  expect(rows.map(([, name]) => name)).toEqual(Object.keys(suites));
});
