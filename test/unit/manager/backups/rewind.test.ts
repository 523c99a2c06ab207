// The managers' part of `shoal.backup.rewind`. test/sim/rewind has the node's.
import { describe, expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { formatRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import { backupRepository } from '../../../../manager/backups/rules/backups.ts';
import { afterReport } from '../../../../manager/backups/rules/log-state.ts';
import { rewindTargets } from '../../../../manager/backups/rules/rewind.ts';
import { checkRewind } from '../../../../manager/controlapi/validate/rewind.ts';
import { backupProblems } from '../../../../manager/reports/problems/backup-problems.ts';
import { comebackRemedy } from '../../../../manager/reports/problems/comeback.ts';
import { logProblems } from '../../../../manager/reports/problems/log-problems.ts';
import { putRestore } from '../../../../manager/store/cluster-restore.ts';
import { createOp, homeOf, putOp } from '../../../../manager/store/ops.ts';
import { backupRepositoryId } from '../../../../manager/store/tables/backup-repositories.ts';
import { newBackupSnapshot, newLogShipping } from '../../../../proto/gen/backups.ts';
import * as objects from '../../../../proto/gen/objects.ts';
import { newContainerSpec } from '../../../../proto/gen/specs.ts';
import { admin, BackupsRig } from '../../../lib/manager/backups-rig.ts';
import { volumeSpec } from '../../../lib/manager/homes-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { RestoreRig } from '../../../lib/manager/restore-rig.ts';

const dayMs = 86_400_000;

describe('the key', () => {
  function specOf(rewind, { labels: others = {}, ...container } = {}) {
    const labels = { 'shoal.backup.rewind': rewind, ...others };
    const spec = volumeSpec('db', { labels, task: { container: newContainerSpec(container) } });
    return { ...spec, volumes: { labels: spec.labels } };
  }

  test.each([
    ['59m', {}, 'shoal.backup.rewind'],
    ['367d', {}, 'shoal.backup.rewind'],
    ['7d', { args: ['-c', 'fsync=off'] }, 'runs with fsync=off'],
    ['7d', { command: ['postgres', '--full-page-writes=0'] }, 'runs with full-page-writes=0'],
    ['7d', { args: ['-c', 'wal_level=minimal'] }, 'from starting with wal_level=minimal'],
    ['', { args: ['-c', 'max_replication_slots=0'] }, 'first deploy without both'],
    ['7d', { env: ['POSTGRES_INITDB_WALDIR=/wal'] }, 'without POSTGRES_INITDB_WALDIR'],
    ['7d', { labels: { 'shoal.backup.schedule': 'none' } }, 'needs backups, which'],
    ['7d', { labels: { 'shoal.backup.mode': 'stop' } }, 'needs backups of the files'],
    ['7d', { labels: { 'shoal.backup.command': 'pg_dumpall' } }, 'needs backups of the files'],
  ])('%j is refused with %j', (rewind, fields, message) => {
    expect(() => checkRewind(specOf(rewind, fields), specOf('7d'), true)).toThrow(message);
  });

  test('allows harmless settings, and any without it', () => {
    const args = ['-c', 'fsync=on', '-c', 'max_replication_slots=05'];
    expect(() => checkRewind(specOf('1h', { args }), undefined, false)).not.toThrow();
    const minimal = specOf('', { args: ['-c', 'wal_level=minimal'] });
    expect(() => checkRewind(minimal, specOf(''), false)).not.toThrow();
  });

  test.each(['1d', ''])('is lowered to %j only by an admin', (rewind) => {
    expect(() => checkRewind(specOf(rewind), specOf('7d'), false)).toThrow('needs the admin role');
    expect(() => checkRewind(specOf(rewind), specOf('7d'), true)).not.toThrow();
  });
});

describe('a plan', () => {
  const db = (rewind, target = '/var/lib/postgresql') => ({
    db: {
      volumes: [{ type: 'volume', source: 'data', target }],
      deploy: { labels: rewind && { 'shoal.backup.rewind': rewind } },
    },
  });
  const project = { volumes: { data: { name: 'shop_data' } } };

  test('says that the key needs a location and a PostgreSQL', async () => {
    const rig = new ReleasesRig();
    const warnings = async (services) =>
      (await rig.plan(services, project)).Warnings.map(({ Message }) => Message).join();
    expect(await warnings(db('7d'))).toContain('rewind has no effect until the cluster has a repo');
    expect(await warnings(db('7d'))).not.toContain('except on PostgreSQL');
    expect(await warnings(db('7d', '/files'))).toContain('except on PostgreSQL');
  });

  test('asks before it removes or shortens the key of a log that is shipped', async () => {
    const rig = new ReleasesRig();
    const questions = async (rewind) =>
      (await rig.plan(db(rewind), project)).Questions.map(({ ID }) => ID);
    await rig.deploy(db('7d'), project);
    expect(await questions(undefined)).toEqual([]);
    const spec = objects.newBackupRepositorySpec({ location: '/backups' });
    const value = objects.newBackupRepository({ id: backupRepositoryId, spec });
    rig.fixture.change({ ops: [createOp({ kind: 'backupRepository', value })] });
    expect(await Promise.all([undefined, '1d', '8d'].map(questions))).toEqual([
      ['rewind/db'],
      ['rewind/db'],
      [],
    ]);
  });
});

describe('a report', () => {
  const log = objects.newLogState({ chain: 'a', position: 8, untilMs: 1000, sinceMs: 500 });
  const success = objects.newBackupSuccess({ chain: 'a', atMs: 500 });
  const after = (report, stored = {}, state = {}) =>
    afterReport(
      objects.newBackupState({ log: { ...log, ...stored }, success, ...state }),
      newLogShipping({ ...log, isCurrent: true, ...report }),
      100_000,
    );

  test('is stored once a minute', () => {
    expect(after({ position: 9, untilMs: 60_999 })).toBeUndefined();
    expect(after({ position: 9, untilMs: 61_000 }).log).toMatchObject({
      position: 9,
      sinceMs: 500,
    });
  });

  test('of a restarted node changes neither the end nor the problem', () => {
    const report = { chain: '', position: 0, untilMs: 0, isCurrent: false, error: 'down' };
    expect(after(report, { problem: 'down' })).toBeUndefined();
  });

  test('of a new chain asks for a base, unless the chain has one', () => {
    expect(after({ chain: 'b' })).toMatchObject({ dueAtMs: 100_000, log: { sinceMs: 0 } });
    expect(after({ chain: 'b' }, {}, { dueAtMs: 9000 })).toMatchObject({ dueAtMs: 100_000 });
    expect(after({}, { chain: 'z' })).toMatchObject({ dueAtMs: 0, log: { sinceMs: 500 } });
  });

  test('does not at once ask again for a base that a user has cancelled', () => {
    expect(after({}, {}, { success: undefined, failedAtMs: 99_000 })).toBeUndefined();
  });
});

const stack = { 'com.docker.stack.namespace': 'shop' };
const deploy = (rig, backup) => rig.deploy(backup, { labels: stack });

/** The stack's `db` has PostgreSQL in `data` on n2, and `web` has `uploads`. */
async function shop(prepare?) {
  const rig = new BackupsRig();
  for (const id of ['n1', 'n2', 'n3']) rig.nodeDescription(id, { levelMax: 8 });
  await rig.setRepository({ Schedule: '@yearly', Keep: '2' });
  prepare?.(rig);
  rig.nodeState('n3', objects.NodeState.nodeDown);
  await deploy(rig, { rewind: '7d' });
  await rig.deploy({}, { name: 'web', mounts: ['uploads'], labels: stack });
  rig.nodeState('n3', objects.NodeState.nodeReady);
  await rig.fill('uploads');
  await rig.fill('data', { database: 'PostgreSQL' });
  await rig.pass(10_000);
  return rig;
}

const jobsOf = (rig, step) => rig.jobs.filter((job) => job.step === step);
const bases = (rig) => jobsOf(rig, 'pause').flatMap(({ base }) => base?.chain ?? []);
const problems = (rig) => logProblems(rig.view, rig.clock.wallMs()).map(({ Message }) => Message);

function report(rig, fields) {
  rig.shipping = () => ({ chain: 'a', untilMs: rig.clock.wallMs(), isCurrent: true, ...fields });
}

function loseLocation({ view }) {
  const { id: key, spec } = backupRepository(view);
  const value = { ...spec, otherOwner: 'another cluster' };
  return putOp({ ...homeOf.backupRepositorySpec, key }, { kind: 'backupRepositorySpec', value });
}

describe('the leader', () => {
  test('takes a base at once, after a new chain and after a day', async () => {
    const rig = await shop();
    expect(jobsOf(rig, 'pause').find(({ name }) => name === 'data').base).toMatchObject({
      position: 8,
      image: 'db:1',
    });
    expect(jobsOf(rig, 'forget').find(({ name }) => name === 'data').windowMs).toBe(7 * dayMs);
    await rig.pass(400_000);
    expect(bases(rig)).toEqual(['a']);
    report(rig, { chain: 'b' });
    await rig.pass(10_000);
    expect(bases(rig)).toEqual(['a', 'b']);
    await rig.changeLeader(dayMs - 60_000);
    expect(bases(rig)).toEqual(['a', 'b']);
    await rig.pass(120_000);
    expect(bases(rig)).toEqual(['a', 'b', 'b']);
  });

  test('stores the last report of a home that has died, for the age in status', async () => {
    const rig = await shop();
    await rig.pass(650_000);
    const diedMs = rig.clock.wallMs();
    expect(diedMs - rig.volume().backups.log.untilMs).toBeGreaterThan(30_000);
    rig.nodeState('n2', objects.NodeState.nodeDown);
    await rig.pass(60_000);
    expect(diedMs - rig.volume().backups.log.untilMs).toBeLessThanOrEqual(5000);
    expect(comebackRemedy(rig.view, 'data', rig.clock.wallMs())).toContain('is 1 minute old');
  });

  test('counts a shipped log as a backup without a schedule', async () => {
    const rig = await shop();
    await rig.setRepository({ Schedule: '' });
    await rig.pass(70_000);
    const risks = (await rig.api.risks.list(admin)).filter(
      ({ Kind }) => Kind === 'volume-no-backup',
    );
    expect(risks.map(({ Cause }) => Cause)).toEqual([expect.stringMatching(/^volume uploads /)]);
  });

  test('waits between backups that fail, or that become no base', async () => {
    const rig = await shop();
    const backups = () =>
      rig.jobs.splice(0).filter((job) => job.step === 'pause' && job.name === 'data');
    backups();
    rig.shipping = ({ isUrgent }) => ({ chain: 'b', isCurrent: !isUrgent });
    await rig.pass(170_000);
    expect(backups()).toHaveLength(3);
    rig.hooks.pause = () => Promise.reject(new ShoalError('storageFailed', 'full'));
    await rig.pass(170_000);
    expect(backups().length).toBeLessThanOrEqual(3);
  });

  test('reports a log that is five minutes behind until it is current, also as a new leader', async () => {
    const rig = await shop();
    report(rig, { isCurrent: false, error: 'no route', lagMs: 299_000 });
    await rig.pass(5000);
    expect(problems(rig)).toEqual([]);
    report(rig, { isCurrent: false, error: 'no route', lagMs: 300_000 });
    await rig.pass(5000);
    expect(problems(rig)).toEqual(['the log of volume data is not backed up: no route']);
    report(rig, {});
    await rig.changeLeader();
    expect([problems(rig), bases(rig)]).toEqual([[], ['a']]);
  });

  test.each([
    [
      'it needs fsync',
      (rig) => report(rig, { isCurrent: false, isLasting: true, error: 'it needs fsync' }),
    ],
    ['needs a newer Shoal', (rig) => rig.nodeDescription('n2', { levelMax: 7 })],
  ])('reports at once that %s', async (message, cause) => {
    const rig = await shop();
    cause(rig);
    await rig.pass(5000);
    expect(problems(rig)).toEqual([expect.stringContaining(message)]);
  });

  test('ends the shipping without the key, and repeats that until the slot is dropped', async () => {
    const rig = await shop();
    rig.hooks.shipLog = () => Promise.reject(new ShoalError('failedPrecondition', 'no server'));
    await deploy(rig, {});
    await rig.pass(40_000);
    expect(rig.volume().backups.log).toBeDefined();
    rig.hooks.shipLog = undefined;
    rig.jobs.length = 0;
    await rig.pass(90_000);
    expect(jobsOf(rig, 'shipLog')).toMatchObject([{ name: 'data', ends: true }]);
    expect(rig.volume().backups.log).toBeUndefined();
  });

  test('ships nothing of a copy', async () => {
    const copy = objects.newStackCopy({ sources: ['live'], allowed: ['outbound'], isQuiet: true });
    const value = objects.newStack({ id: 'shop', memory: objects.newStackMemory({ copy }) });
    const rig = await shop(({ fixture }) =>
      fixture.change({ ops: [createOp({ kind: 'stack', value })] }),
    );
    expect([jobsOf(rig, 'shipLog'), problems(rig)]).toEqual([[], []]);
  });

  test.each([
    ['a rehearsal', () => putRestore(objects.newClusterRestore({ rehearsal: true }))],
    ['a lost location', loseLocation],
  ])('ends the shipping in %s', async (_, change) => {
    const rig = await shop();
    rig.fixture.change({ ops: [change(rig)] });
    rig.jobs.length = 0;
    await rig.pass(20_000);
    expect([jobsOf(rig, 'shipLog'), rewindTargets(rig.view)]).toMatchObject([[{ ends: true }], []]);
  });
});

describe('the checks', () => {
  const location = 's3:host/bucket/log-volume-data';
  const ofLog = (rig, step) =>
    jobsOf(rig, step).filter((job) => job.repository.location === location);
  const status = (rig) => rig.backups.status(admin, 'data');
  const damage = (rig) =>
    backupProblems(rig.view, rig.clock.wallMs()).map(({ Message }) => Message);

  function damageLog(rig, fields) {
    const { password } = ofLog(rig, 'inspect')[0].repository;
    const snapshots = [newBackupSnapshot({ id: 'f'.repeat(64) })];
    rig.repositories.set(location, { password, snapshots, ...fields });
  }

  async function outcome(rig, method, request) {
    const lines = Array.fromAsync(await rig.api.backupChecks[method](admin, request, admin.signal));
    await rig.pass(30_000);
    return (await lines).at(-1);
  }

  test('read the log in sevenths, but not for a new snapshot', async () => {
    const rig = await shop();
    await rig.backUp();
    expect(ofLog(rig, 'readData')).toEqual([]);
    await rig.changeLeader(8 * dayMs);
    await rig.pass(10_000);
    expect(ofLog(rig, 'readData').map(({ part, parts }) => `${part}/${parts}`)).toEqual(
      [1, 2, 3, 4, 5, 6, 7, 1].map((part) => `${part}/7`),
    );
  });

  test('show the damage that has failed a verification, until a new base and a repair', async () => {
    const rig = await shop();
    rig.hooks.readLog = () => {
      damageLog(rig, { corruptFiles: ['data/aa/aa'], broken: ['1aaaaaaa'] });
      throw new ShoalError('failedPrecondition', 'a part is damaged');
    };
    expect((await outcome(rig, 'verify', { name: 'data', ref: '' })).Error).toContain('a part is');
    expect(await status(rig)).toMatchObject({ Log: undefined, Verification: { State: 'damaged' } });
    expect(damage(rig)).toEqual([
      `the backups of volume data are damaged: the database's current log is broken; 1 snapshot needs data that the storage has lost or corrupted (in "log")`,
    ]);
    rig.hooks = {};
    await rig.backups.ranges(admin, 'data');
    expect(jobsOf(rig, 'readLog').at(-1).damagedIds).toEqual(['ffffffff']);

    rig.repositories.get(location).broken = [];
    report(rig, { chain: 'b' });
    await rig.pass(15_000);
    expect(await status(rig)).toMatchObject({ Log: {}, Verification: { State: 'verified' } });
    const { Result } = await outcome(rig, 'repair', { Name: 'data' });
    expect(Object.keys(Result.Times)).toEqual(['ffffffff']);
    await outcome(rig, 'repair', { Name: 'data', Remove: Result.Damaged });
    expect(damage(rig)).toEqual([]);
  });

  test('report a lost span, and status still offers the base', async () => {
    const rig = await shop();
    damageLog(rig, { withHole: [rig.volume().backups.success.snapshot] });
    await outcome(rig, 'verify', { name: 'data', ref: '' });
    expect(damage(rig)).toEqual([expect.stringContaining('a part of the log has disappeared')]);
    await rig.pass(600_000);
    rig.nodeState('n2', objects.NodeState.nodeDown);
    expect(comebackRemedy(rig.view, 'data', rig.clock.wallMs())).toMatch(/backup.* 11 minutes old/);
  });
});

describe('a restore', () => {
  const staged = (rig) =>
    Object.fromEntries(jobsOf(rig, 'stage').map(({ name, replay }) => [name, replay?.target.atMs]));

  async function withLostHome() {
    const rig = await shop();
    rig.nodeState('n2', objects.NodeState.nodeDown);
    await rig.pass();
    return rig;
  }

  test('to a time takes back only the database, and names the other volumes', async () => {
    const rig = await shop();
    const { Consequences } = await rig.restore({ At: '2s ago' });
    expect(Consequences).toContain('These volumes stay as they are: uploads.');
    expect(staged(rig)).toStrictEqual({ data: rig.clock.wallMs() - 2000 });
  });

  test('is followed at once by a base, and until then the end of the log is refused', async () => {
    const rig = await shop();
    const commitMs = rig.clock.wallMs() - 1000;
    rig.logEnd = { untilMs: commitMs - 1000 };
    await rig.restore({ At: '2s ago' });
    rig.logEnd = { commitMs, untilMs: commitMs + 1 };
    const latest = () => rig.restore({ At: 'latest', DryRun: true });
    await expect(latest()).rejects.toThrow(
      `To get those writes, run "shoal volume restore data --at ${formatRfc3339(commitMs)}"`,
    );
    report(rig, { chain: 'b' });
    await rig.pass(5000);
    expect(bases(rig)).toEqual(['a', 'b']);
    expect((await latest()).Replay.At).toBe('latest');
  });

  test('takes no base for the chain that it has ended, but waits for the server', async () => {
    const rig = await shop();
    rig.hooks.stage = () => rig.clock.sleep(8000, new AbortController().signal);
    await rig.restore({ At: '2s ago' });
    report(rig, { chain: 'b' });
    await rig.pass(5000);
    report(rig, { chain: 'b', isCurrent: false });
    rig.jobs.length = 0;
    await rig.pass(15_000);
    expect(jobsOf(rig, 'pause')).toEqual([]);
    report(rig, { chain: 'c' });
    await rig.pass(5000);
    expect(bases(rig)).toEqual(['c']);
  });

  test('to the end can be repeated at once', async () => {
    const rig = await shop();
    rig.logEnd = { commitMs: rig.clock.wallMs() - 1000, untilMs: rig.clock.wallMs() };
    await rig.restore({ At: 'latest' });
    expect((await rig.restore({ At: 'latest' })).OperationID).not.toBe('');
  });

  test('of live data without a time replays nothing', async () => {
    const rig = await shop();
    await rig.restore({ Alone: true });
    expect(staged(rig)).toStrictEqual({ data: undefined });
  });

  test('of lost data replays to the end, also after its plan was shown', async () => {
    const rig = await withLostHome();
    const { Snapshot, Replay } = await rig.restore({ To: 'n3', DryRun: true });
    await rig.restore({ To: 'n3', Snapshot: Snapshot.ID, At: Replay.At });
    expect(staged(rig).data).toBe(0);
  });

  test('of lost data names the volumes that keep their newer data', async () => {
    const { Consequences } = await (await withLostHome()).restore({ To: 'n3', DryRun: true });
    expect(Consequences).toContain('These volumes stay as they are: uploads.');
  });

  test('of lost data records the end of the log as the start of its loss', async () => {
    const rig = await withLostHome();
    const untilMs = Date.parse('2026-01-01T00:00:07Z');
    rig.logEnd = { untilMs };
    await rig.restore({ To: 'n3' });
    const losses = rig.view.rows(objects.Table.incidents).map(({ record }) => record);
    expect(losses.find(({ name }) => name === 'data').sinceMs).toBe(untilMs);
  });

  test('of lost data from a named snapshot replays nothing', async () => {
    const rig = await withLostHome();
    await rig.restore({ To: 'n3', Snapshot: rig.volume().backups.success.snapshot });
    expect(staged(rig)).toHaveProperty('data', undefined);
  });

  test.each([{ At: '2s ago' }, {}])('with %j is refused on a node of 0.7.0', async (fields) => {
    const rig = await withLostHome();
    rig.nodeDescription('n3', { levelMax: 7 });
    await expect(rig.restore({ To: 'n3', ...fields })).rejects.toThrow('needs a newer Shoal');
    expect(rig.volume().operation).toBeUndefined();
  });

  test('of the cluster replays to the end', async () => {
    const rig = new RestoreRig();
    await rig.deployWith({ db: { volumes: ['data'] } });
    rig.backUp('data');
    await rig.restore();
    expect(rig.volume('data').operation.replay).toMatchObject({ atMs: 0 });
  });
});
