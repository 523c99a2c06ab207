// Real servers, each in a network namespace of its own. `SHOAL_TEST_REDIS` names another program, such as `valkey-server`.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, existsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect, onTestFinished, test } from 'vitest';

import { NodeClock } from '../../../../common/platform/clock.ts';
import { taskLabels } from '../../../../common/pure/docker/task-labels.ts';
import { BackupPass } from '../../../../proto/gen/backups.ts';
import { PendingWrites } from '../../../../worker/backups/pending-writes.ts';
import { EngineDatabases } from '../../../../worker/volumes/platform/databases/engine-databases.ts';
import { saveMemory } from '../../../../worker/volumes/task-databases.ts';

const program = process.env['SHOAL_TEST_REDIS'] ?? 'redis-server';
const { signal } = new AbortController();
const odd = String.raw`a "b\ $c#é`;

/** Starts a server with one unsaved key. `@` stands for its directory, and a text is the rest of a shell command. */
async function serve(args, { env = {}, files = {}, login = [], stop = {} } = {}) {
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
  const child = spawn('unshare', [...inside, ...variables, ...words], options);
  const { pid } = child;
  let isRunning = true;
  onTestFinished(() => {
    if (isRunning) process.kill(-pid, 'SIGKILL');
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
  const start = { pid, words, env: variables, directory, sources, stopSignal: '', stopSeconds: 10 };
  const startOf = async () => ({ ...start, ...stop });
  const labels = { [taskLabels.taskId]: 't1' };
  const host = {
    databases: new EngineDatabases({ volumes: { startOf, writableBinds: async () => new Map() } }),
    users: async () => [{ containerId: '', isRunning, labels, mounts: ['data', 'outer'] }],
  };
  const parts = { copies: { host }, clock: new NodeClock() };
  const save = async (name = 'data', options?) =>
    (await saveMemory(parts, name, signal, options))?.why;
  const pending = new PendingWrites(parts);
  const pass = (name, mayStop = true) =>
    pending.save(
      { name: 'data', pass: BackupPass[name], mayStop },
      { name: 'data', directory },
      signal,
    );
  const end = async (how) => {
    child.kill(how);
    await once(child, 'exit');
    isRunning = false;
  };
  const path = `${directory}/dump.rdb`;
  return {
    cli,
    save,
    pass,
    end,
    path,
    dump: () => existsSync(path) && readFileSync(path, 'latin1'),
  };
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
  ['--rename-command BGSAVE "" --rename-command SAVE ""', 'it refuses BGSAVE and SAVE'],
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

const noBgsave = ['--rename-command', 'BGSAVE', ''];
const noSave = [...noBgsave, '--rename-command', 'SAVE', ''];

/** A server with 50 unsaved writes. `kept` counts those in its dump. */
async function written(args, options?) {
  const server = await serve(args, options);
  server.cli(`mset ${Array.from({ length: 50 }, (_, at) => `order${at} x`).join(' ')}`);
  return { ...server, kept: () => String(server.dump()).match(/order\d+/g)?.length ?? 0 };
}

test('a backup of a server without BGSAVE needs no stop', async () => {
  const { pass, kept } = await written([...noBgsave, '--requirepass', 'hush'], { login });
  expect([await pass('passPause'), kept()]).toEqual([{ unsaved: '' }, 50]);
});

test.each([
  ['SIGTERM', '', 50],
  ['SIGKILL', 'it refuses BGSAVE and SAVE, and it wrote no dump when it stopped', 0],
])('a server without SAVE is stopped, and its dump is checked: %s', async (how, unsaved, count) => {
  const { pass, end, kept, path } = await written(noSave);
  writeFileSync(path, 'an old dump');
  expect(await pass('passPause', false)).toEqual({ unsaved: 'it refuses BGSAVE and SAVE' });
  expect((await pass('passPause')).stopReason).toContain('it refuses BGSAVE and SAVE');
  await pass('passWarm');
  await end(how);
  expect([await pass('passStopped'), kept()]).toEqual([{ unsaved }, count]);
});

test.each([
  ['start it with exec', '--rename-command BGSAVE "" --rename-command SAVE ""', {}],
  ['stop_grace_period', noSave, { stopSeconds: 0 }],
  ['its stop signal', noSave, { stopSignal: 'SIGQUIT' }],
  ['its stop signal', [...noSave, '--shutdown-on-sigterm', 'nosave'], {}],
])('a server that a stop would not save keeps running: %s', async (obstacle, args, stop) => {
  const { pass } = await serve(args, { stop });
  expect(await pass('passPause')).toEqual({ unsaved: expect.stringContaining(obstacle) });
});

test('a cache that cannot be asked is no failure', async () => {
  const { pass } = await serve('--save "" --requirepass $(echo hsuh | rev)', { login });
  expect(await pass('passPause')).toEqual({ unsaved: '' });
});
