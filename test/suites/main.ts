// `npm run test:suite -- SUITE [FILTER...]` runs a suite, or its files whose name contains a filter. Without arguments it lists the suites.
import { mkdirSync, mkdtempSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';

import { buildProgram } from '../built-program.ts';
import { root } from '../tidy/repository.ts';
import { suites } from './lists.ts';
import { planRuns } from './plan.ts';
import { runSuite } from './run.ts';

const cores = availableParallelism();
const [suite, ...filters] = process.argv.slice(2);

if (suite === undefined) {
  for (const [name, entries] of Object.entries(suites))
    for (const run of planRuns(entries, cores)) console.log(`${name.padEnd(15)}${run.name}`);
} else {
  process.exitCode = (await main()) ? 0 : 1;
}

async function main(): Promise<boolean> {
  if (!Object.hasOwn(suites, suite))
    fail(`there is no suite "${suite}": give one of ${Object.keys(suites).join(', ')}`);
  const runs = planRuns(suites[suite], cores).filter(
    ({ name }) => filters.length === 0 || filters.some((filter) => name.includes(filter)),
  );
  const unused = filters.find((filter) => !runs.some(({ name }) => name.includes(filter)));
  if (unused !== undefined)
    fail(`no file of the suite ${suite} matches "${unused}": "npm run test:suite" lists them`);

  process.chdir(root);
  const logs = process.env['SHOAL_TEST_REPORTS'] || mkdtempSync(join(tmpdir(), 'suite-logs-'));
  mkdirSync(logs, { recursive: true });
  console.log(`The logs are in ${logs}`);
  // The other variables change a test's seed, size or cases.
  for (const name of Object.keys(process.env))
    if (/^SHOAL_(?!TEST_(REFERENCE|ENGINE|CLIENT)$)/.test(name)) delete process.env[name];
  process.env['SHOAL_TEST_PROGRAM'] = await buildProgram(suite);

  const stop = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort());
  return await runSuite(runs, {
    // Tests wait for a part of their time. With two for each core, daemons starve and tests time out.
    jobs: Math.floor(1.5 * cores),
    limitMs: 2 * 3_600_000,
    logs,
    stop: stop.signal,
    say: console.log,
  });
}

function fail(message: string): never {
  console.error(message);
  process.exit(1);
}
