/** A node's file trees on a real file system, without an engine. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { newAssignment } from '../../../../proto/gen/dispatcher.ts';
import { newPrepareFilesRequest } from '../../../../proto/gen/images.ts';
import { TaskState } from '../../../../proto/gen/objects.ts';
import { newTreeMount } from '../../../../proto/gen/specs.ts';
import { EngineTreeHost } from '../../../../worker/volumes/platform/trees/engine-tree-host.ts';
import { readShipped } from '../../../../worker/volumes/platform/trees/shipped-record.ts';
import { NodeTrees } from '../../../../worker/volumes/trees/node-trees.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { chunkIdsOf, manyFiles, treeOf, type Files } from '../../../lib/trees.ts';
import { encodePatch } from '../../../../common/pure/stacks/tree-patch.ts';

const { signal } = new AbortController();
let root: string;
let data: string;
let node: ReturnType<typeof newNode>;

beforeEach(() => {
  root = fs.mkdtempSync(join(tmpdir(), 'shoal-trees-'));
  data = join(root, 'volumes/v/_data');
  node = newNode();
});
afterEach(() => {
  fs.rmSync(root, { recursive: true, force: true });
});

function newNode() {
  const manager = { archives: new Map(), seed: '', isDown: false, failsToEnd: false };
  const users = [];
  const tasks = [];
  const reported = {};
  const openStream = async ({ request }) => {
    if (manager.isDown) throw new ShoalError('timeout', 'no answer');
    const [hash] = Buffer.from(request).toString().split(' ');
    const archive = manager.archives.get(hash);
    let pieces = [archive];
    manager.sent = 0;
    return {
      write: async (known) => {
        pieces = encodePatch(
          archive,
          chunkIdsOf(archive),
          Buffer.from(known).toString().split(','),
        );
      },
      end: () => undefined,
      read: async () => {
        manager.sent += pieces[0]?.length ?? 0;
        return pieces.shift();
      },
      [Symbol.dispose]: () => undefined,
    };
  };
  const unary = async ({ name }) => {
    if (name.endsWith('findSeed'))
      return { hash: manager.seed, seed: manager.seed ? { keepsSetId: false } : undefined };
    if (manager.failsToEnd) throw new ShoalError('lostQuorum', 'no leader');
    manager.seed = '';
    return {};
  };
  const create = async (name) => {
    fs.mkdirSync(data, { recursive: true });
    return { name, directory: data, isEmpty: fs.readdirSync(data).length === 0, ...reported };
  };
  const storage = async () => ({ root, securityOptions: [] });
  const host = new EngineTreeHost({
    volumes: { storage },
    fallback: '',
    room: { claim: async (request) => node.onClaim?.(request) },
    clock: { wallMs: Date.now },
  });
  const cluster = { openStream, manager: () => ({ unary }) };
  let nowMs = 0;
  const trees = new NodeTrees({
    tasks: () => tasks,
    host,
    cluster,
    volumes: { create, users: async () => users },
    clock: { nowMs: () => (nowMs += 1000) },
    log: new KeptLog(),
  });
  const upload = (...tree: Parameters<typeof treeOf>) => {
    const { hash, archive } = treeOf(...tree);
    manager.archives.set(hash, archive);
    return hash;
  };
  const start = (wanted, mounts = [], volumesToSeed = [], deploy = {}) =>
    trees.provide(
      newAssignment({
        spec: { container: { trees: wanted.map(newTreeMount), labels: new Map() } },
        volumesToSeed,
        ...deploy,
      }),
      mounts,
      signal,
      (message) => node.onProgress?.(message),
    );
  return { manager, users, tasks, reported, trees, host, upload, start };
}

const volume = { Type: 'volume', Source: 'v', Target: '/conf' };
const ship = (files: Files, deploy = {}) => node.start([treeAt(files, true)], [volume], [], deploy);
const deploying = { deployId: 'r2' };
const accepting = { deployId: 'r2', acceptedCopies: ['v'] };
const rollingBack = { rollsBackFiles: true };
const undoing = { undoneDeployId: 'r2' };
const write = (path: string, text: string) => fs.writeFileSync(join(data, path), text);
const modeOf = (path: string) => (fs.statSync(path).mode & 0o7777).toString(8);

/** The files and links below a directory, in the form of `Files`. */
function filesIn(directory: string): Record<string, string> {
  const found = fs.readdirSync(directory, { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory())
      return Object.entries(filesIn(path)).map(([name, text]) => [`${entry.name}/${name}`, text]);
    if (entry.isSymbolicLink()) return [[entry.name, `-> ${fs.readlinkSync(path)}`]];
    return entry.isFile() && entry.name !== '.shoal-files.json'
      ? [[entry.name.replace(/kept-\w+/, 'kept'), fs.readFileSync(path, 'utf8')]]
      : [];
  });
  return Object.fromEntries(found);
}

