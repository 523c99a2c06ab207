import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { EngineTreeHost } from '../../../../worker/volumes/platform/trees/engine-tree-host.ts';
import { readContents, walk } from '../../../../worker/volumes/platform/volume-contents.ts';

const { signal } = new AbortController();
const host = new EngineTreeHost({
  volumes: { storage: async () => ({ root: tmpdir(), securityOptions: [] }) },
  clock: { wallMs: Date.now },
});
const updateCopy = (directory, ...rest) => host.updateCopy({ name: 'v', directory }, ...rest);

function volume() {
  const root = join(fs.mkdtempSync(join(tmpdir(), 'shoal-contents-')), '_data');
  onTestFinished(() => fs.rmSync(dirname(root), { recursive: true }));
  fs.mkdirSync(root);
  const write = (path, text) => {
    fs.mkdirSync(dirname(join(root, path)), { recursive: true });
    fs.writeFileSync(join(root, path), text);
  };
  return { root, write, read: () => readContents(root, signal) };
}

test.each([
  ['18/docker/PG_VERSION', '18', 'PostgreSQL'],
  ['app.db', 'SQLite format 3\0', 'SQLite'],
  ['Thumbs.db', 'pictures', ''],
])('classifies a volume with %s, and follows no link to it', async (path, text, database) => {
  const own = volume();
  const linking = volume();
  own.write(path, text);
  fs.symlinkSync(own.root, join(linking.root, 'link'));
  expect(await own.read()).toMatchObject({ database, databaseFile: database && path });
  expect((await linking.read()).database).toBe('');
});

test.each([
  ['17\n', '17'],
  ['9.6\n', '9.6'],
  ['secret\n', ''],
])('reads %j in PG_VERSION as the version %j', async (text, databaseVersion) => {
  const own = volume();
  own.write('PG_VERSION', text);
  expect(await own.read()).toMatchObject({ databaseVersion });
});

test('finds a database below a directory that lies beside many of uploads', async () => {
  // The order of a listing depends on the file system.
  for (const [uploads, data] of [
    ['a', 'b'],
    ['b', 'a'],
  ]) {
    const { root, write, read } = volume();
    for (const name of ['a', 'b']) fs.mkdirSync(join(root, name));
    for (let index = 0; index < 60; index += 1) write(`${uploads}/${index}/photo`, '');
    write(`${data}/db/app.sqlite`, 'rows');
    expect((await read()).database).toBe('SQLite');
  }
});

test('a walk divides its shared entries among the directories', async () => {
  const { root, write } = volume();
  for (let index = 0; index < 30; index += 1)
    for (const name of ['a', 'b']) write(`${name}/${index}`, '');
  const limits = { depth: 2, directories: 4, entries: 5, sharedEntries: 40 };
  expect(await Array.fromAsync(walk(root, limits, signal))).toHaveLength(2 + 20 + 20);
});

test.each(['logo', '2026/12/27/upload'])('sees that a container has written %s', async (path) => {
  const { root, write, read } = volume();
  const entry = { mode: 0o755, uid: 0, gid: 0, data: new Uint8Array() };
  const load = async () => [
    { ...entry, path: '', kind: 'directory' },
    { ...entry, path: 'logo', kind: 'file' },
  ];
  for (const version of ['0', '1']) await updateCopy(root, { version, load }, signal);
  expect(await read()).toMatchObject({ hasOwnFiles: false, isOnlyShipped: true });
  write(path, 'new');
  fs.utimesSync(join(root, path), new Date(), new Date(Date.now() + 1000));
  expect(await read()).toMatchObject({ hasOwnFiles: true, isOnlyShipped: false });
  const { mtimeMs } = fs.statSync(join(root, '.shoal-files.json'));
  fs.utimesSync(join(root, path), new Date(), new Date(mtimeMs - 1000));
  for (const version of ['2', '3']) await updateCopy(root, { version, load }, signal);
  expect(await read()).toMatchObject({ hasOwnFiles: true, isOnlyShipped: false });
});

test.each([
  ['that is untouched', 'a=1', () => undefined, true],
  ['with another mode', 'a=1', (file) => fs.chmodSync(file, 0o600), true],
  ['that is empty', '', () => undefined, false],
  ['that is a database', 'SQLite format 3\0', () => undefined, false],
  ['that was deleted', 'a=1', (file) => fs.rmSync(file), false],
  ['with a new link', 'a=1', (file) => fs.symlinkSync(file, `${file}.enabled`), false],
  [
    'that was edited under an old mtime',
    'a=1',
    (file) => {
      fs.writeFileSync(file, 'a=2');
      fs.utimesSync(file, 1, 1);
    },
    false,
  ],
])('says whether a shipped file %s may fail over', async (_, text, change, isReplaceable) => {
  const { root, read } = volume();
  const entry = { mode: 0o644, uid: 0, gid: 0, data: Buffer.from(text), kind: 'file' };
  const load = async () => [
    { ...entry, path: '', kind: 'directory' },
    { ...entry, path: 'app.db' },
    { ...entry, path: 'other' },
  ];
  await updateCopy(root, { version: '0', load }, signal);
  change(join(root, 'app.db'));
  expect(await read()).toMatchObject({ isReplaceable });
});

test('names the directory that RabbitMQ has used last', async () => {
  const { root, write, read } = volume();
  for (const name of ['old', 'new', 'new-plugins-expand']) write(`mnesia/rabbit@${name}/file`, '');
  write('mnesia/rabbit@new.pid', '1');
  fs.utimesSync(join(root, 'mnesia/rabbit@old'), 1, 1);
  expect(await read()).toMatchObject({ database: 'RabbitMQ', databaseFile: 'mnesia/rabbit@new' });
});
