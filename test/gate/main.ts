// `npm run test:long -- [OPTION...] [FILTER...]`: the release gate, as docs/development/releasing.md describes it.
import { execFileSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';

import { buildProgram } from '../built-program.ts';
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
    options: {
      status: { type: 'boolean' },
      save: { type: 'boolean' },
      minutes: { type: 'string' },
      // Light files wait for a part of their time. With two for each core, daemons starve and tests time out.
      jobs: { type: 'string', default: String(Math.floor(1.5 * availableParallelism())) },
      fix: { type: 'string' },
    },
  });
  const minutes = Number(values.minutes ?? Infinity);
  if (!(minutes > 0)) throw new Error(`--minutes ${values.minutes}: give a positive number`);
  if (!/^[1-9]\d*$/.test(values.jobs))
    throw new Error(`--jobs ${values.jobs}: give a whole number above 0`);
  const gate = {
    runs: planRuns(availableParallelism()),
    record: new GateRecord('.gate', 'test/gate/record.txt'),
    sourceHash,
    commit: execFileSync('git', ['describe', '--always', '--dirty'], { encoding: 'utf8' }).trim(),
    stop: stop.signal,
    say: console.log,
  };
  const options = {
    ...values,
    status: values.status || values.save,
    filters,
    minutes,
    jobs: Number(values.jobs),
  };
  if (!options.status) process.env['SHOAL_TEST_PROGRAM'] = await buildProgram('long');
  process.exitCode = (await runGate(gate, options)) ? 0 : 1;
} catch (error) {
  const usage =
    'usage: npm run test:long -- [--status] [--save] [--minutes N] [--jobs N] [--fix REASON] [FILTER...]';
  const isUnknown = error.code === 'ERR_PARSE_ARGS_UNKNOWN_OPTION';
  console.error(isUnknown ? `${error.message.split('. ')[0]}\n${usage}` : error.message);
  process.exitCode = 1;
}
