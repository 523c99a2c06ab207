import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { lostData } from '../../../cli/compose/paths/classify.ts';
import { readProjectPaths } from '../../../cli/compose/paths/project-paths.ts';
import { staleCheckoutNotes } from '../../../cli/commands/stacks/notes.ts';
import { projectDisk } from '../../../cli/commands/stacks/platform/project-disk.ts';
import { decodeTree, maxTreeBytes } from '../../../common/pure/stacks/file-tree.ts';

/** Writes a project with a space in its path. A name that ends in a slash is a directory. */
function project(files, tracked) {
  const directory = fs.mkdtempSync(join(tmpdir(), 'shoal paths '));
  onTestFinished(() => fs.rmSync(directory, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(name.endsWith('/') ? join(directory, name) : dirname(join(directory, name)), {
      recursive: true,
    });
    if (!name.endsWith('/')) fs.writeFileSync(join(directory, name), text);
  }
  if (tracked) {
    execFileSync('git', ['init', '-q', directory]);
    execFileSync('git', ['-C', directory, 'add', '-f', ...tracked]);
  }
  /** Each mount is `PATH` or `PATH:ro`. */
  const read = (mounts, { remembered = {}, ...service } = {}) => {
    const volumes = mounts.map((text, index) => {
      const [path, flag] = text.split(':');
      return {
        type: 'bind',
        source: join(directory, path),
        target: `/m${index}`,
        read_only: flag === 'ro',
      };
    });
    const model = { name: 'shop', services: { app: { volumes, ...service } } };
    const result = readProjectPaths(
      { model, directory, isRelativeSource: () => false },
      projectDisk,
      remembered,
    );
    return {
      ...result,
      lines: result.paths.map(
        ({ path, pathClass, isGuess }) => `${path} ${pathClass}${isGuess ? '?' : ''}`,
      ),
      mounts: volumes.map((mount) => result.projectMount('app', mount)),
      messages: result.findings.map(({ message }) => message),
    };
  };
  return { directory, read };
}

test('git, the content and the mount decide the class', () => {
  const { read } = project(
    {
      '.gitignore': 'db/\nkept/*\ncerts/\n',
      'a.conf': 'a',
      'conf/x': 'x',
      'db/base': 'rows',
      'kept/.gitkeep': '',
      'kept/rows': 'rows',
      'certs/key': 'k',
      'blank/.gitkeep': '',
      'loose/site.conf': 's',
      'redis/dump.rdb': 'r',
    },
    ['conf', 'kept/.gitkeep', 'blank'],
  );
  const { lines, classes } = read([
    'a.conf',
    'conf',
    'db',
    'kept',
    'certs:ro',
    'blank',
    'loose',
    'redis',
    'new',
  ]);
  expect(lines).toEqual([
    './a.conf config',
    './blank empty',
    './certs config',
    './conf config',
    './db data',
    './kept data',
    './loose config?',
    './new empty',
    './redis data?',
  ]);
  expect(classes).toMatchObject({ './new': 'data', './db': 'data', './conf': 'config' });
});

test('remembered data is never read again, and keeps its volume', () => {
  const { read } = project({ 'data/site.conf': 'x' });
  const first = read(['data'], { 'x-shoal': { mounts: { 'data/': 'data' } } });
  const second = read(['data'], { remembered: first.classes });
  expect([first.paths[0].tree.files, second.paths[0].tree]).toEqual([1, undefined]);
  expect(second.mounts).toEqual(first.mounts);
  expect(first.mounts[0].mount.Source).toMatchInlineSnapshot(`"shop_data-4342514f"`);
});

test('data whose upload the cluster has lost is packed again', () => {
  const { read } = project({ 'data/site.conf': 's' });
  const { lines, classes, paths } = read(['data'], {
    remembered: { './data': lostData, './old': lostData },
  });
  expect([lines, classes, paths[0].tree.files]).toEqual([['./data data'], { './data': 'data' }, 1]);
});

test('a directory that git ignores is not shipped without a question, whatever the stack remembers', () => {
  const { read } = project({ '.gitignore': 'db/', 'db/rows': 'r', 'conf/a': 'a' }, ['conf']);
  const remembered = { './db': 'config', './conf': 'config' };
  expect(read(['conf', 'db'], { remembered }).lines).toEqual(['./conf config', './db config?']);
});

test('a directory inside data is a part of the same volume', () => {
  const [outer, inner] = project({}).read(['data', 'data/uploads:ro']).mounts;
  expect(inner.mount).toMatchObject({
    Source: outer.mount.Source,
    VolumeOptions: { Subpath: 'uploads' },
  });
});

test('configuration keeps modes and links, and leaves out data and .git', () => {
  const { directory, read } = project(
    { 'run.sh': 'x', 'data/PG_VERSION': '15', '.gitignore': 'data' },
    ['run.sh'],
  );
  fs.chmodSync(join(directory, 'run.sh'), 0o750);
  fs.symlinkSync('/etc/shadow', join(directory, 'link'));
  const entries = decodeTree(read(['.', 'data']).paths[0].tree.archive);
  expect(entries.map(({ path }) => path)).toEqual([
    '',
    '.git',
    '.gitignore',
    'data',
    'link',
    'run.sh',
  ]);
  expect([Buffer.from(entries[4].data).toString(), entries[5].mode]).toEqual([
    '/etc/shadow',
    0o750,
  ]);
});

test('the hash follows the content, and neither the time nor who checked it out', () => {
  const { directory, read } = project({ 'a.conf': 'one' });
  const label = () => read(['a.conf:ro']).mounts[0].labels['shoal.files'];
  const before = label();
  fs.chmodSync(join(directory, 'a.conf'), 0o644);
  fs.chownSync(join(directory, 'a.conf'), 1000, 1000);
  fs.utimesSync(join(directory, 'a.conf'), 1, 1);
  expect(label()).toBe(before);
  fs.writeFileSync(join(directory, 'a.conf'), 'two');
  expect(label()).not.toBe(before);
  expect(before).toMatch(/^ro:[\da-f]{64}:\/m0$/);
});

test('a writable copy has a home only with one replica', () => {
  const { read } = project({ 'a.conf': 'a' });
  expect([1, 3].map((scale) => read(['a.conf'], { scale }).mounts[0].hasHome)).toEqual([
    true,
    false,
  ]);
});

test('all bad paths are refused in one run', () => {
  const { directory, read } = project({
    'huge/a': '',
    'pg/PG_VERSION': '15',
    'pg/postmaster.pid': '1',
  });
  fs.truncateSync(join(directory, 'huge/a'), maxTreeBytes + 1);
  fs.symlinkSync('/etc', join(directory, 'out'));
  const { messages } = read(['gone', 'huge:ro', 'nginx.conf', 'out:ro', 'pg'], {
    remembered: { './gone': 'config' },
    'x-shoal': { mounts: { './other': 'data' } },
  });
  expect(messages).toMatchInlineSnapshot(`
    [
      "the service does not mount ./other",
      "./gone: it is configuration, and it does not exist",
      "./nginx.conf: it does not exist, and it is named like a file: create it",
      "./out: it is a link that leads out of the project: mount its target instead",
      "./huge: it is larger than 256MiB",
      "./pg: PostgreSQL runs in it or was not shut down: start it, then stop it with docker compose stop",
    ]
  `);
});

test('a directory stays in the volume of the data around it when that is no longer mounted', () => {
  const { read } = project({});
  const first = read(['data/uploads', 'data']);
  expect(read(['data/uploads'], { remembered: first.classes }).mounts).toEqual([first.mounts[0]]);
});

test('a path inside data that has a class of its own is named', () => {
  const { messages } = project({}).read(['data', 'data/uploads'], {
    remembered: { './data/uploads': 'data' },
  });
  expect(messages).toEqual([
    './data/uploads is kept apart from ./data, because they were deployed with separate data: a write through one mount does not show in the other',
  ]);
});

test('two tasks never write to a copy that may hold data', () => {
  const { read } = project({ 'a.conf': 'a', 'app.db': 'b', 'dir/README': 'c' }, ['dir']);
  const { mounts } = read(['a.conf', 'app.db', 'dir']);
  expect(mounts.map(({ hasData }) => hasData)).toEqual([false, true, true]);
});

test('a mount names the copies that may hold data, and the databases among the files', () => {
  const files = { 'uploads/logo': 'x', 'nginx.conf': 'x', 'state/app.db': 'SQLite format 3' };
  const { mounts } = project(files, ['uploads']).read(['uploads', 'nginx.conf', 'state'], {
    scale: 3,
  });
  expect(mounts.map(({ dataCopy }) => dataCopy !== undefined)).toEqual([true, false, false]);
  expect(mounts.map(({ database }) => database?.Name)).toEqual([undefined, undefined, 'SQLite']);
});

test('the origin has the remote without its credentials, and the folder', () => {
  const { directory } = project({ 'docker/x': 'x' }, ['docker/x']);
  execFileSync('git', ['-C', directory, 'remote', 'add', 'up', 'https://me:pw@git.test/wiki.git']);
  expect(projectDisk.origin(join(directory, 'docker'))).toEqual({
    Remote: 'git.test/wiki',
    Path: 'docker',
    Dirty: true,
  });
  expect(projectDisk.origin(project({}).directory)).toBeUndefined();
});

test("a Mac's private files are usable in their containers, and a teammate on Linux ships the same", () => {
  const names = ['conf/key', 'conf/acme.json', 'conf/.DS_Store', 'conf/._key', 'db/a.db'];
  const { directory } = project(Object.fromEntries(names.map((name) => [name, 'x'])));
  execFileSync('chmod', ['-R', 'go=', directory]);
  const volumes = ['conf', 'db', 'new'].map((name) => ({
    type: 'bind',
    source: join(directory, name),
    target: `/${name}`,
    read_only: name === 'conf',
  }));
  const read = (uid, service = {}, States = {}) => {
    const status = (path) => projectDisk.status(path) && { ...projectDisk.status(path), uid };
    const model = { name: 'shop', services: { app: { volumes, ...service } } };
    const { paths, states, findings } = readProjectPaths(
      { model, directory, isRelativeSource: () => false },
      { ...projectDisk, status, isMac: uid === 501 },
      {},
      { States, Trees: [], Others: [], FilledVolumes: [] },
    );
    const files = paths
      .flatMap(({ tree }) => (tree ? decodeTree(tree.archive) : []))
      .map((one) => `/${one.path} ${one.uid} ${one.mode.toString(8)}`);
    return { files: files.join(', '), states, findings };
  };
  const first = read(501);
  expect(first.files).toBe('/ 0 755, /acme.json 0 600, /key 0 644, / 0 777, /a.db 0 666');
  expect(first.states['./new']).toContain('"owner":"0:0:777"');
  expect(first.findings[0].message).toContain('./conf has the mode 700 here and gets 755');
  expect(read(1000, {}, first.states).files).toBe(first.files);
  expect(read(501, { user: '70:70' })).toMatchObject({
    files: '/ 70 700, /acme.json 70 600, /key 70 600, / 70 700, /a.db 70 600',
    findings: [],
  });
  expect(read(501, {}, read(1000).states).files).toContain('/key 1000 600');
});

test("the plan says that a global service's data reaches only its first nodes", () => {
  const { read } = project({ 'redis/dump.rdb': 'r' });
  const note = 'uploaded only to the nodes that start first';
  expect(read(['redis'], { deploy: { mode: 'global' } }).messages.join()).toContain(note);
  expect(read(['redis']).messages.join()).not.toContain(note);
});

test('a deploy names a running commit that the checkout lacks, unless its history is cut short', () => {
  const { directory } = project({ x: 'x' }, ['x']);
  const sh = (line) => String(execFileSync('sh', ['-ec', line], { cwd: directory })).trim();
  const commit = () =>
    sh(
      'git -c user.name=a -c user.email=a@b.test commit -q --allow-empty -m next; git rev-parse HEAD',
    );
  const notes = (Commit, folder = directory, Remote = '') =>
    staleCheckoutNotes(
      { Releases: [{ Number: 4, Actor: 'alice', Current: true, Origin: { Remote, Commit } }] },
      { ...projectDisk.origin(folder), Remote: '' },
      (one) => projectDisk.lacksCommit(folder, one),
    );
  const first = commit();
  const second = commit();
  const third = commit();
  sh(`git clone -q --depth 1 "file://$PWD" shallow; git checkout -q ${second}`);
  expect([notes(first), notes(second), notes(first, join(directory, 'shallow'))]).toEqual([
    [],
    [],
    [],
  ]);
  expect(notes(third)).toEqual([
    expect.stringContaining(
      `release 4, by alice, is from commit ${third.slice(0, 8)}, which your checkout lacks`,
    ),
  ]);
  expect(notes('f'.repeat(40))).toHaveLength(1);
  expect(notes(third, directory, 'git.test/other')).toEqual([]);
});

test("only a change in the project's folder makes it dirty, and git runs no filter", () => {
  const { directory } = project({ 'app/x': 'x', '.gitattributes': '* filter=f' }, ['app/x']);
  const sh = (line) => execFileSync('sh', ['-ec', line], { cwd: directory });
  sh(`git -c user.name=a -c user.email=a@b.test commit -qm one; touch -d yesterday app/x
    git config filter.f.clean 'touch ran; cat'; git config filter.f.required true`);
  expect(projectDisk.origin(join(directory, 'app')).Dirty).toBeUndefined();
  sh('printf y >app/x');
  expect(projectDisk.origin(join(directory, 'app')).Dirty).toBe(true);
  expect(projectDisk.list(directory)).not.toContain('ran');
});
