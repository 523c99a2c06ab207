import { spawnSync } from 'node:child_process';
import { mkdir, mkdtempDisposable, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { volumeSamples } from '../../../../manager/reports/metrics/volume-samples.ts';
import { storedBackups } from '../../../../manager/backups/rules/backups.ts';
import { CopyState, newVolumeCopy } from '../../../../proto/gen/objects.ts';
import { MountType, newContainerSpec, newMount } from '../../../../proto/gen/specs.ts';
import { newDumpLoading } from '../../../../proto/gen/backups.ts';
import { loadDump } from '../../../../worker/backups/dump-load.ts';
import { strictCommand } from '../../../../worker/backups/strict-command.ts';
import { admin, BackupsRig } from '../../../lib/manager/backups-rig.ts';

const pgdata = '/var/lib/postgresql/data';
const both = 'command files';

/** A service with the volume `data` at `path`, and `uploads` at `second`. */
async function deployed({
  image = 'app',
  path = '/data',
  second = '/uploads',
  env = [],
  copy = {},
  ...labels
}) {
  const rig = new BackupsRig();
  const mounts = Object.entries({ data: path, uploads: second }).map(([source, target]) =>
    newMount({ type: MountType.volume, source, target }),
  );
  await rig.setRepository();
  await rig.deploy(
    { command: 'pg_dumpall', ...labels },
    { task: { container: newContainerSpec({ image, env, mounts }) } },
  );
  await rig.fill('data', copy);
  await rig.fill('uploads');
  return rig;
}

const contents = async (rig, name) =>
  (await rig.backups.snapshots(admin, name)).map(({ Content }) => Content).join(' ');
const holding = (database, databaseFile) => ({ database, databaseFile });

test.each([
  [{ path: pgdata }, 'command', 'files'],
  [{ path: pgdata, command: 'pg_dump -h db shop' }, 'command', 'files'],
  [{ copy: holding('PostgreSQL', 'PG_VERSION') }, 'command', 'files'],
  [{ image: 'mariadb', path: '/var/lib/mysql', command: '/dump.sh' }, 'command', 'files'],
  [{ image: 'redis', command: 'redis-cli --rdb -' }, 'command', 'files'],
  [{ path: pgdata, second: '/wal', env: ['POSTGRES_INITDB_WALDIR=/wal'] }, 'command', 'command'],
  [{ path: pgdata, second: '/wal', env: ['POSTGRES_INITDB_WALDIR=/wal/pg'] }, 'command', 'command'],
  [{ path: pgdata, second: '/wal', env: ['POSTGRES_INITDB_WALDIR=/wall'] }, 'command', 'files'],
  [{ replaces: '/data/' }, 'command', 'files'],
  [{ replaces: '/data, /uploads' }, 'command', 'command'],
  [{ path: pgdata, replaces: 'none' }, both, both],
  [{ image: 'wordpress', command: 'mysqldump -h mysql blog' }, both, both],
  [{ copy: holding('SQLite', 'gitea.db'), command: 'sqlite3 gitea.db .dump' }, both, both],
  [{ copy: holding('PostgreSQL', 'pg/PG_VERSION'), env: ['PGDATA=/data/pg'] }, both, both],
  [{ path: pgdata, command: 'pg_dump postgres://me:pw@other/shop' }, both, both],
  [{ path: pgdata, env: ['PGHOST=other'] }, both, both],
  [{ path: pgdata, command: 'mysqldump blog' }, both, both],
  [{ path: pgdata, second: '/var/lib/mysql' }, both, both],
])('the backups of %j hold %s, and %s', async (options, data, uploads) => {
  const rig = await deployed(options);
  await rig.backUp('data');
  expect([await contents(rig, 'data'), await contents(rig, 'uploads')]).toEqual([data, uploads]);
});

test('the label shoal.backup.replaces is checked', async () => {
  await expect(deployed({ replaces: 'data' })).rejects.toThrow('absolute paths in the container');
  expect(await new BackupsRig().deploy({ command: 'dump', replaces: '/typo' })).toContainEqual(
    expect.stringContaining('names /typo, where the service mounts no volume'),
  );
});

describe('an extra dump', () => {
  test('and the files are each found, and expire apart', async () => {
    const rig = await deployed({ keep: '1' });
    await rig.backUp();
    const seriesOf = (...steps) =>
      rig.jobs
        .filter(({ step, name }) => steps.includes(step) && name === 'data')
        .map(({ series }) => series);
    expect(new Set(seriesOf('forget')).size).toBe(2);
    expect(seriesOf('forget')).toEqual(seriesOf('command', 'pause'));
    const output = await rig.backups.dump(admin, { name: 'data', ref: '' }, admin.signal);
    expect(Buffer.concat(await Array.fromAsync(output)).toString()).toBe('dump of 1');
    rig.hooks.pause = () => Promise.reject(new ShoalError('storageFailed', 'no'));
    await rig.backUp();
    const listed = await rig.backups.snapshots(admin, 'data');
    expect(listed.map(({ Extra }) => Extra)).toEqual([true, undefined, true]);
    expect((await rig.restore()).Snapshot.ID).toMatch(/^2/);
  });

  test('that fails makes the backup fail, which stores the files and expires nothing', async () => {
    const rig = await deployed({ keep: '1' });
    rig.hooks.command = () => Promise.reject(new ShoalError('failedPrecondition', 'exit 1'));
    expect(await rig.backUp()).toMatchObject({
      Failed: true,
      Error: expect.stringMatching(/the files are stored, but the dump is not.*exit 1/),
    });
    expect(await contents(rig, 'data')).toBe('files');
    expect(rig.takeSteps()).not.toContain('forget@n2');
  });
});

test.each([
  ['/data', 'files'],
  ['/data,/uploads', 'files'],
])('a failed dump of %s is a failure, and leaves "%s"', async (replaces, stored) => {
  const rig = await deployed({ replaces, keep: '1' });
  rig.hooks.command = () => Promise.reject(new ShoalError('failedPrecondition', 'exit 1'));
  expect(await rig.backUp()).toMatchObject({
    Failed: true,
    Error: expect.stringMatching(/exit 1/),
  });
  expect(await contents(rig, 'data')).toBe(stored);
  expect(rig.takeSteps()).not.toContain('forget@n2');
});

test('one job loads a dump into all volumes that it replaces, and an undo swaps them all back', async () => {
  const rig = await deployed({ replaces: '/data,/uploads' });
  await rig.backUp();
  rig.takeSteps();
  await rig.restore();
  expect(rig.takeSteps().filter((step) => step !== 'list@n2')).toEqual([
    'stage@n2',
    'swap@n2',
    'swap@n2',
  ]);
  const { load, keepAs, running } = rig.jobs.findLast(({ step }) => step === 'stage');
  expect(running).toEqual(['1@n2']);
  expect(Object.fromEntries(load.paths)).toEqual({ '/data': 'data', '/uploads': 'uploads' });
  expect(load).toMatchObject({ skipsInitScripts: true, companions: [{ name: 'uploads', keepAs }] });
  rig.onCall = (_, { names: [name] }) => {
    const copy = newVolumeCopy({
      name,
      record: { ...rig.volume(name).home, state: CopyState.copyLive },
    });
    return { freeBytes: 1000, copies: [{ copy, replaced: [{ id: keepAs }] }] };
  };
  await rig.api.volumes.undoRestore(admin, { Name: 'data', ID: '', DryRun: false });
  await rig.pass();
  expect(rig.jobs.slice(-2)).toMatchObject([
    { step: 'swap', name: 'data', replacedId: keepAs },
    { step: 'swap', name: 'uploads', replacedId: keepAs },
  ]);
});

test('a dump that fills two volumes names both, and dates both', async () => {
  const rig = await deployed({ replaces: '/data,/uploads' });
  await rig.backUp();
  const { With, Snapshot } = await rig.restore({ Alone: true });
  expect(With).toEqual([{ Name: 'uploads', Snapshot: Snapshot.ID }]);
  expect(rig.volume('uploads').operation.restored.atMs).toBe(Date.parse(Snapshot.Time));
});

test('the plan names the volume that stays, and the backup that is cancelled', async () => {
  const rig = await deployed({ replaces: 'none' });
  await rig.backUp();
  rig.onCall = () => ({ copies: [{ activity: { isBackup: true } }] });
  expect((await rig.restore({ Alone: true, DryRun: true })).Consequences.slice(-2)).toEqual([
    'The same task writes to uploads, which stays as it is.',
    'The running backup is cancelled.',
  ]);
});

test('a recovery is refused once the home has the data, but fills an empty volume', async () => {
  const rig = await deployed({ replaces: 'none' });
  await rig.backUp();
  await expect(rig.restore({ To: 'n2' })).rejects.toThrow('run "shoal volume restore data"');
  await rig.fill('data', { empty: true });
  expect((await rig.restore({ To: 'n2', Alone: true })).OperationID).not.toBe('');
});

test.each([
  [{ Snapshot: 'before-2' }, 'stack rollback --data'],
  [{ Name: 'db' }, 'one of its volumes (data, uploads)'],
  [{ Name: 'data@n9' }, 'has no node n9'],
])('a restore of %j says what was meant', async (fields, text) => {
  await expect((await deployed({})).restore(fields)).rejects.toThrow(text);
});

test('a dump fails if the volume of the log has other files', async () => {
  await using wal = await mkdtempDisposable(join(tmpdir(), 'shoal-wal-'));
  const env = [`POSTGRES_INITDB_WALDIR=${wal.path}/pg`];
  const rig = await deployed({ path: pgdata, second: wal.path, env, command: 'echo pg_dumpall' });
  await rig.backUp();
  const { command } = rig.jobs.find(({ step }) => step === 'command');
  const run = () => spawnSync('sh', ['-c', strictCommand(command)], { encoding: 'utf8' });
  await mkdir(join(wal.path, 'pg'));
  await writeFile(join(wal.path, 'pg/0001'), '');
  expect(run()).toMatchObject({ status: 0, stdout: 'pg_dumpall\n' });
  await writeFile(join(wal.path, 'notes'), '');
  expect(run()).toMatchObject({ status: 1, stderr: expect.stringContaining('beside the log') });
});

test.each(['data', 'uploads'])(
  'a restore of %s does not use stored files of the log',
  async (name) => {
    const env = ['POSTGRES_INITDB_WALDIR=/wal/pg'];
    const rig = await deployed({ path: pgdata, second: '/wal', env, replaces: pgdata });
    await rig.backUp();
    const { task } = rig.view.services()[0].current.spec;
    await rig.deploy({ command: 'pg_dumpall' }, { task });
    const { Consequences } = await rig.restore({ Name: name });
    expect(Consequences).toContainEqual(expect.stringContaining('export uploads --snapshot'));
    expect(rig.jobs.filter(({ step }) => step === 'stage')).toMatchObject([
      { name: 'data', load: { companions: [{ name: 'uploads' }] } },
    ]);
  },
);

test('a load fails if the log lies outside the volumes that it fills', async () => {
  await using root = await mkdtempDisposable(join(tmpdir(), 'shoal-load-'));
  const [data, wal] = ['data', 'wal'].map((name) => join(root.path, name));
  for (const path of [data, `${wal}/pg`]) await mkdir(path, { recursive: true });
  await symlink(`${wal}/pg`, `${data}/pg_wal`);
  const output = (_, command) =>
    command.startsWith('cat /proc')
      ? [Buffer.from(' 0: 00000000:1538 00000000:0000 0A ')]
      : [spawnSync('sh', ['-c', command]).stdout];
  const parts = {
    clock: { nowMs: () => 0 },
    offline: { run: (_run, _signal, work) => work({ id: 'c', stop: async () => {} }) },
    feed: async () => {},
    containers: { output },
  };
  const into = (...paths) => {
    const load = newDumpLoading({ paths: new Map(paths.map((path) => [path, 'v'])) });
    return loadDump(parts, { load, directories: new Map(), read: () => [] }, admin.signal);
  };
  await expect(into(data)).rejects.toThrow(`a part of itself in ${wal}/pg`);
  await into(data, wal);
});

test('uploads for which 0.4.0 stored a dump count as not backed up, until a minute later', async () => {
  const rig = await deployed({ path: pgdata, schedule: '@daily' });
  await rig.pass(120_000);
  const stored = storedBackups(rig.view, 'uploads');
  const { state } = stored;
  rig.fixture.change({
    ops: [stored.put({ ...state, success: { ...state.success, hasFiles: false } })],
  });
  const risks = async () =>
    (await rig.api.risks.list(admin)).filter(({ Kind }) => Kind === 'volume-no-backup');
  expect(await risks()).toMatchObject([
    {
      Cause: expect.stringContaining('no current backup of its files'),
      Remedy: 'run "shoal volume backup uploads"',
    },
  ]);
  expect([...volumeSamples(rig.view)].map(({ labels }) => labels.volume)).not.toContain('uploads');
  rig.takeSteps();
  await rig.pass(600_000);
  expect([rig.takeSteps(), await risks()]).toEqual([['command@n2', 'pause@n2'], []]);
});

test('a dump does not run while the backup of another volume pauses its container', async () => {
  const rig = await deployed({ path: pgdata, schedule: '@daily' });
  rig.hooks.command = rig.hooks.pause = (signal) => rig.clock.sleep(60_000, signal);
  rig.takeSteps();
  await rig.pass(90_000);
  expect(rig.takeSteps()).toEqual(['command@n2']);
  await rig.pass(60_000);
  expect(rig.takeSteps()).toEqual(['pause@n2']);
});
