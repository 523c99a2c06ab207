import { describe, expect, it } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { volumeSamples } from '../../../../manager/reports/metrics/volume-samples.ts';
import { backupProblems } from '../../../../manager/reports/problems/backup-problems.ts';
import { admin, BackupsRig } from '../../../lib/manager/backups-rig.ts';

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const location = 's3:host/bucket/volume-data';

/** A volume on n2 with one backup. */
async function backedUp(labels = {}) {
  const rig = new BackupsRig();
  await rig.setRepository();
  await rig.deploy(labels);
  await rig.backUp();
  return rig;
}

const problems = (rig) =>
  backupProblems(rig.view, rig.clock.wallMs()).map(({ Kind, Message }) => `${Kind}: ${Message}`);
const stateOf = async (rig) => (await rig.backups.status(admin, 'data')).Verification?.State;
const jobsOf = (rig, step) => rig.jobs.filter((job) => job.step === step);

/** Damages every snapshot, and each new one until a check has rebuilt the index. */
function loseData(rig, fields = {}) {
  const repository = rig.repositories.get(location);
  Object.assign(repository, { hasWrongIndex: true, ...fields });
}

async function outcome(rig, method, request) {
  const lines = Array.fromAsync(await rig.api.backupChecks[method](admin, request, admin.signal));
  await rig.pass(30_000);
  return (await lines).at(-1);
}

