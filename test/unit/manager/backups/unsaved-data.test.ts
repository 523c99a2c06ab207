import { expect, test } from 'vitest';

import { refused } from '../../../../common/pure/errors.ts';
import { defaultScheduleView } from '../../../../manager/backups/volumes/default-schedule.ts';
import { backupProblems } from '../../../../manager/reports/problems/backup-problems.ts';
import { BackupsRig, operator } from '../../../lib/manager/backups-rig.ts';
import { volumeSpec } from '../../../lib/manager/homes-rig.ts';

test.each([
  [{ image: 'redis:7' }, {}, 'redis'],
  [{ image: 'valkey/valkey', args: ['--appendonly', 'no'] }, {}, 'valkey'],
  [{ image: 'own', command: ['redis-server'] }, {}, 'redis'],
  [{ image: 'redis', args: ['--appendonly', 'yes'] }, {}, undefined],
  [{ image: 'redis', args: ['sh', '-c', 'redis-server --appendonly "yes"'] }, {}, undefined],
  [{ image: 'redis' }, { command: 'dump', replaces: '/m0' }, undefined],
  [{ image: 'redis', args: ['--save', ''] }, {}, undefined],
  [{ image: 'postgres' }, {}, undefined],
])(
  'a backup of %j with %j that records no save asks for a save by: %s',
  async (fields, labels, client) => {
    const rig = new BackupsRig();
    await rig.setRepository();
    const container = { ...volumeSpec('db').task.container, ...fields };
    await rig.deploy(labels, { task: { container } });
    expect((await rig.backUp()).Unsaved).toEqual(
      client && expect.stringContaining(`"shoal exec db ${client}-cli save"`),
    );
  },
);

test('the remedy names the replica that has the volume', async () => {
  const rig = new BackupsRig();
  await rig.setRepository();
  await rig.deploy({}, { image: 'redis', mounts: ['d{{.Task.Slot}}'], replicas: 2 });
  expect((await rig.backUp('d2')).Unsaved).toContain('"shoal exec db.2 redis-cli save"');
});

/** A Redis whose node asks for a stop if it may, and otherwise reports what the copy lacks. */
async function mute(labels = {}, level?) {
  const rig = new BackupsRig(level);
  await rig.setRepository({ Schedule: '@daily', Keep: '1' });
  await rig.deploy(labels, { image: 'redis' });
  rig.hooks.pause = () => {
    rig.reported = rig.jobs.at(-1).mayStop
      ? { stopReason: 'it is mute' }
      : { unsaved: 'it is mute' };
  };
  rig.hooks.stopped = () => void (rig.reported = { unsaved: '' });
  await rig.fill('data');
  const steps = () => rig.takeSteps().flatMap((one) => /^(.+)@n[^1]/.exec(one)?.[1] ?? []);
  steps();
  return { rig, steps };
}

test('the first backup stops a service that a pause cannot save, and the schedule says so', async () => {
  const { rig, steps } = await mute();
  await rig.pass(61_000);
  expect(steps()).toEqual(['pause', 'warm', 'stopped', 'forget']);
  expect(rig.jobs.find(({ step }) => step === 'stopped').running).toEqual([]);
  const status = await rig.backups.status(operator, 'data');
  expect(status).toMatchObject({ Failed: false, Last: { StopReason: 'it is mute' } });
  expect(defaultScheduleView(rig.view).Volumes).toMatchObject([{ Mode: 'stop' }]);
});

test.each([
  ['the mode pause', { mode: 'pause' }, undefined],
  ['a manager of the last release', {}, 7],
])('with %s the copy is stored, the backup fails, and nothing expires', async (_, ...given) => {
  const { rig, steps } = await mute(...given);
  const { Failed, Error, Last } = await rig.backUp();
  expect([Failed, Last.Snapshot[0], steps()]).toEqual([true, '1', ['pause']]);
  expect(Error).toMatch(/^the snapshot is stored, but lacks .* because it is mute/);
  expect(backupProblems(rig.view, rig.clock.wallMs())).toMatchObject([{ Kind: 'backup-failed' }]);
});

test('only a user repeats a stop that has not saved', async () => {
  const { rig, steps } = await mute({ schedule: '*/10 * * * *' });
  rig.hooks.stopped = () => void (rig.reported = { unsaved: 'it was killed' });
  expect([(await rig.backUp()).Failed, steps()]).toEqual([true, ['pause', 'warm', 'stopped']]);
  await rig.pass(660_000);
  expect(new Set(steps())).toEqual(new Set(['pause']));
  await rig.backUp();
  expect(steps()).toContain('stopped');
});

test('a failed dump stops no task', async () => {
  const { rig, steps } = await mute({ command: 'dump', replaces: '/m0' });
  rig.hooks.command = () => Promise.reject(refused('exit code 1'));
  expect((await rig.backUp()).Error).toContain('exit code 1');
  expect(steps()).toEqual(['command', 'pause']);
});
