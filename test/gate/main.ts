// `npm run test:long -- [--status] [--minutes N] [--fix REASON] [FILTER...]`: the release gate, as CONTRIBUTING.md describes it.
import { execFileSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';

import { root } from '../tidy/repository.ts';
import { runGate } from './gate.ts';
import { sourceHash } from './hashes.ts';
import { planRuns } from './plan.ts';
import { GateRecord } from './record.ts';

process.chdir(root);
// The other variables change a test's seed, size or cases.
for (const name of Object.keys(process.env))
  if (/^SHOAL_(?!TEST_(REFERENCE|ENGINE|CLIENT)$)/.test(name)) delete process.env[name];

const stop = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort());

try {
  const { values, positionals: filters } = parseArgs({
    allowPositionals: true,
    options: { status: { type: 'boolean' }, minutes: { type: 'string' }, fix: { type: 'string' } },
  });
  const minutes = Number(values.minutes ?? Infinity);
  if (!(minutes > 0)) throw new Error(`--minutes ${values.minutes}: give a positive number`);
  const gate = {
    runs: planRuns(availableParallelism()),
    record: new GateRecord('.gate'),
    sourceHash,
    commit: execFileSync('git', ['describe', '--always', '--dirty'], { encoding: 'utf8' }).trim(),
    stop: stop.signal,
    say: console.log,
  };
  process.exitCode = (await runGate(gate, { ...values, filters, minutes })) ? 0 : 1;
} catch (error) {
  const usage = 'usage: npm run test:long -- [--status] [--minutes N] [--fix REASON] [FILTER...]';
  const isUnknown = error.code === 'ERR_PARSE_ARGS_UNKNOWN_OPTION';
  console.error(isUnknown ? `${error.message.split('. ')[0]}\n${usage}` : error.message);
  process.exitCode = 1;
}