describe('a read-only tree', () => {
  test('comes from a private cache, which works without a manager until it is swept', async () => {
    const files = { 'bin/run': 'code', current: '-> bin/run' };
    const hash = node.upload(files, { 'bin/run': { mode: 0o6755 } });
    const [mount] = (await node.start([{ hash, target: '/app' }])).mounts;
    const [privileged] = (await node.start([{ hash, target: '/app', keepsSetId: true }])).mounts;
    expect(mount).toMatchObject({ Type: 'bind', Target: '/app', ReadOnly: true });
    expect(filesIn(mount.Source)).toEqual(files);
    expect([mount, privileged].map(({ Source }) => modeOf(`${Source}/bin/run`))).toEqual([
      '755',
      '6755',
    ]);
    expect(modeOf(join(root, 'shoal-trees'))).toBe('700');
    node = newNode();
    node.manager.isDown = true;
    await node.host.sweep(async () => [], 60_000, signal);
    await node.host.sweep(async () => [mount.Source], 0, signal);
    expect((await node.start([{ hash, target: '/app' }])).mounts).toEqual([mount]);
    await expect(node.start([{ hash, target: '/app', keepsSetId: true }])).rejects.toMatchObject({
      code: 'unavailable',
      message: "waiting for the task's files: no answer",
    });
  });

  test('has mount points for what is mounted below it, and follows no link for them', async () => {
    const outer = node.upload({ out: `-> ${root}` });
    const trees = [
      { hash: outer, target: '/app' },
      { hash: node.upload('text'), target: '/app/etc/one' },
    ];
    const mounts = ['/app/var/data', '/app/var/data/deeper', '/app/out/new'].map((Target) => ({
      Type: 'tmpfs',
      Target,
    }));
    const { Source } = (await node.start(trees, mounts)).mounts.at(-1);
    expect(filesIn(Source)).toEqual({ out: `-> ${root}`, 'etc/one': '' });
    expect(fs.readdirSync(`${Source}/var/data`)).toEqual([]);
    expect(fs.existsSync(join(root, 'new'))).toBe(false);
  });

  test('is not used if its content has another hash', async () => {
    const hash = node.upload('right');
    node.manager.archives.set(hash, treeOf('wrong').archive);
    await expect(node.start([{ hash, target: '/a' }])).rejects.toThrow('other content');
  });
});

