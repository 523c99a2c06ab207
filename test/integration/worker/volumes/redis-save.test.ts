// Real servers, each in a network namespace of its own. `SHOAL_TEST_REDIS` names another program, such as `valkey-server`.
import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, existsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';

import { NodeClock } from '../../../../common/platform/clock.ts';
import { EngineDatabases } from '../../../../worker/volumes/platform/databases/engine-databases.ts';
import { saveMemory } from '../../../../worker/volumes/task-databases.ts';

const program = process.env['SHOAL_TEST_REDIS'] ?? 'redis-server';
const { signal } = new AbortController();
const odd = String.raw`a "b\ $c#é`;

/** Starts a server with one unsaved key. `@` stands for its directory, and a text is the rest of a shell command. */
async function serve(args, { env = {}, files = {}, login = [] } = {}) {
  const directory = mkdtempSync(`${tmpdir()}/shoal-redis-`);
  const placed = (text) => text.replaceAll('@/', `${directory}/`);
  for (const [name, text] of Object.entries(files))
    writeFileSync(`${directory}/${name}`, placed(text));
  const command = Array.isArray(args)
    ? [program, ...args, '--unixsocket', '@/sock']
    : ['sh', '-c', `${program} ${args} --unixsocket @/sock; exit`];
  const words = command.map(placed);
  const variables = Object.entries(env).map((entry) => placed(entry.join('=')));
  const inside = ['--net', 'sh', '-c', 'ip link set lo up; exec env "$@"', 'sh'];
  const options = { cwd: directory, detached: true, stdio: 'ignore' };
  const { pid } = spawn('unshare', [...inside, ...variables, ...words], options);
  onTestFinished(() => {
    process.kill(-pid, 'SIGKILL');
    rmSync(directory, { recursive: true, maxRetries: 3 });
  });
  const cli = (line) =>
    String(
      execFileSync('redis-cli', ['-s', `${directory}/sock`, ...login, ...line.split(' ')], {
        stdio: 'pipe',
      }),
    ).trim();
  await expect.poll(() => cli('set job first'), { timeout: 30_000 }).toBe('OK');
  const sources = new Map([
    [directory, ['data']],
    [tmpdir(), ['outer']],
  ]);
  const startOf = async () => ({ pid, words, env: variables, directory, sources });
  const host = {
    databases: new EngineDatabases({ volumes: { startOf } }),
    users: async () => [{ containerId: '', isRunning: true, mounts: ['data', 'outer'] }],
  };
  const save = (name = 'data', options?) =>
    saveMemory({ copies: { host }, clock: new NodeClock() }, name, signal, options);
  const path = `${directory}/dump.rdb`;
  return { cli, save, path, dump: () => existsSync(path) && readFileSync(path, 'latin1') };
}

const login = ['-a', 'hush'];
const noConfig = '--rename-command CONFIG ""';

test.each([
  ['no options', [], {}],
  ['another address', '--port 7000 --bind 127.0.0.9', {}],
  ['only a socket', '--port 0', {}],
  ['a password argument', ['--requirepass', odd], { login: ['-a', odd] }],
  ['a variable of any name', '--requirepass "${SEC}"', { login, env: { SEC: 'hush' } }],
  ['a password in a script', '--requirepass hush', { login }],
  [
    'a variable',
    '--requirepass "$REDIS_PASSWORD"',
    { login, env: { DB_PASS: 'other', REDIS_PASSWORD: 'hush' } },
  ],
  [
    'a secret',
    '--requirepass $(cat $PASSWORD_FILE)',
    { login, env: { PASSWORD_FILE: '@/key' }, files: { key: 'hush\n' } },
  ],
  [
    'an included file',
    ['a.conf'],
    {
      login,
      files: { 'a.conf': 'include @/b.conf', 'b.conf': '# requirepass no\nrequirepass "hush"' },
    },
  ],
  [
    'an ACL',
    '--aclfile @/u.acl',
    {
      login: [...login, '--user', 'app'],
      files: { 'u.acl': 'user default off\nuser app on ~* +@all >hush' },
    },
  ],
])('a server with %s saves', { tags: ['long'] }, async (_, args, options) => {
  const { save, dump } = await serve(args, options);
  expect([await save(), dump()]).toEqual(['', expect.stringContaining('first')]);
});

test.each([
  ['--save ""', ''],
  ['--appendonly yes', ''],
  [`--save "" ${noConfig}`, ''],
  [noConfig, 'it refuses CONFIG GET'],
  ['--rename-command BGSAVE ""', 'it refuses BGSAVE'],
  ['--requirepass $(echo hsuh | rev)', 'Shoal did not find its password: set REDISCLI_AUTH'],
])('a server with %s gets no dump, and the reason is "%s"', async (args, reason) => {
  const { save, dump } = await serve(args, { login });
  expect([await save(), dump()]).toEqual([reason, false]);
});

test('a server saves only for its own volume, and a failure is reported', async () => {
  const { save, dump, path } = await serve([]);
  expect([await save('outer'), dump()]).toEqual(['', false]);
  expect([await save('data', { isDryRun: true }), dump()]).toEqual(['', false]);
  mkdirSync(path);
  expect(await save()).toBe('BGSAVE failed: see its log');
});

test('a running save does not count, and a slow one is not awaited', async () => {
  const { cli, save, dump } = await serve('--rdb-key-save-delay 700000');
  for (const line of ['bgsave', 'set job second', 'config set rdb-key-save-delay 0']) cli(line);
  expect([await save(), dump()]).toEqual(['', expect.stringContaining('second')]);
  for (const line of ['set job third', 'config set rdb-key-save-delay 90000000']) cli(line);
  expect([await save('data', { durationMs: 500 }), cli('get job')]).toEqual([
    'it did not save within 0.5 s',
    'third',
  ]);
});
