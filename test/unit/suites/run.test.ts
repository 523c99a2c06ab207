// Runs a suite of shell scripts that stand in for test files.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';

import { runSuite } from '../../suites/run.ts';

const reports = (counts) => `echo '${JSON.stringify([counts])}' >"$SHOAL_TEST_REPORT"`;
const pass = reports({ passed: 2 });
let logs: string;

beforeEach(() => {
  logs = mkdtempSync(join(tmpdir(), 'shoal-suite-'));
  return () => rmSync(logs, { recursive: true });
});

async function run(files, options = {}) {
  const lines: string[] = [];
  const runs = Object.entries(files).map(([name, { script = pass, ...more }]) => ({
    name,
    command: ['sh', '-c', `cd ${logs}; ${script}`],
    ...more,
  }));
  const say = (line) => lines.push(line);
  const stop = new AbortController().signal;
  const ok = await runSuite(runs, { jobs: 1, limitMs: 50_000, logs, stop, say, ...options });
  return { ok, lines };
}

test('each file gets a line with its time and its log, and a failure stops no other file', async () => {
  const { ok, lines } = await run({ a: { script: 'echo broken; exit 1' }, b: {} });
  expect(ok).toBe(false);
  expect(lines.map((line) => line.replace(/ +\d+ s\b/, ' TIME'))).toEqual([
    `failed TIME  a  ${logs}/a.log  ended with exit code 1`,
    `passed TIME  b  ${logs}/b.log`,
    expect.stringContaining('2 of 2 files ran'),
    '2 passed, 1 failed, 0 skipped',
  ]);
  expect(readFileSync(join(logs, 'a.log'), 'utf8')).toBe('broken\n');
});

test.each([
  ['1 skipped', reports({ passed: 1, skipped: 1 })],
  ['SHOAL_TEST_REFERENCE lacks its files', reports({ passed: 1, skipped: 1, withoutShared: 1 })],
  ['no test ran', reports({ passed: 0 })],
  ['no test ran', 'true'],
])('a file fails after an earlier pass: %s', async (cause, script) => {
  expect((await run({ a: {} })).ok).toBe(true);
  const { ok, lines } = await run({ a: { script } });
  expect([ok, lines[0]]).toEqual([false, expect.stringMatching(`^failed .*${cause}$`)]);
});

test('a file that exceeds its limit is killed', async () => {
  const { ok, lines } = await run({ a: { script: 'sleep 600' } }, { limitMs: 100 });
  expect([ok, lines[0]]).toEqual([false, expect.stringContaining('exceeded its limit')]);
});

test('two files run at once, and one that runs alone waits for both', async () => {
  const meets = (own, other) =>
    `touch ${own}; until [ -e ${other} ]; do sleep 0.1; done; touch ${own}-ended; ${pass}`;
  const files = {
    alone: { script: `[ -e b-ended ] && ${pass}`, isAlone: true },
    a: { script: meets('a', 'b') },
    b: { script: meets('b', 'a-ended') },
  };
  expect((await run(files, { jobs: 2 })).ok).toBe(true);
});

test('a file that the machine cannot run is listed, and passes no suite by itself', async () => {
  const large = { script: 'exit 1', lacks: 'Needs more than 2 cores' };
  const { ok, lines } = await run({ a: {}, large });
  expect([ok, lines[1]]).toEqual([true, expect.stringMatching(/^not run +large +Needs more/)]);
  expect((await run({ large })).ok).toBe(false);
});

test('an interrupted suite starts no further file, and fails', async () => {
  const stop = new AbortController();
  const options = { stop: stop.signal, say: () => stop.abort() };
  expect((await run({ a: {}, b: {} }, options)).ok).toBe(false);
  expect(() => readFileSync(join(logs, 'b.log'))).toThrow('ENOENT');
});