describe('a writable copy', () => {
  const first = {
    same: '1',
    changed: '1',
    edited: '1',
    'old/gone': '1',
    'kept/gone': '1',
    becomes: '1',
  };
  const second = {
    same: '1',
    changed: '2',
    edited: '2',
    fresh: '2',
    taken: '2',
    'becomes/directory': '2',
  };

  test('gets only what was shipped differently, and a rollback brings the old content back', async () => {
    expect(await ship(first)).toEqual({ mounts: [volume], notice: '' });
    const own = { same: 'own', edited: 'own', taken: 'own', 'kept/own': 'own' };
    for (const [path, text] of Object.entries(own)) write(path, text);
    const { notice } = await ship(second, deploying);
    expect(notice).toMatch(/kept as \/conf\/\.edited\.kept-\w{8}, \/conf\/\.taken\.kept-\w{8}$/);
    const kept = { '.edited.kept': 'own', '.taken.kept': 'own' };
    expect(filesIn(data)).toEqual({ ...second, same: 'own', 'kept/own': 'own', ...kept });
    expect(fs.existsSync(join(data, 'old'))).toBe(false);
    expect((await ship(first, rollingBack)).notice).toBe('');
    expect(filesIn(data)).toEqual({ ...first, ...own });
  });

  test("a task that no release starts neither moves nor restores a container's file", async () => {
    await ship({ a: '1' });
    write('a', 'own');
    expect((await ship({ a: '2' })).notice).toMatch(/changed them: \/conf\/a$/);
    expect(filesIn(data)).toEqual({ a: 'own' });
    await ship({ a: '2' }, accepting);
    await ship({ a: '1' });
    expect(filesIn(data)).toEqual({ a: '1', '.a.kept': 'own' });
  });

  test('a requested rollback undoes an edit, and keeps what was written since beside it', async () => {
    await ship({ a: '1' });
    write('a', 'old');
    await ship({ a: '2' }, deploying);
    write('a', 'live');
    const { notice } = await ship({ a: '1' }, { undoneDeployId: 'r4' });
    expect(notice).toMatch(/changed them: \/conf\/a$/);
    expect((await ship({ a: '1' }, rollingBack)).notice).toContain('kept as /conf/.a.kept-');
    expect(filesIn(data)).toEqual({ a: 'old', '.a.kept': 'live' });
  });

  test.for(['starts', 'has kept running'])(
    'a failed deploy gives the database back to an old task that %s',
    async (how) => {
      await ship({ 'a.db': '1' });
      for (const path of ['a.db', 'b.db']) write(path, 'rows');
      await ship({ 'a.db': '2', 'b.db': '2' }, accepting);
      for (const path of ['a.db', 'a.db-wal', 'b.db']) write(path, 'failed');
      const trees = [treeAt({ 'a.db': '1' }, true)];
      const spec = { container: { trees, mounts: [{ source: 'v', target: '/conf' }] } };
      if (how === 'starts') await ship({ 'a.db': '1' }, undoing);
      else
        for (const release of [{}, undoing]) {
          const assignment = { desiredState: TaskState.running, spec, ...release };
          node.tasks[0] = { assignment, state: TaskState.running };
          await node.trees.restoreCopy('v', signal);
        }
      const kept = { '.a.db.kept': 'failed', '.a.db.kept-wal': 'failed', '.b.db.kept': 'failed' };
      expect(filesIn(data)).toEqual({ 'a.db': 'rows', 'b.db': 'rows', ...kept });
    },
  );

  test('a deploy of the earlier files places those, and a changed file that leaves the project stays', async () => {
    await ship({ a: '1', gone: '1' });
    for (const path of ['a', 'gone']) write(path, 'own');
    await ship({ a: '2' }, deploying);
    await ship({ a: '1' }, deploying);
    expect(filesIn(data)).toEqual({ a: '1', '.a.kept': 'own', gone: 'own' });
  });

  test("a new mode leaves the container's content, and an edit brings back its directory", async () => {
    await ship({ a: '1', 'sub/b': '1' });
    write('a', 'own');
    fs.rmSync(join(data, 'sub'), { recursive: true });
    const tree = treeAt({ a: '1', 'sub/b': '2' }, true, { a: { mode: 0o600 } });
    expect((await node.start([tree], [volume], [], deploying)).notice).toBe('');
    expect([filesIn(data), modeOf(join(data, 'a'))]).toEqual([{ a: 'own', 'sub/b': '2' }, '600']);
  });

  test.for([
    ['SQLite under any name', { store: 'SQLite format 3\0rows' }],
    ['SQLite with commits in its log', { 'store-wal': 'rows' }],
    ["a server's file", { store: '\0rows', PG_VERSION: '17' }],
  ])('replaces %s only with consent, and a rollback brings it back', async ([, own]) => {
    await run(treeAt({ a: '1', store: '1' }, true));
    for (const [path, text] of Object.entries(own)) write(path, text);
    const before = filesIn(data);
    const next = { a: '2', store: '2' };
    const refusal = /: \/conf\/store\. .* --accept files\/v$/;
    await expect(prepare(treeAt(next, true), deploying)).rejects.toThrow(refusal);
    await expect(ship(next, deploying)).rejects.toThrow(refusal);
    expect(filesIn(data)).toEqual(before);
    await ship(next, accepting);
    expect(filesIn(data)).toMatchObject({ ...next, '.store.kept': before.store });
    expect(filesIn(data)['.store.kept-wal']).toBe(own['store-wal']);
    await ship({ a: '1', store: '1' }, rollingBack);
    expect(filesIn(data)).toEqual(before);
  });

  test('needs consent for an open file only if it stays open, and keeps its later writes', async () => {
    await run(treeAt({ log: '1' }, true));
    await using file = await fs.promises.open(join(data, 'log'), 'a');
    await prepare(treeAt({ log: '2' }, true), deploying);
    await expect(ship({ log: '2' }, deploying)).rejects.toThrow('--accept files/v');
    await ship({ log: '2' }, accepting);
    await file.write(' line');
    expect(filesIn(data)).toEqual({ log: '2', '.log.kept': '1 line' });
  });

  test("gets the running task's version back once its failed successor is gone", async () => {
    const taskOf = (files, state) => {
      const trees = [{ hash: node.upload(files), target: '/conf', writable: true }];
      const container = { trees, mounts: [{ source: 'v', target: '/conf' }] };
      return { assignment: { desiredState: TaskState.running, spec: { container } }, state };
    };
    await ship(first);
    node.tasks.push(taskOf(first, TaskState.running), taskOf(second, TaskState.starting));
    await ship(second);
    await node.trees.restoreCopy('v', signal);
    expect(filesIn(data)).toEqual(second);
    node.tasks[1].state = TaskState.failed;
    await node.trees.restoreCopy('v', signal);
    expect(filesIn(data)).toEqual(first);
  });

  test('keeps and names the files that are open for writing, until they are closed', async () => {
    await ship({ db: '1', gone: '1', idle: '1', read: '1' });
    const next = { db: '2', idle: '2', read: '2' };
    const held = Object.entries({ db: 'a', gone: 'a', idle: 'r+', read: 'r' }).map(
      ([name, flags]) => fs.openSync(join(data, name), flags),
    );
    expect((await ship(next)).notice).toContain('/conf/db (open for writing)');
    fs.writeSync(held[0], ' row');
    for (const fd of held) fs.closeSync(fd);
    expect(filesIn(data)).toEqual({ db: '1 row', gone: '1', idle: '1', read: '2' });
    expect((await ship(next)).notice).toMatch(/them: \/conf\/db$/);
    expect(filesIn(data)).toEqual({ ...next, db: '1 row' });
  });

  test('knows what was shipped after only its data has moved', async () => {
    await ship(first);
    fs.cpSync(data, join(root, 'moved'), { recursive: true });
    fs.rmSync(join(root, 'volumes'), { recursive: true });
    fs.cpSync(join(root, 'moved'), data, { recursive: true });
    node = newNode();
    expect((await ship(second)).notice).toBe('');
    expect(filesIn(data)).toEqual(second);
  });

  test("follows no container's link, opens no pipe, and trusts no path of the record", async () => {
    const outside = join(root, 'outside');
    fs.mkdirSync(outside);
    for (const name of ['a', 'gone']) fs.writeFileSync(join(outside, name), '1');
    await ship({ 'sub/a': '1', 'sub/gone': '1', b: '1', c: '1' });
    for (const name of ['sub', 'b', 'c']) fs.rmSync(join(data, name), { recursive: true });
    fs.symlinkSync(outside, join(data, 'sub'));
    fs.symlinkSync(join(outside, 'a'), join(data, 'b'));
    execFileSync('mkfifo', [join(data, 'c')]);
    const record = fs.readFileSync(join(data, '.shoal-files.json'), 'utf8');
    write('.shoal-files.json', record.replace('"sub/gone"', '"../../../outside/gone"'));
    expect((await ship({ 'sub/a': '2', b: '2', c: '2' }, accepting)).notice).toMatch(
      /\.b\.kept.*\.c\.kept.*\.sub\.kept/,
    );
    expect(filesIn(outside)).toEqual({ a: '1', gone: '1' });
  });

  test('of one file keeps the inode that running containers have mounted', async () => {
    const [aside, bind] = (await ship('1')).mounts;
    expect([aside, bind]).toMatchObject([
      { Source: 'v', ReadOnly: true },
      { Type: 'bind', Target: '/conf', ReadOnly: false },
    ]);
    const { ino } = fs.statSync(bind.Source);
    await ship('2');
    expect([fs.statSync(bind.Source).ino, filesIn(data)]).toEqual([ino, { file: '2' }]);
    for (const own of ['own', '']) {
      fs.writeFileSync(bind.Source, own);
      expect((await ship('3', deploying)).notice).toMatch(
        /kept as \/\.shoal\/0\/\.file\.kept-\w+$/,
      );
      expect(filesIn(data)).toEqual({ file: '3', '.file.kept': own });
      expect(fs.readFileSync(bind.Source, 'utf8')).toBe('3');
      await ship('2', rollingBack);
      expect([fs.statSync(bind.Source).ino, filesIn(data)]).toEqual([ino, { file: own }]);
    }
    fs.rmSync(join(data, 'file'));
    fs.symlinkSync(root, join(data, 'file'));
    await expect(ship('2')).rejects.toMatchObject({ code: 'engineRefused' });
  });

  test('completes or undoes an update that has failed halfway', async () => {
    await ship({ a: '1' });
    await expect(ship({ a: '2', b: '2', ['x'.repeat(300)]: '2' })).rejects.toThrow(
      'cannot update the files in volume v',
    );
    expect(filesIn(data)).toEqual({ a: '1' });
    node.onProgress = (message) => {
      if (message.startsWith('flushing project files')) throw new Error('cut');
    };
    await expect(ship({ a: '2', b: '2' })).rejects.toThrow('cut');
    node.onProgress = undefined;
    expect(filesIn(data)).toEqual({ a: '2', b: '2' });
    expect((await ship({ a: '1' })).notice).toBe('');
    expect(filesIn(data)).toEqual({ a: '1' });
  });
});

