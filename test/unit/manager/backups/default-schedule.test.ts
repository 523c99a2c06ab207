// The repository's schedule for volumes without their own, and first backups.
import { expect, test } from 'vitest';

import { admin, BackupsRig } from '../../../lib/manager/backups-rig.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const Schedule = '0 3 * * *';
const backedUp = (rig) =>
  rig.jobs
    .splice(0)
    .filter(({ step }) => ['pause', 'stopped', 'command', 'storeFile'].includes(step))
    .map(({ name }) => name ?? 'cluster');
const keepOf = async (rig, name) => (await rig.backups.status(admin, name)).Keep;

test('backs up new data after a minute, then the state that knows it, then on schedule', async () => {
  const rig = new BackupsRig();
  await rig.setRepository({ Schedule });
  await rig.pass(2 * minuteMs);
  await rig.deploy({});
  await rig.pass(hourMs);
  expect(backedUp(rig)).toEqual(['cluster']);
  await rig.fill('data');
  await rig.pass(2 * minuteMs);
  expect(backedUp(rig)).toEqual(['data', 'cluster']);
  await rig.pass(hourMs);
  expect(backedUp(rig)).toEqual([]);
  await rig.pass(hourMs);
  expect(backedUp(rig).toSorted()).toEqual(['cluster', 'data']);
});

test('a manual backup replaces the early first one, but not the scheduled one', async () => {
  const rig = new BackupsRig();
  await rig.deploy({});
  await rig.fill('data');
  await rig.setRepository({ Schedule });
  await rig.pass(1000);
  await rig.backUp();
  expect(backedUp(rig)).toContain('data');
  await rig.pass(hourMs);
  expect(backedUp(rig)).not.toContain('data');
  await rig.pass(3 * hourMs);
  expect(backedUp(rig)).toContain('data');
});

test('fills a new location without waiting for the schedule', async () => {
  const rig = new BackupsRig();
  await rig.deploy({ schedule: '@weekly' });
  await rig.fill('data');
  for (const Location of ['s3:host/one', 's3:host/two']) {
    await rig.setRepository({ Location, Schedule });
    await rig.pass(2 * minuteMs);
    expect(backedUp(rig).toSorted()).toEqual(['cluster', 'data']);
  }
});

test('repeats a backup during which the location changed', async () => {
  const rig = new BackupsRig();
  await rig.setRepository();
  await rig.deploy({});
  rig.hooks.pause = () => rig.setRepository({ Location: 's3:host/two' });
  await rig.backUp();
  expect(rig.repositories.get('s3:host/two/volume-data').snapshots).not.toEqual([]);
});

test('stops tasks only at the scheduled time', async () => {
  const rig = new BackupsRig();
  await rig.setRepository({ Schedule, ClusterSchedule: '' });
  await rig.deploy({ mode: 'stop' });
  await rig.fill('data');
  await rig.pass(2 * hourMs);
  expect(backedUp(rig)).toEqual([]);
  await rig.pass(hourMs + minuteMs);
  expect(backedUp(rig)).toEqual(['data']);
});

test('says what it covers and what it leaves out', async () => {
  const rig = new BackupsRig();
  const paths = ['/srv/pg', '/var/log', '/dev/ttyUSB0', '/run/a.sock', '/mnt', '/media'];
  const labels = { 'shoal.volumes.paths': paths.join(','), 'shoal.volumes': 'shared' };
  await rig.deploy({}, { labels, mounts: [...paths.slice(0, -1), '/media:ro', 'conf', 'both'] });
  await rig.deploy({ schedule: 'none' }, { name: 'cache', mounts: ['cached', 'both'] });
  for (const name of [...paths, 'cached', 'both']) await rig.fill(name);
  await rig.fill('conf', { isOnlyShipped: true });
  const { Default } = await rig.setRepository({ Location: '/mnt/backups', Schedule });
  const system = 'it belongs to the operating system';
  expect(
    Object.fromEntries(Default.Volumes.map((one) => [one.Name, one.LeftOut ?? one.Services])),
  ).toEqual({
    '/srv/pg': ['db'],
    both: ['cache', 'db'],
    '/var/log': system,
    '/dev/ttyUSB0': system,
    '/run/a.sock': system,
    '/mnt': 'it holds the backup repository',
    '/media': 'no service writes to it',
    conf: 'it has no data of its own yet',
    cached: 'its service has shoal.backup.schedule=none',
  });
  rig.remove('cache');
  await rig.pass(hourMs);
  expect(backedUp(rig).toSorted()).toEqual(['/srv/pg', 'both', 'cluster']);
});

test("needs no location later, and leaves the cluster's own schedule alone", async () => {
  const rig = new BackupsRig();
  const set = async (fields) => {
    await rig.backups.setRepository(admin, fields);
    const { Default, Cluster, Environment } = await rig.backups.repository(admin);
    return [Default?.Schedule, Cluster.Schedule, ...Environment];
  };
  await expect(set({ Schedule })).rejects.toThrow('no backup repository yet: give a location');
  await rig.setRepository({ Schedule, Environment: { KEY: 'x' } });
  await expect(set({ Schedule: 'often' })).rejects.toThrow('the schedule must be five fields');
  await expect(set({ Keep: '0' })).rejects.toThrow('--keep must be');
  expect(await set({ Schedule: '@daily' })).toEqual(['@daily', '@daily', 'KEY']);
  expect(await set({ ClusterSchedule: '@hourly' })).toEqual(['@daily', '@hourly', 'KEY']);
  expect(await set({ Schedule: '' })).toEqual([undefined, '@hourly', 'KEY']);
});

test('sets and lowers the retention only of volumes without their own', async () => {
  const rig = new BackupsRig();
  await rig.setRepository({ Schedule, Keep: '30d' });
  const labels = {
    plain: {},
    dump: { command: 'x' },
    own: { schedule: '@daily' },
    year: { keep: '1y' },
  };
  for (const [name, backup] of Object.entries(labels)) {
    await rig.deploy(backup, { name, mounts: [name] });
    await rig.fill(name);
  }
  await rig.pass(hourMs);
  const kept = () => Promise.all(Object.keys(labels).map((name) => keepOf(rig, name)));
  expect(await kept()).toEqual(['30d', '30d', 'all', '1y']);
  rig.remove('year');
  const { Warnings } = await rig.setRepository({ Keep: '7d' });
  expect(Warnings).toEqual([expect.stringContaining('removes the snapshots that 7d does not')]);
  expect(await kept()).toEqual(['7d', '7d', 'all', '7d,1y']);
});
