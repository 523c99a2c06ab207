import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';

import { Launcher } from '../../../../worker/network/kernel/launcher.ts';

const launcher = new Launcher({ PATH: process.env['PATH'], LC_ALL: 'C' });
const defaults = {
  input: '',
  signal: new AbortController().signal,
  timeout: 20_000,
  maxBuffer: 1e7,
};
const run = (words, options = {}) => launcher.run(words, { ...defaults, ...options });
const shellPid = async () => (await run(['sh', '-c', 'echo $PPID'])).stdout;

test('arguments and input stay text', async () => {
  const texts = [
    '',
    ' a  b ',
    '$(echo x)',
    '`echo x`',
    '$PATH',
    '*',
    '; exit',
    `'"`,
    '\\',
    '%s',
    '-n',
    'r',
    '$&',
  ];
  const input = `${texts.join('\n')}\n`;
  expect(launcher.accepts(texts, input)).toBe(true);
  expect((await run(['printf', String.raw`%s\n`, ...texts])).stdout).toBe(input);
  expect((await run(['cat'], { input })).stdout).toBe(input);
});

test('refuses what its lines cannot carry, and a second request at once', async () => {
  for (const text of ['a\nr', 'a\n', '\0', 'é', 'a'.repeat(5000)])
    expect(launcher.accepts(['ip', text], '')).toBe(false);
  for (const input of ['no end', 'a\r\n', '\0\n'])
    expect(launcher.accepts(['ip'], input)).toBe(false);
  const running = run(['true']);
  expect(launcher.accepts(['ip'], '')).toBe(false);
  await running;
});

test('one shell keeps the results of its requests apart', async () => {
  const before = await shellPid();
  const failing = ['sh', '-c', 'printf out; printf err >&2; exit 255'];
  expect(await run(failing, { input: 'unread\n' })).toEqual({
    exitCode: 255,
    stdout: 'out',
    stderr: 'err',
  });
  await expect(run(['no-such-program'])).rejects.toMatchObject({ code: 'ENOENT' });
  await expect(run(['sh', '-c', 'kill -9 $$'])).rejects.toMatchObject({ code: 'signal 9' });
  expect((await run(['head', '-c', '3000000', '/dev/zero'])).stdout).toHaveLength(3e6);
  expect(await run(['cat'])).toEqual({ exitCode: 0, stdout: '', stderr: '' });
  expect(await shellPid()).toBe(before);
});

test.for([
  ['a timeout', ':', () => ({ timeout: 1000 })],
  ['an abort', ':', () => ({ signal: AbortSignal.timeout(10) })],
  ['too much output', 'seq 1000', () => ({ maxBuffer: 100 })],
  ['the end of the shell', 'kill -9 $PPID', () => ({})],
] as const)(
  '%s kills the program, and the next request gets a new shell',
  async ([, act, options]) => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'shoal-launcher-'));
    const file = join(folder.path, 'pid');
    const words = ['sh', '-c', `printf $$ >"$0"; ${act}; exec sleep 100`, file];
    await expect(run(words, options())).rejects.toThrow(/killed|too much output/);
    const command = `/proc/${await readFile(file, 'utf8')}/cmdline`;
    await expect
      .poll(() => readFile(command, 'utf8').catch(() => ''), { timeout: 10_000 })
      .toBe('');
    expect((await run(['echo', 'next'])).stdout).toBe('next\n');
  },
);