const treeAt = (files, writable, overrides?) => ({
  hash: node.upload(files, overrides),
  target: '/conf',
  writable,
});

/** Starts a task that keeps running, and returns the directory that it sees. */
async function run(tree): Promise<string> {
  const { mounts } = await node.start([tree], tree.writable ? [volume] : []);
  const assignment = newAssignment({ spec: { container: { trees: [tree] } } });
  node.tasks[0] = { assignment, state: TaskState.running };
  return tree.writable ? data : mounts[0].Source;
}

const prepare = (tree, deploy = {}) =>
  node.trees.prepare(
    newPrepareFilesRequest({ trees: [tree], ...deploy }),
    () => (tree.writable ? [volume] : []),
    { signal },
  );

describe.each([{ writable: false }, { writable: true }])(
  'many files, writable: $writable',
  ({ writable }) => {
    test('a preparation claims room first, and reports a disk that stays full', async () => {
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', root]);
      using _ = { [Symbol.dispose]: () => execFileSync('umount', ['-l', root]) };
      await run(treeAt({ a: '1' }, writable));
      fs.writeFileSync(join(root, 'garbage'), Buffer.alloc(600_000));
      const next = treeAt({ a: 'x'.repeat(600_000) }, writable);
      await expect(prepare(next)).rejects.toMatchObject({ code: 'diskFull' });
      node.onClaim = vi.fn<() => void>(() => fs.rmSync(join(root, 'garbage')));
      await prepare(next);
      expect(node.onClaim.mock.calls).toMatchObject([[{ wants: [{ bytes: 608_192, inodes: 2 }] }]]);
    });

    test('an edit fetches and writes about one file, before the next task and unseen by the running one', async () => {
      const files = manyFiles(600);
      const [path, other] = Object.keys(files).slice(300);
      const edited = { ...files, [path]: 'edited' };
      const messages = [];
      node.onProgress = (message) => messages.push(message);
      const old = await run(treeAt(files, writable));
      expect(messages).toContain('writing project files: 500 of 633');
      const inodes = new Map(
        Object.keys(files).map((one) => [one, fs.statSync(join(old, one)).ino]),
      );
      const next = treeAt(edited, writable, { [other]: { mode: 0o600 } });
      await prepare(next);
      expect(node.manager.sent).toBeLessThan(200_000);
      expect([filesIn(old), modeOf(join(old, other))]).toEqual([files, '644']);
      node.manager.isDown = true;
      const now = await run(next);
      expect([filesIn(now), modeOf(join(now, other))]).toEqual([edited, '600']);
      expect(
        Object.keys(files).filter((one) => fs.statSync(join(now, one)).ino !== inodes.get(one)),
      ).toEqual([path, other]);
    });

    test(
      'a power cut leaves each file old or new, and the next start has a whole version',
      { timeout: 120_000 },
      async () => {
        const image = `${root}.img`;
        const cuts = [];
        const sh = (line, ...args) => execFileSync('sh', ['-ec', line, 'sh', ...args]);
        // Without `auto_da_alloc`, a rename does not flush the file's data.
        const mount = (file) => {
          sh('mount -o loop,noauto_da_alloc,commit=600 "$1" "$2"', file, root);
          return { [Symbol.dispose]: () => sh('umount -l "$1"; rm "$2"', root, file) };
        };
        const first = { ...manyFiles(40), edited: '1', gone: '1' };
        const versions = [first, { ...manyFiles(40), edited: '2', 'new/file': '2' }];
        const own = writable ? { own: 'own' } : {};
        {
          sh('truncate -s 16M "$1"; /sbin/mkfs.ext4 -q -E lazy_itable_init=0 "$1"', image);
          using _ = mount(image);
          fs.mkdirSync(data, { recursive: true });
          fs.writeFileSync(join(data, 'own'), 'own', { flush: true });
          for (const files of versions) {
            // The image holds only what has reached the disk.
            const cut = (isDone) =>
              sh('cp "$1" "$2"', image, `${image}${cuts.push({ files, isDone })}`);
            const seen = new Set();
            node.onProgress = (message) => {
              if (message.startsWith('receiving')) return;
              if (seen.size === seen.add(message.replace(/\d+/, '')).size) return;
              // Another program's sync commits the journal, and with it names whose data is not written.
              fs.writeFileSync(join(root, 'other'), message, { flush: true });
              cut(false);
            };
            await run(treeAt(files, writable));
            cut(true);
          }
        }
        for (const [index, { files, isDone }] of cuts.entries()) {
          using _ = mount(`${image}${index + 1}`);
          for (const [path, text] of Object.entries(filesIn(data)))
            expect([first[path], files[path], 'own']).toContain(text);
          node.onProgress = undefined;
          node.manager.isDown = isDone;
          const wanted = isDone ? files : first;
          expect(filesIn(await run(treeAt(wanted, writable)))).toEqual({ ...wanted, ...own });
        }
      },
    );
  },
);

