// Real SQLite writes the logs and judges the result.
import {
  copyFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { execSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { DatabaseSync } from 'node:sqlite';
import { expect, it, onTestFinished } from 'vitest';
import { EngineDatabases } from '../../../../worker/volumes/platform/databases/engine-databases.ts';
import { hostPathsWith } from './fake-mounts.ts';

const { signal } = new AbortController();
const insert = (count: number) => 'insert into t values (randomblob(3000));'.repeat(count);

/** The file and the log of a container that was killed after `statements`. */
function killedAfter(statements: string, pageBytes = 4096) {
  const root = mkdtempSync(`${tmpdir()}/shoal-wal-`);
  onTestFinished(() => rmSync(root, { recursive: true }));
  using live = new DatabaseSync(`${root}/live`);
  live.exec(
    `pragma page_size=${pageBytes}; pragma synchronous=off; pragma journal_mode=wal; create table t (b); ${statements}`,
  );
  const file = `${root}/file`;
  copyFileSync(`${root}/live`, file);
  const container = { wal: readFileSync(`${root}/live-wal`) };
  const volumes = {
    writableBinds: async () =>
      new Map([
        ['/app.db', file],
        ['/all', root],
      ]),
    async *readFile() {
      yield container.wal;
    },
    emptyFile: async () => void (container.wal = Buffer.alloc(0)),
  };
  const paths = hostPathsWith(root, new Map([[root, 1]]));
  const host = new EngineDatabases({ volumes, paths, storage: async () => ({ root }) });
  return { root, file, container, host, volumes };
}

function rowsOf(file: string) {
  using database = new DatabaseSync(file);
  expect(database.prepare('pragma integrity_check').get().integrity_check).toBe('ok');
  return database.prepare('select count(*) n from t').get().n;
}

it.each([
  ['small pages', insert(20), 512, 20],
  ['large pages', insert(20), 65_536, 20],
  ['an open transaction', `${insert(3)} pragma cache_size=1; begin; ${insert(50)}`, 4096, 3],
  ['frames from before a reset', `${insert(20)} pragma wal_checkpoint; ${insert(2)}`, 4096, 22],
  [
    'a shrunk file',
    `${insert(20)} pragma wal_checkpoint; delete from t where rowid > 1; vacuum`,
    4096,
    1,
  ],
])('saves the commits of a log with %s', async (_, statements, pageBytes, rows) => {
  const { root, file, container, host } = killedAfter(statements, pageBytes);
  await host.checkpoint('c', Date.now(), signal);
  expect([rowsOf(file), container.wal.length, readdirSync(`${root}/shoal-sqlite`)]).toEqual([
    rows,
    0,
    [],
  ]);
});

it('leaves out a torn commit', async () => {
  const { file, container, host } = killedAfter(insert(5));
  container.wal[container.wal.length - 1] ^= 1;
  await host.checkpoint('c', Date.now(), signal);
  expect(rowsOf(file)).toBe(4);
});

it.each(['has changed', 'is open'])('sets the commits aside if the file %s', async (what) => {
  const { file, host } = killedAfter(`pragma wal_checkpoint; ${insert(5)}`);
  if (what === 'is open') {
    const other = spawn('sqlite3', [file]);
    onTestFinished(() => void other.kill());
    other.stdin.write('select count(*) from t;\n');
    await once(other.stdout, 'data');
  }
  await host.checkpoint('c', what === 'is open' ? Date.now() : 1, signal);
  expect([file, ...(await host.setAside(signal))].map(rowsOf)).toEqual([0, 5]);
});

it('writes through no link in a directory that the container mounts', async () => {
  const { root, file, host } = killedAfter(`pragma wal_checkpoint; ${insert(5)}`);
  renameSync(file, `${root}/other`);
  symlinkSync('other', file);
  await host.checkpoint('c', Infinity, signal);
  expect([file, ...(await host.setAside(signal))].map(rowsOf)).toEqual([0, 5]);
});

it.each([
  ['still leads to the mounted file', ':', [5]],
  ['leads to another file', 'cp real other; ln -sf other file', [0, 5]],
])('tells after a reboot whether a link %s', async (_, change, rows) => {
  const { root, file, host, volumes } = killedAfter(`pragma wal_checkpoint; ${insert(5)}`);
  execSync('mv file real; ln -s real file', { cwd: root });
  // This process stands for the container.
  volumes.writableBinds = async () => new Map([[`${root}/real`, file]]);
  (await host.hold('c', process.pid, signal))[Symbol.dispose]();
  execSync(change, { cwd: root });
  await host.checkpoint('c', Infinity, signal);
  expect([file, ...(await host.setAside(signal))].map(rowsOf)).toEqual(rows);
});

it.each(['ln -s $B file', 'mkfifo file'])('keeps the log alone after "%s"', async (line) => {
  const { root, host } = killedAfter(`pragma wal_checkpoint; ${insert(5)}`);
  const other = killedAfter(`${insert(2)} pragma wal_checkpoint`).file;
  execSync(`B=${other}; mv file old; ${line}`, { cwd: root });
  await host.checkpoint('c', Infinity, signal);
  const [log] = await host.setAside(signal);
  renameSync(log, `${root}/old-wal`);
  expect([other, `${root}/old`].map(rowsOf)).toEqual([2, 5]);
});

it('finishes a checkpoint that a crash has interrupted, although that has changed the file', async () => {
  const { file, host } = killedAfter(insert(5));
  await host.checkpoint('c', 1, signal);
  const [copy] = await host.setAside(signal);
  renameSync(`${copy}-wal`, copy.replace(/db$/, 'wal'));
  await host.checkpoint('c', 1, signal);
  expect(rowsOf(file)).toBe(5);
});
