import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { admin, BackupsRig } from '../../../lib/manager/backups-rig.ts';

const labels = { 'com.docker.stack.namespace': 'shop' };

/** The stack's `db` writes to `data` and `wal`, and `web` to `uploads`. */
async function shop(ofDb = {}, ofWeb = {}, level?) {
  const rig = new BackupsRig(level);
  await rig.setRepository({ Schedule: '@daily', Keep: '2' });
  await rig.deploy(ofDb, { mounts: ['data', 'wal'], labels });
  await rig.deploy(ofWeb, { name: 'web', mounts: ['uploads'], labels });
  for (const name of ['data', 'wal', 'uploads']) await rig.fill(name);
  rig.jobs.length = 0;
  return rig;
}

const stored = (rig) => rig.jobs.filter(({ step }) => ['pause', 'stopped'].includes(step));
const snapshotsOf = (rig, name) =>
  [...rig.repositories].find(([location]) => location.endsWith(name))[1].snapshots;

test.each([
  [{}, ['data', 'uploads', 'wal']],
  [{ schedule: '@hourly' }, ['data', 'wal']],
  [{ schedule: 'none' }, ['data', 'wal']],
  [{ mode: 'stop' }, ['data', 'wal']],
])('with %j on the site, a backup of the database takes %j', async (ofWeb, names) => {
  const rig = await shop({}, ofWeb);
  expect((await rig.backups.request(admin, 'data')).With.toSorted()).toEqual(names.slice(1));
  await rig.pass();
  const jobs = stored(rig).toSorted((left, right) => left.name.localeCompare(right.name));
  expect(jobs).toMatchObject(names.map((name) => ({ name, set: jobs[0].set, sharesPause: true })));
  expect(jobs[0].partners).toEqual(['wal']);
});

test('a service that stops for its backup stops once for all its volumes', async () => {
  const rig = await shop({ mode: 'stop' }, { schedule: 'none' });
  await rig.backUp();
  const steps = rig.jobs.filter(({ step }) => ['warm', 'stopped'].includes(step));
  expect(steps.map(({ step }) => step)).toEqual(['warm', 'warm', 'stopped', 'stopped']);
  expect(new Set(stored(rig).map(({ set }) => set)).size).toBe(1);
});

test("a failure fails the service's other volume, and no other service's", async () => {
  const rig = await shop();
  await rig.backUp();
  const [, wal] = [...rig.repositories].find(([location]) => location.endsWith('wal'));
  wal.password = 'another';
  await rig.pass(1000);
  await rig.backUp();
  const failures = ['data', 'wal', 'uploads'].map((name) => rig.volume(name).backups.failures);
  expect(failures).toEqual([1, 1, 0]);
});

test('a repeated attempt is another moment', async () => {
  const rig = await shop({}, { schedule: 'none' });
  const errors = [new ShoalError('conflict', 'a container started')];
  rig.hooks.pause = async () => {
    if (errors.length > 0) throw errors.pop();
  };
  await rig.backUp();
  await rig.pass(5000);
  const [first, , second] = stored(rig).map(({ set }) => set);
  expect([second, rig.volume().backups.failures]).toEqual([`${first}.2`, 0]);
});

test('a restore passes over a snapshot without its partner, unless it is told otherwise', async () => {
  const rig = await shop();
  await rig.backUp();
  await rig.backUp();
  snapshotsOf(rig, 'wal').pop();
  const [whole, partial] = await rig.backups.snapshots(admin, 'data');
  expect([whole.Incomplete, partial.Incomplete]).toEqual([undefined, true]);
  expect(await rig.restore({ DryRun: true })).toMatchObject({
    Snapshot: { ID: whole.ID },
    With: [{ Name: 'wal' }],
  });
  await expect(rig.restore({ Snapshot: partial.ID })).rejects.toThrow('or add --alone');
  expect(await rig.restore({ Snapshot: partial.ID, Alone: true })).toMatchObject({ With: [] });
});

test('the second volume keeps the sets that the retention of the first has kept', async () => {
  const rig = await shop({}, { schedule: 'none' });
  await rig.backUp();
  const [first, second] = rig.jobs.filter(({ step }) => step === 'forget');
  expect([first.keptSets, second.keptSets]).toEqual([[], [snapshotsOf(rig, 'data')[0].set]]);
});

test('the retention learns which snapshots lack their partner', async () => {
  const rig = await shop({}, { schedule: 'none' });
  await rig.backUp();
  snapshotsOf(rig, 'wal').pop();
  await rig.backUp();
  const job = rig.jobs.findLast(({ step, name }) => step === 'forget' && name === 'data');
  expect(job.incompleteIds).toEqual(['1aaaaaaa']);
});

test('with a manager of the last release, volumes are restored only one by one', async () => {
  const rig = await shop({}, {}, 7);
  await rig.backUp();
  await expect(rig.restore()).rejects.toThrow('"shoal cluster upgrade", or add --alone');
  expect(await rig.restore({ Alone: true })).toMatchObject({ With: [] });
});

test("a service that turns out to need a stop leaves another's backup, and has not failed", async () => {
  const rig = await shop();
  rig.stopReasons = { uploads: 'it is mute' };
  expect(await rig.backUp()).toMatchObject({ Failed: false, Served: 1 });
  expect(rig.jobs.filter(({ name }) => name === 'uploads')).toMatchObject([{ step: 'pause' }]);
  expect(rig.volume('uploads').backups.failures).toBe(0);
  await rig.backUp('uploads');
  expect(rig.steps.join()).toContain('stopped@');
  expect((await rig.backups.request(admin, 'data')).With).toEqual(['wal']);
});