test('a small read-only tree has hard links only to large files', async () => {
  const files = { job: 'daily', large: 'x'.repeat(2 ** 20 + 1) };
  await run(treeAt(files, false));
  const now = await run(treeAt({ ...files, other: '' }, false));
  expect(Object.keys(files).map((name) => fs.statSync(join(now, name)).nlink)).toEqual([1, 2]);
});

test('a sync that fails is no flush', async () => {
  fs.writeFileSync(join(root, 'sync'), '#!/bin/sh\necho bad option >&2; exit 1', { mode: 0o755 });
  vi.stubEnv('PATH', root);
  onTestFinished(() => void vi.unstubAllEnvs());
  await expect(ship(manyFiles(40))).rejects.toThrow('cannot flush the project files: bad option');
  expect(filesIn(data)).toEqual({});
});

describe('a prepared update', () => {
  test.each(['1', 'own'])(
    'compares a directory that was swapped in with the content %s',
    async (text) => {
      await run(treeAt({ a: '1', 'plugin/lib/b': '1' }, true));
      fs.mkdirSync(join(data, 'next/lib'), { recursive: true });
      write('next/lib/b', text);
      // The kernel's clock for file times is coarse.
      await new Promise((resolve) => setTimeout(resolve, 20));
      const next = { a: '2', 'plugin/lib/b': '1' };
      await prepare(treeAt(next, true));
      fs.rmSync(join(data, 'plugin'), { recursive: true });
      fs.renameSync(join(data, 'next'), join(data, 'plugin'));
      await ship(next);
      expect(Boolean((await readShipped(data)).isEdited)).toBe(text === 'own');
    },
  );

  test('outlasts a sweep, unless an earlier daemon has staged it', async () => {
    await run(treeAt({ a: '1' }, true));
    await prepare(treeAt({ a: '2' }, true));
    const staging = join(data, '../shoal-staged');
    const own = fs.readdirSync(staging);
    fs.mkdirSync(join(staging, 'earlier/root'), { recursive: true });
    await node.host.sweep(async () => [], 600_000, signal);
    expect(fs.readdirSync(staging)).toEqual(own);
  });

  test('keeps what a container has written since', async () => {
    await run(treeAt({ a: '1', b: '1', gone: '1' }, true));
    const next = { a: '2', b: '2', 'new/c': '2', 'new/d': '2' };
    await prepare(treeAt(next, true));
    fs.mkdirSync(join(data, 'new'));
    const own = { a: 'own', gone: 'own', 'new/c': 'own' };
    for (const [path, text] of Object.entries(own)) write(path, text);
    await ship(next, deploying);
    const kept = { '.a.kept': 'own', gone: 'own', 'new/.c.kept': 'own' };
    expect(filesIn(data)).toEqual({ ...next, ...kept });
  });

  test('is dropped after a restore of the volume, and when no task comes', async () => {
    await ship({ a: '0', b: '0' });
    fs.cpSync(data, join(root, 'saved'), { recursive: true });
    await run(treeAt({ a: '1', b: '1' }, true));
    await prepare(treeAt({ a: '2', b: '1' }, true));
    fs.renameSync(data, join(root, 'replaced'));
    fs.renameSync(join(root, 'saved'), data);
    await ship({ a: '2', b: '1' });
    await prepare(treeAt({ a: '3' }, true));
    await node.host.sweep(async () => [], 0, signal);
    expect(filesIn(join(data, '..'))).toEqual({ '_data/a': '2', '_data/b': '1' });
  });
});

