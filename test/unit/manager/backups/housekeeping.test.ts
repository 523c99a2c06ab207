import { expect, test } from 'vitest';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { admin, BackupsRig } from '../../../lib/manager/backups-rig.ts';

const hourMs = 3_600_000;
const fails = (code, message) => () => Promise.reject(new ShoalError(code, message));

async function setUp(labels = { schedule: '@daily', keep: '7d' }) {
  const rig = new BackupsRig();
  await rig.setRepository();
  await rig.deploy(labels);
  return rig;
}

test('a manual backup does not stand in for the scheduled one that becomes due while it runs', async () => {
  const rig = await setUp();
  await rig.changeLeader(23.95 * hourMs);
  rig.hooks.pause = (signal) => rig.clock.sleep(hourMs / 10, signal);
  await rig.backUp();
  await rig.pass(hourMs / 4);
  expect(rig.jobs.filter(({ step }) => step === 'pause').map(({ isManual }) => isManual)).toEqual([
    true,
    false,
  ]);
});

test('housekeeping that fails is a note, and a problem after two days', async () => {
  const rig = await setUp();
  rig.hooks.forget = fails('tooBusy', 'the cause');
  const reason = expect.stringContaining('the cause');
  expect(await rig.backUp()).toMatchObject({ Failed: false, Error: '', NotPruned: reason });
  await rig.changeLeader(47 * hourMs);
  expect(rig.problems()).toEqual([]);
  await rig.changeLeader(2 * hourMs);
  expect(rig.problems()).toMatchObject([{ Message: reason }]);
  rig.hooks = {};
  expect((await rig.backUp()).NotPruned).toBeUndefined();
  expect(rig.problems()).toEqual([]);
});

test('append-only storage is never more than a note', async () => {
  const rig = await setUp();
  rig.isAppendOnly = true;
  await rig.backUp();
  await rig.changeLeader(100 * hourMs);
  expect((await rig.backUp()).NotPruned).toBe('the storage is append-only');
  expect(rig.problems()).toEqual([]);
});

test.each([
  ['all', undefined, 3],
  ['1', 'diskFull', 3],
  ['1', 'conflict', 1],
  ['1', 'unavailable', 0],
])(
  'with keep=%s, three backups with the error %s prune %d times, and expire nothing',
  async (keep, code, expected) => {
    const rig = await setUp({ keep });
    const steps = [];
    rig.hooks = {
      pause: code && fails(code, 'failed'),
      prune: () => steps.push('prune'),
      forget: () => steps.push('forget'),
    };
    for (const _ of [1, 2, 3]) {
      await rig.backUp();
      await rig.pass(20_000);
    }
    expect(steps).toEqual(Array.from({ length: expected }, () => 'prune'));
  },
);

test('the retention is told the last verified snapshot while newer ones are unchecked', async () => {
  const rig = await setUp({ keep: '1', schedule: '40 * * * *' });
  await rig.backUp();
  await rig.pass(1.75 * hourMs);
  const jobs = rig.jobs.filter(({ step }) => step === 'forget');
  expect(jobs.map(({ verifiedId }) => verifiedId[0])).toEqual(['1', '1', '2']);
});

test("the cluster's backups outside its schedule are manual, and replace no scheduled one", async () => {
  const rig = new BackupsRig();
  const kinds = () =>
    rig.jobs
      .splice(0)
      .filter(({ step }) => step === 'storeFile')
      .map(({ isManual }) => isManual);
  await rig.pass(60_000);
  await rig.setRepository({ ClusterSchedule: '@hourly' });
  await rig.pass(60_000);
  await rig.deploy({});
  kinds();
  await rig.backUp();
  await rig.pass(57 * 60_000);
  expect(kinds()).toEqual([true]);
  rig.hooks.storeFile = (signal) => rig.clock.sleep(120_000, signal);
  await rig.backups.requestCluster(admin);
  await rig.pass(hourMs / 4);
  expect(kinds()).toEqual([true, false]);
});
