// Decides which test files `npm test` runs and which `npm run test:long` runs.
import { globSync, readFileSync } from 'node:fs';
import { join, matchesGlob } from 'node:path';

const root = join(import.meta.dirname, '..');

/** Files that only `npm run test:long` runs. Give a new file the suffix instead of adding it here. */
const longOnly = [
  'test/**/*.long.test.ts',
  'test/bench/**',
  // Tests of test tools.
  'test/tidy/enforcers.test.ts',
  'test/unit/{lib,soak}/**',
  'test/sim/{planted,shrink,determinism,raft-watch,resumed-watch,run-watch}.test.ts',
  'test/integration/testbed/**',
  // Slow tests that search exhaustively or try every fault.
  'test/integration/consensus/kill.test.ts',
  'test/integration/node/managers.test.ts',
  'test/sim/raft/search.test.ts',
  // Tests that start engines of their own.
  'test/integration/common/platform/engine/client.test.ts',
  'test/integration/httpapi/docker-engine.test.ts',
  'test/integration/worker/executor/docker-executor.test.ts',
  'test/e2e/{api-answers,drain,full-disk,images,one-node,quickstart,service-logs,survival}.test.ts',
  'test/e2e/{lost-managers,several-managers,several-managers-logs}.test.ts',
  'test/e2e/{pass-through,pass-through-streams}.test.ts',
];

/** Files that need the engine that SHOAL_TEST_ENGINE names. The long tier runs them in its second run only. */
const currentEngineOnly = ['test/e2e/image-stores.long.test.ts'];

/** A file that matches does more in a long run (tagged tests, fresh seeds, a second client), so both tiers run it. */
const doesMoreWhenLong = /tags: \[[^\]]*'long'|isLongRun|from 'fast-check'|findDockerClients/;

/** The test files of one project in a tier, relative to the repository. Without a tier, all of them. */
export function testFiles(project: string, tier: string | undefined): string[] {
  const files = globSync(`test/${project}/**/*.test.ts`, { cwd: root });
  if (tier === 'quick') return files.filter((file) => !isLongOnly(file));
  if (tier !== 'long') return files;
  const hasCurrentEngine = (process.env['SHOAL_TEST_ENGINE'] ?? '') !== '';
  return files
    .filter((file) => hasCurrentEngine || !currentEngineOnly.includes(file))
    .filter(
      (file) => isLongOnly(file) || doesMoreWhenLong.test(readFileSync(join(root, file), 'utf8')),
    );
}

function isLongOnly(file: string): boolean {
  return longOnly.some((glob) => matchesGlob(file, glob));
}