describe('a seed', () => {
  const start = () => node.start([], [volume], ['v']);

  test('fills the volume once, with owners and modes, before the task may start', async () => {
    node.manager.seed = node.upload(
      { rows: '1' },
      { '': { uid: 999, mode: 0o700 }, rows: { mode: 0o4600 } },
    );
    node.users.push({ isRunning: true, mounts: ['v'], containerName: 'old' });
    await expect(start()).rejects.toThrow('container old must stop');
    node.users.pop();
    node.manager.failsToEnd = true;
    await expect(start()).rejects.toMatchObject({ code: 'unavailable' });
    expect([fs.statSync(data).uid, modeOf(data), modeOf(`${data}/rows`)]).toEqual([
      999,
      '700',
      '600',
    ]);
    write('rows', '2');
    node.manager.failsToEnd = false;
    await start();
    expect(filesIn(data)).toEqual({ rows: '2' });
    fs.rmSync(data, { recursive: true });
    await start();
    expect(filesIn(data)).toEqual({});
  });

  test('is not dropped for a volume that could not be read', async () => {
    node.manager.seed = node.upload({ rows: '1' });
    Object.assign(node.reported, { isEmpty: false, isHidden: true });
    await expect(start()).rejects.toThrow('run the daemon as root');
    Object.assign(node.reported, { isHidden: false, directory: join(root, 'gone') });
    await expect(start()).rejects.toThrow('cannot read volume v');
    node.reported.directory = data;
    await start();
    expect(filesIn(data)).toEqual({ rows: '1' });
  });

  test('that fails halfway leaves the volume empty and stays pending', async () => {
    node.manager.seed = node.upload({ rows: '1', ['x'.repeat(300)]: '1' });
    await expect(start()).rejects.toThrow('cannot fill volume v');
    expect(filesIn(join(root, 'volumes'))).toEqual({});
    expect(node.manager.seed).not.toBe('');
  });
});

