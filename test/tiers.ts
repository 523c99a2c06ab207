// Decides which test files `npm test`, `npm run test:hosts` and `npm run test:long` run.
import { globSync, readFileSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';

const root = join(import.meta.dirname, '..');

/** The files of `npm test`. `npm run test:hosts` runs the others. */
const quick = ['test/{tidy,unit,conformance}/**', 'test/e2e/main-job.test.ts'];

/** Files that need the engine that SHOAL_TEST_ENGINE names. The long tier runs them in its second run only. */
const currentEngineOnly = ['test/e2e/image-stores.long.test.ts'];

/** Files that have tests only if SHOAL_BENCH_LIFE_SIZE names variants. */
const lifeSizeOnly = ['test/bench/life-size-edit.test.ts'];

/** A file that matches does more in a long run (tagged tests, fresh seeds, a second client), so that tier runs it too. */
const doesMoreWhenLong = /tags: \[[^\]]*'long'|isLongRun|from 'fast-check'|findDockerClients/;

/** The test files of one project in a tier, relative to the repository. Without a tier, all of them. */
export function testFiles(project: string, tier: string | undefined): string[] {
  const exclude = process.env['SHOAL_BENCH_LIFE_SIZE'] ? [] : lifeSizeOnly;
  const files = globSync(`test/${project}/**/*.test.ts`, { cwd: root, exclude });
  if (tier === 'quick' || tier === 'hosts') return files.filter((file) => tierOf(file) === tier);
  if (tier !== 'long') return files;
  const hasCurrentEngine = (process.env['SHOAL_TEST_ENGINE'] ?? '') !== '';
  return files
    .filter((file) => hasCurrentEngine || !currentEngineOnly.includes(file))
    .filter(
      (file) =>
        tierOf(file) === 'long' || doesMoreWhenLong.test(readFileSync(join(root, file), 'utf8')),
    );
}

function tierOf(file: string): 'quick' | 'hosts' | 'long' {
  const matches = (glob: string) => matchesGlob(file, glob);
  if (file.endsWith('.long.test.ts') || file.startsWith('test/bench/')) return 'long';
  return quick.some(matches) ? 'quick' : 'hosts';
}
