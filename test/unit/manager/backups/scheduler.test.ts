// The leader's scheduled and requested backups, their retention and their problems.
import { volumeFindings } from '../../../../manager/reports/problems/volumes.ts';
import { describe, expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { volumeSamples } from '../../../../manager/reports/metrics/volume-samples.ts';
import { NodeState, Table } from '../../../../proto/gen/objects.ts';
import { closeFrame, closeReason } from '../../../../proto/streams/frames.ts';
import { admit } from '../../../lib/manager/admission.ts';
import { admin, BackupsRig, operator } from '../../../lib/manager/backups-rig.ts';
import { volumeSpec } from '../../../lib/manager/homes-rig.ts';
import { putValue } from '../../../lib/manager/store-fixture.ts';
import { removeServiceChange } from '../../../../manager/controlapi/services/service.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const hourly = { schedule: '@hourly' };
const fails = (code, message) => () => Promise.reject(new ShoalError(code, message));

/** A cluster with a repository, and the service `db` with the volume `data` on n2. */
async function setUp(labels, options?) {
  const rig = new BackupsRig();
  await rig.setRepository();
  rig.nodeState('n3', NodeState.nodeDown);
  await rig.deploy(labels, options);
  rig.nodeState('n3', NodeState.nodeReady);
  rig.takeSteps();
  return rig;
}

const messages = (rig) => rig.problems().map(({ Kind, Message }) => `${Kind}: ${Message}`);

describe('a schedule', () => {
  test('runs on the home at each time, with only the password of that volume', async () => {
    const rig = await setUp(hourly);
    await rig.pass(hourMs - 1);
    expect(rig.takeSteps()).toEqual([]);
    await rig.pass(hourMs + 1);
    expect(rig.takeSteps()).toEqual(['pause@n2', 'pause@n2']);
    const [check, job] = rig.jobs;
    expect(job.repository.location).toBe('s3:host/bucket/volume-data');
    expect(job.repository.password).not.toBe(check.repository.password);
    expect((await rig.api.volumes.inspect(admin, 'data', {})).LastBackup).toMatchObject({
      Time: '2026-01-01T02:00:00Z',
    });
  });

  test('makes up missed times once, and repeats none after a leader change', async () => {
    const rig = await setUp(hourly);
    await rig.changeLeader(5.5 * hourMs);
    expect(rig.takeSteps()).toEqual(['pause@n2']);
    await rig.changeLeader();
    await rig.pass(29 * minuteMs);
    expect(rig.takeSteps()).toEqual([]);
  });

  test('starts again a backup that a leader change has cut off', async () => {
    const rig = await setUp(hourly);
    rig.hooks.pause = (signal) => rig.clock.sleep(minuteMs, signal);
    await rig.pass(hourMs + 1000);
    await rig.changeLeader();
    await rig.pass(minuteMs);
    expect(rig.takeSteps()).toEqual(['pause@n2', 'pause@n2']);
    expect(rig.volume().backups).toMatchObject({
      failures: 0,
      success: { snapshot: expect.stringMatching(/^1/) },
    });
  });

  test('retries with backoff, also across leaders, and is a problem until it succeeds', async () => {
    const rig = await setUp({ schedule: '0 1 * * *' });
    rig.hooks.pause = fails('permissionDenied', 'wrong password');
    await rig.pass(hourMs + 3 * minuteMs);
    expect(rig.takeSteps()).toHaveLength(3);
    await rig.changeLeader();
    await rig.pass(4 * minuteMs - 1);
    expect(rig.takeSteps()).toEqual([]);
    const failed = 'backup-failed: the backup of volume data failed: node n2: wrong password';
    expect(messages(rig)).toEqual([failed]);
    await rig.pass(hourMs);
    expect(messages(rig)).toEqual([
      failed,
      'backup-overdue: the backup of volume data is overdue since 2026-01-01T01:00:00Z; there is none yet',
    ]);
    const series = () =>
      Array.from(volumeSamples(rig.view, rig.fixture.wallMs), ({ labels }) => labels);
    const findings = volumeFindings({ view: rig.view, nowMs: rig.fixture.wallMs });
    expect(findings.map(({ kind }) => kind)).toEqual(['backup-failed', 'backup-overdue']);
    expect(series()).toEqual([]);
    rig.hooks = {};
    await rig.pass(hourMs);
    expect(messages(rig)).toEqual([]);
    expect(series()).toContainEqual({ volume: 'data' });
  });

  test('is no problem once the data is lost and no service uses it', async () => {
    const rig = await setUp({ schedule: '0 1 * * *' });
    rig.hooks.pause = fails('permissionDenied', 'wrong password');
    await rig.pass(hourMs + minuteMs);
    const [{ home }] = rig.view.rows(Table.volumes);
    const value = { ...home, vanishedAtMs: 1 };
    rig.fixture.change({ ops: [putValue('data', { kind: 'volumeHome', value })] });
    expect(messages(rig).join()).toContain('backup-failed');
    rig.fixture.change(removeServiceChange(rig.view, rig.view.services()[0].id));
    expect(messages(rig).join()).not.toContain('backup-failed');
  });

  test("stores a command's output apart from its error, until a backup succeeds", async () => {
    const rig = await setUp(hourly);
    const error = 'the backup command exited with code 1';
    rig.hooks.pause = fails('failedPrecondition', `${error}: denied`);
    await rig.pass(hourMs + 1000);
    expect(rig.volume().backups).toMatchObject({ error: `node n2: ${error}`, output: 'denied' });
    expect(messages(rig)).toEqual([expect.stringContaining(`${error}: denied`)]);
    rig.hooks = {};
    await rig.pass(5 * minuteMs);
    expect(rig.volume().backups).toMatchObject({ error: '', output: '' });
  });

  test('runs three backups at a time', async () => {
    const rig = await setUp(hourly);
    for (const name of ['va', 'vb', 'vc']) await rig.deploy(hourly, { name, mounts: [name] });
    rig.hooks.pause = (signal) => rig.clock.sleep(minuteMs, signal);
    await rig.pass(hourMs);
    expect(rig.takeSteps()).toHaveLength(3);
    await rig.pass(minuteMs);
    expect(rig.takeSteps()).toHaveLength(1);
  });

  test('waits for a restore to end', async () => {
    const rig = await setUp(hourly);
    await rig.backUp();
    rig.hooks.stage = (signal) => rig.clock.sleep(1.5 * hourMs, signal);
    await rig.restore();
    await rig.pass(1.6 * hourMs);
    expect(rig.takeSteps()).toEqual(['pause@n2', 'list@n2', 'stage@n2', 'swap@n2', 'pause@n2']);
  });

  test('ends with its label, and so do its problems', async () => {
    const rig = await setUp(hourly);
    await rig.deploy({});
    await rig.pass(3 * hourMs);
    expect([rig.takeSteps(), messages(rig)]).toEqual([[], []]);
  });

  test('that cannot work is a warning and a problem', async () => {
    const rig = new BackupsRig();
    expect(await rig.deploy(hourly)).toEqual([expect.stringContaining('has a repository')]);
    const unhomed = { name: 'web', mounts: ['/srv/cache'], replicas: 2 };
    expect(await rig.deploy(hourly, unhomed)).toEqual([expect.stringContaining('no local volume')]);
    expect(messages(rig)).toEqual([
      'backup-failed: volume data has a backup schedule, but the cluster has no backup repository',
      'backup-failed: service web has a backup schedule, but writes to no local volume, so nothing is backed up',
    ]);
  });

  test('that an older release stored has no effect', async () => {
    const rig = await setUp({});
    rig.createOld('old', { labels: { 'shoal.backup.schedule': '* * * * *' } });
    await rig.deploy({ schedule: '* * * * *' }, { name: 'old', image: 'db:2' });
    await rig.pass(5 * minuteMs);
    expect(rig.takeSteps()).toEqual([]);
  });
});

describe('a requested backup', () => {
  test.each([
    ['an unreachable repository', 'node n2: cannot reach the repository'],
    ['a home that is down', 'node n2 is down'],
  ])('reports %s, and is not retried', async (_, error) => {
    const rig = await setUp({});
    rig.hooks.pause = fails('unavailable', 'cannot reach the repository');
    if (error.endsWith('down')) rig.nodeState('n2', NodeState.nodeDown);
    await rig.backUp();
    await rig.pass(minuteMs);
    const status = await rig.backups.status(operator, 'data');
    expect(status).toMatchObject({ Requested: 1, Served: 1, Failed: true, Error: error });
    rig.takeSteps();
    await rig.pass(hourMs);
    expect(rig.takeSteps()).toEqual([]);
  });

  test.each([
    [1, { Failed: false }],
    [11, { Failed: true, Error: 'node n2: the session ended (given up after 11 attempts)' }],
  ])('starts again when the session of its node ends, %i times', async (count, outcome) => {
    const rig = await setUp({});
    const error = new ShoalError('unavailable', 'the session ended', {
      fields: { isCutOff: true },
    });
    let left = count;
    rig.hooks.pause = async (signal) => {
      await rig.clock.sleep(minuteMs, signal);
      if (left-- > 0) throw closeReason(closeFrame(error).subarray(5));
    };
    await rig.backUp();
    await rig.pass((count + 2) * minuteMs);
    expect(await rig.backups.status(operator, 'data')).toMatchObject({ Served: 1, ...outcome });
  });

  test('is not served by one that began before the request', async () => {
    const rig = await setUp({});
    rig.hooks.pause = (signal) => rig.clock.sleep(minuteMs, signal);
    await rig.backUp();
    await rig.backUp();
    await rig.pass(minuteMs);
    expect(rig.volume().backups).toMatchObject({ requested: 2, served: 1 });
    await rig.pass(minuteMs);
    expect(rig.volume().backups.served).toBe(2);
  });

  test('needs a repository and a home', async () => {
    await expect(new BackupsRig().backUp()).rejects.toThrow('has no backup repository');
    await expect((await setUp({})).backUp('other')).rejects.toThrow('volume other has no home');
  });

  test('runs the command in the running task', async () => {
    const rig = await setUp({ replaces: '/m0', command: ' pg_dumpall | gzip ' });
    await rig.backUp();
    const job = { step: 'command', taskId: rig.live('db').id, command: 'pg_dumpall | gzip' };
    expect(rig.jobs).toContainEqual(expect.objectContaining(job));
    await rig.deploy({ replaces: '/m0', command: 'pg_dumpall' }, { replicas: 0 });
    expect((await rig.backUp()).Error).toContain('service db has no running task');
  });
});

describe('the mode stop', () => {
  test('stops the tasks only for the second pass', async () => {
    const rig = await setUp({ mode: 'stop', keep: '3' });
    expect(await rig.backUp()).toMatchObject({ Served: 1, Failed: false });
    expect(rig.takeSteps()).toEqual(['warm@n2', 'stopped@n2', 'forget@n2']);
    expect(rig.jobs.slice(1, 3)).toMatchObject([
      { running: ['1@n2'] },
      { running: [], warmSnapshotId: 'warm' },
    ]);
    expect(rig.running('db')).toEqual(['1@n2']);
  });

  test('is finished once by the next leader', async () => {
    const rig = await setUp({ mode: 'stop' });
    rig.hooks.stopped = (signal) => rig.clock.sleep(minuteMs, signal);
    await rig.backUp();
    await rig.changeLeader();
    await rig.pass(10 * minuteMs);
    expect(rig.takeSteps()).toEqual(['warm@n2', 'stopped@n2', 'stopped@n2']);
    expect([rig.volume().backups.served, rig.running('db')]).toEqual([1, ['1@n2']]);
  });

  test('starts the tasks again when the second pass hangs', async () => {
    const rig = await setUp({ mode: 'stop' });
    rig.hooks.stopped = (signal) => rig.clock.sleep(9 * hourMs, signal);
    await rig.backUp();
    await rig.pass(hourMs);
    expect(messages(rig)).toEqual([expect.stringContaining('stopped for too long')]);
    expect(rig.running('db')).toEqual(['1@n2']);
  });
});

describe('the retention', () => {
  const applied = async (rig) => {
    await rig.backUp();
    return rig.jobs.at(-1).keep?.last ?? 'all';
  };
  const denied = { code: 'permissionDenied' };

  test('keeps all by default, and only an admin sets the first limit on snapshots', async () => {
    const rig = await setUp(hourly);
    expect(await applied(rig)).toBe('all');
    await expect(rig.deploy({ keep: '9' }, { as: operator })).rejects.toThrow(
      'lowering shoal.backup.keep from all to 9 needs the admin role, because it removes backups of volume data',
    );
    await rig.deploy({ keep: '9' });
    expect(await applied(rig)).toBe(9);
  });

  test('is raised by an operator, but not lowered by any request', async () => {
    const rig = await setUp({ keep: '5' }, { as: operator });
    await expect(rig.deploy({ keep: '4' }, { as: operator })).rejects.toMatchObject(denied);
    await rig.deploy({ keep: '7' }, { as: operator });
    expect(await applied(rig)).toBe(7);
    await expect(rig.deploy({}, { as: operator, rollback: true })).rejects.toMatchObject(denied);
    const other = { as: operator, name: 'other' };
    await expect(rig.deploy({ keep: '1' }, other)).rejects.toMatchObject(denied);
    rig.remove('db');
    await expect(rig.deploy({ keep: '1' }, { as: operator })).rejects.toMatchObject(denied);
    await rig.deploy({ keep: '7' }, { as: operator });
    await rig.deploy({}, { as: operator });
    await expect(rig.deploy({ keep: '1' }, { as: operator })).rejects.toMatchObject(denied);
    expect(await applied(rig)).toBe(7);
  });

  test('is not lowered by a label that no admin has set, as after an automatic rollback', async () => {
    const rig = await setUp({ keep: '7' });
    await rig.backUp();
    rig.remove('db');
    const spec = volumeSpec('db', { labels: { 'shoal.backup.keep': '1' } });
    const change = admit(rig.view, { kind: 'create', id: 'unchecked', spec });
    // Only the service is created: the other operations would lower the stored retention.
    rig.fixture.change({ ...change, ops: change.ops.slice(0, 1) });
    await rig.deploy({ keep: '1' }, { image: 'db:2' });
    expect(await applied(rig)).toBe(7);
  });

  test('spares the snapshots from before the volume was lost', async () => {
    const rig = await setUp({ keep: '1' });
    await rig.backUp();
    await rig.deploy({ keep: '1' }, { replicas: 0 });
    await rig.pass(minuteMs);
    rig.fixture.change({});
    rig.copy('n2', 'data', undefined);
    await rig.deploy({ keep: '1' });
    await rig.backUp();
    const [first, firstForget, second, secondForget] = rig.jobs.flatMap((job) => job.series ?? []);
    expect([firstForget, secondForget]).toEqual([first, second]);
    expect(second).not.toBe(first);
  });
});

test.each([
  [{ schedule: 'daily' }, 'shoal.backup.schedule="daily" must be five fields'],
  [{ schedule: '0 0 30 2 *' }, 'never fires'],
  [{ keep: '0' }, 'shoal.backup.keep="0" must be a number of snapshots'],
  [{ mode: 'freeze' }, 'must be pause, stop or command'],
  [{ mode: 'command' }, 'needs the label shoal.backup.command'],
])('refuses the labels %j', async (labels, message) => {
  await expect(new BackupsRig().deploy(labels)).rejects.toThrow(message);
});

test('warns of a command that its mode never runs', async () => {
  expect(await new BackupsRig().deploy({ mode: 'Stop', command: 'true' })).toEqual([
    'label shoal.backup.command has no effect with shoal.backup.mode=stop',
  ]);
});

describe('a backup is no problem and no failure', () => {
  test.each([
    ['after --cancel', 'stop', (rig) => rig.api.volumes.cancel(admin, 'data', 'backup')],
    [
      'after the removal of its service',
      'pause',
      (rig) => rig.fixture.change(removeServiceChange(rig.view, 'db')),
    ],
  ])('%s', async (_, mode, cancel) => {
    const rig = await setUp({ schedule: '@daily', mode });
    const { promise, reject } = Promise.withResolvers();
    rig.hooks.warm = rig.hooks.pause = () => promise;
    await rig.pass(24 * hourMs);
    await cancel(rig);
    reject(new ShoalError('storageFailed', 'it has ended'));
    rig.hooks = {};
    await rig.pass();
    expect([messages(rig), rig.volume().backups.failures]).toEqual([[], 0]);
    await rig.pass(2 * hourMs);
    expect(messages(rig)).toEqual([]);
  });

  test('and the command that waits for it learns that nothing was stored', async () => {
    const rig = await setUp({ mode: 'stop' });
    await rig.backUp();
    const { promise, resolve } = Promise.withResolvers();
    rig.hooks.warm = () => promise;
    await rig.backUp();
    await rig.api.volumes.cancel(admin, 'data', 'backup');
    resolve();
    await rig.pass();
    const status = await rig.backups.status(operator, 'data');
    expect(status).toMatchObject({ Served: 2, Failed: true, Error: 'it was cancelled' });
    expect(await rig.backUp()).toMatchObject({ Served: 3, Failed: false, Error: '' });
  });
});