test("a missing subdirectory of a project's data is created, but not behind a link", async () => {
  const Labels = { 'com.docker.stack.namespace': 'shop' };
  const start = (Subpath) =>
    node.start([], [{ ...volume, VolumeOptions: { NoCopy: true, Labels, Subpath } }]);
  await start('a/b');
  expect(modeOf(join(data, 'a/b'))).toBe('755');
  fs.symlinkSync(root, join(data, 'out'));
  await start('out/new');
  expect(fs.existsSync(join(root, 'new'))).toBe(false);
});

test("an empty volume gets its owner, and neither a container's choice nor data is touched", async () => {
  const VolumeOptions = { NoCopy: true, Labels: { 'com.docker.stack.namespace': 'shop' } };
  const ownerAfter = async (uid) => {
    const labels = new Map([['shoal.files.owners', `${uid}:1:770:/data`]]);
    const mount = { Type: 'volume', Source: 'v', Target: '/data/', VolumeOptions };
    await node.trees.provide(newAssignment({ spec: { container: { labels } } }), [mount], signal);
    return fs.statSync(data).uid;
  };
  expect([await ownerAfter(1000), await ownerAfter(2000)]).toEqual([1000, 2000]);
  fs.chownSync(data, 999, 999);
  expect(await ownerAfter(2000)).toBe(999);
  fs.writeFileSync(join(data, 'rows'), '');
  expect(await ownerAfter(3000)).toBe(999);
});
