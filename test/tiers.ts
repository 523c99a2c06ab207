// Decides which test files `npm test` and `npm run test:hosts` run. suites/lists.ts divides the long tier into suites.
import { globSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';

const root = join(import.meta.dirname, '..');

/** The files of `npm test`. `npm run test:hosts` runs the others. */
const quick = ['test/{tidy,unit,conformance}/**', 'test/e2e/core-workflow.test.ts'];

/** Files that have tests only if SHOAL_BENCH_LIFE_SIZE names variants. */
const lifeSizeOnly = ['test/bench/life-size-edit.test.ts'];

/** The test files of one project in a tier, relative to the repository. In the long tier or none, all of them. */
export function testFiles(project: string, tier: string | undefined): string[] {
  const exclude = process.env['SHOAL_BENCH_LIFE_SIZE'] ? [] : lifeSizeOnly;
  const files = globSync(`test/${project}/**/*.test.ts`, { cwd: root, exclude });
  if (tier === 'quick' || tier === 'hosts') return files.filter((file) => tierOf(file) === tier);
  return files;
}

export function tierOf(file: string): 'quick' | 'hosts' | 'long' {
  const matches = (glob: string) => matchesGlob(file, glob);
  if (file.endsWith('.long.test.ts') || file.startsWith('test/bench/')) return 'long';
  return quick.some(matches) ? 'quick' : 'hosts';
}