describe('the checks of backups', () => {
  it('check a backup at once, and a scheduled one within the hour when the hour is over', async () => {
    const rig = await backedUp({ schedule: '30 0 * * *' });
    expect(await stateOf(rig)).toBe('verified');
    await rig.pass(hourMs / 2);
    await rig.changeLeader(hourMs / 2 - 1000);
    expect(await stateOf(rig)).toBe('pending');
    await rig.pass(1000);
    expect(await stateOf(rig)).toBe('verified');
    expect(jobsOf(rig, 'inspect')).toHaveLength(2);
    expect([...volumeSamples(rig.view)].at(-1).value).toBe(rig.clock.wallMs() / 1000);
  });

  it.each(['pause', 'stop'])(
    'take a backup again that lacks lost data, in the mode %s',
    async (mode) => {
      const rig = await backedUp({ mode, keep: '1' });
      await rig.pass(2 * hourMs);
      loseData(rig);
      rig.takeSteps();
      await rig.backUp();
      // A second stop waits until the task runs again.
      await rig.pass(1000);
      expect(await rig.backups.status(admin, 'data')).toMatchObject({
        Failed: false,
        Last: { Snapshot: expect.stringMatching(/^3/) },
        Verification: { State: 'verified' },
      });
      expect(rig.jobs.findLast((job) => 'pass' in job).withoutParent).toBe(true);
      expect(rig.takeSteps()).not.toContain('housekeeping@n2');
      expect((await rig.backups.snapshots(admin, 'data')).map(({ Damaged }) => Damaged)).toEqual([
        true,
        true,
        undefined,
      ]);
      expect(problems(rig)).toEqual([
        'backup-damaged: the backups of volume data are damaged: 2 other snapshots need data that the storage has lost or corrupted',
      ]);
    },
  );

  it.each([
    ['lost', { hasWrongIndex: true }, /^3/],
    ['corrupt', { corruptFiles: ['data/aa/aa'] }, /^3/],
    ['lost and corrupt', { hasWrongIndex: true, corruptFiles: ['data/aa/aa'] }, /^4/],
  ])(
    'repeat a manual backup over packs that are %s since the last check',
    async (_, damage, id) => {
      const rig = await backedUp();
      Object.assign(rig.repositories.get(location), damage);
      expect(await rig.backUp()).toMatchObject({
        Failed: false,
        Last: { Snapshot: expect.stringMatching(id) },
        Verification: { State: 'verified' },
      });
    },
  );

  it.each(['inspect', 'readData'])('fail a manual backup whose job %s fails', async (job) => {
    const rig = await backedUp();
    rig.hooks[job] = () => Promise.reject(new ShoalError('storageFailed', 'no route'));
    expect(await rig.backUp()).toMatchObject({
      Failed: true,
      Error: expect.stringMatching(/^the new snapshot could not be checked.*no route/),
    });
  });

  it.each([
    [[true], false],
    [[false], true],
    [[false, true], true],
  ])("read the cluster's backup after the quick requests %j: %s", async (requests, reads) => {
    const rig = new BackupsRig();
    await rig.setRepository();
    await rig.resign();
    for (const isQuick of requests) await rig.backups.requestCluster(admin, isQuick);
    await rig.changeLeader();
    expect(await rig.backups.clusterStatus(admin)).toMatchObject({
      Served: requests.length,
      Failed: false,
    });
    expect(jobsOf(rig, 'readData').length > 0).toBe(reads);
  });

  it('fail every backup that append-only storage leaves unrestorable', async () => {
    const rig = await backedUp();
    await rig.pass(2 * hourMs);
    loseData(rig, { refusesRepair: true });
    const failed = {
      Failed: true,
      Error: expect.stringContaining('allow deleting at the storage'),
    };
    expect([await rig.backUp(), await rig.backUp()]).toMatchObject([failed, failed]);
    expect((await outcome(rig, 'repair', { Name: 'data', Remove: ['1aaaaaaa'] })).Error).toContain(
      'allow deleting',
    );
    await rig.setRepository({ Location: 's3:host/other' });
    await rig.backUp();
    expect(problems(rig)).toEqual([]);
  });

  it('find damage between backups, which a repair ends', async () => {
    const rig = await backedUp();
    loseData(rig);
    await rig.pass(dayMs);
    expect(await stateOf(rig)).toBe('damaged');
    await expect(rig.restore()).rejects.toThrow('snapshot 1aaaaaaa is damaged');
    const { Result } = await outcome(rig, 'repair', { Name: 'data' });
    expect(Result).toMatchObject({ Snapshot: expect.stringMatching(/^2/), Damaged: ['1aaaaaaa'] });
    expect(Result.Times).toEqual({ '1aaaaaaa': expect.stringMatching(/^2026-01-01T00:00/) });
    expect((await outcome(rig, 'verify', { name: 'data', ref: '1' })).Error).toContain(
      'snapshot 1aaaaaaa cannot be restored',
    );
    await outcome(rig, 'repair', { Name: 'data', Remove: Result.Damaged });
    expect(problems(rig)).toEqual([]);
    expect((await outcome(rig, 'verify', { name: 'data', ref: '' })).Result).toMatchObject({
      Node: 'n2',
      Damage: '',
    });
  });

  it.each([
    ['the repository', (repository) => (repository.id = 'new')],
    [
      'snapshot 1aaaaaaa',
      (repository) => (repository.snapshots[0] = { ...repository.snapshots[0], id: 'older' }),
    ],
  ])('report that %s has expired, although the next backup is intact', async (what, expire) => {
    const rig = await backedUp();
    await rig.pass(2 * hourMs);
    expire(rig.repositories.get(location));
    await rig.backUp();
    await rig.pass(dayMs);
    expect(problems(rig)).toEqual([expect.stringContaining(`${what} has disappeared`)]);
    await outcome(rig, 'repair', { Name: 'data', Remove: [] });
    expect(problems(rig)).toEqual([]);
  });

  it('end the problem when a lost repository is back', async () => {
    const rig = await backedUp();
    const repository = rig.repositories.get(location);
    rig.repositories.set(location, { ...repository, id: '', snapshots: [] });
    await rig.changeLeader(dayMs);
    expect(await stateOf(rig)).toBe('damaged');
    rig.repositories.set(location, repository);
    await rig.changeLeader(dayMs);
    expect(problems(rig)).toEqual([]);
  });

  it('take an outage for no damage, and report it if it lasts', async () => {
    const rig = await backedUp({ schedule: '0 3 * * *' });
    await rig.pass(2 * hourMs);
    rig.hooks.inspect = () => Promise.reject(new ShoalError('storageFailed', 'no route'));
    await rig.pass(hourMs);
    expect(await rig.backups.status(admin, 'data')).toMatchObject({
      Failed: false,
      Verification: { State: 'pending' },
    });
    expect(problems(rig)).toEqual([]);
    await rig.pass(hourMs);
    expect(problems(rig)).toEqual([expect.stringMatching(/^backup-unverified: .*no route/)]);
    rig.hooks = {};
    await rig.pass(2 * hourMs);
    expect(problems(rig)).toEqual([]);
  });

  it('read every part within 28 days, whoever leads, unless that is turned off', async () => {
    const rig = await backedUp();
    rig.jobs = [];
    for (let week = 0; week < 4; week += 1) await rig.changeLeader(7 * dayMs);
    expect(jobsOf(rig, 'readData').map(({ part, parts }) => `${part}/${parts}`)).toEqual(
      Array.from({ length: 28 }, (_, index) => `${index + 1}/28`),
    );
    await rig.setRepository({ ReadData: false });
    await rig.setRepository();
    await rig.changeLeader(7 * dayMs);
    expect(await rig.backUp()).toMatchObject({ Failed: false, Unread: true });
    expect(jobsOf(rig, 'readData')).toHaveLength(28);
  });

  it('delay no backup', async () => {
    const rig = await backedUp();
    rig.hooks.inspect = rig.hooks.readData = (signal) => rig.clock.sleep(hourMs, signal);
    await rig.changeLeader(dayMs);
    rig.hooks = {};
    expect(await rig.backUp()).toMatchObject({ Served: 2, Verification: { State: 'verified' } });
  });
});
