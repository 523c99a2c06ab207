// The backups of each node's copy of a per-node or device volume.
import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { removeNodeChange } from '../../../../manager/controlapi/nodes/node.ts';
import { isLive } from '../../../../manager/store/task-state.ts';
import { newVolumeCopy, newVolumeInventory, Table } from '../../../../proto/gen/objects.ts';
import {
  newRestartPolicy,
  NodeAvailability,
  RestartCondition,
  MountType,
  newContainerSpec,
  newMount,
} from '../../../../proto/gen/specs.ts';
import { backupProblems } from '../../../../manager/reports/problems/backup-problems.ts';
import { admin, BackupsRig } from '../../../lib/manager/backups-rig.ts';

const minuteMs = 60_000;
// A stop must not depend on the restart policy.
const everywhere = {
  spec: { mode: { mode: { kind: 'global', value: {} } } },
  task: { restart: newRestartPolicy({ condition: RestartCondition.restartNone }) },
};
const problemsOf = (rig) => backupProblems(rig.view, rig.clock.wallMs());
const listed = async (rig) =>
  (await rig.backups.repository(admin)).Default.Volumes.map(({ Name, LeftOut }) => LeftOut ?? Name);

/** A global service on n2 and n3, whose copies have data. */
async function withCopies(labels = {}, level?) {
  const rig = new BackupsRig(level);
  await rig.setRepository({ Schedule: '0 3 * * *', ClusterSchedule: '', Keep: '7d' });
  rig.takeSteps();
  await rig.deploy(labels, everywhere);
  for (const id of ['n2', 'n3']) {
    rig.nodeDescription(id, { levelMax: 8 });
    rig.copy(id, 'data', {});
  }
  await rig.pass(2 * minuteMs);
  return rig;
}

const liveTasks = (rig) => rig.tasks(rig.serviceNamed('db').id).filter(isLive);

/** Runs `work` while `step` takes as long as a stop. Returns the nodes whose task was replaced. */
async function replacedDuring(rig, step, work) {
  const before = liveTasks(rig).map(({ id }) => id);
  rig.hooks[step] = (signal) => rig.clock.sleep(1500, signal);
  await Promise.all([work(), rig.pass(10_000)]);
  expect(rig.running('db')).toHaveLength(2);
  return liveTasks(rig).flatMap(({ id, nodeId }) => (before.includes(id) ? [] : nodeId));
}

test('backs up, checks and expires each copy on its node, in its own repository', async () => {
  const rig = await withCopies({ keep: '3' });
  expect(new Set(rig.takeSteps())).toEqual(
    new Set(['forget@n2', 'forget@n3', 'pause@n2', 'pause@n3']),
  );
  const jobs = rig.jobs.filter(({ step }) => step === 'pause');
  expect(jobs).toMatchObject([
    { name: 'data', ofCopy: true },
    { name: 'data', ofCopy: true },
  ]);
  expect(jobs[0].repository.password).not.toBe(jobs[1].repository.password);
  expect(await listed(rig)).toEqual(['data@n2', 'data@n3']);
  expect(await rig.backups.status(admin, 'data@n3')).toMatchObject({
    Keep: '3',
    Verification: { State: 'verified' },
  });
  expect((await rig.backups.snapshots(admin, 'data')).map(({ Node }) => Node)).toEqual([
    'n2',
    'n3',
  ]);
  const [volume] = await rig.api.volumes.list(admin, { measure: false });
  expect(volume).toMatchObject({ Policy: 'per-node', LastBackup: { Size: 0 } });
  await rig.deploy({ keep: '2' }, everywhere);
  expect((await rig.backups.status(admin, 'data@n3')).Keep).toBe('2');
});

test('a request takes all copies or the named one, also of a service that has opted out', async () => {
  const rig = await withCopies({ schedule: 'none' });
  expect(rig.takeSteps()).toEqual([]);
  expect((await rig.backups.request(admin, 'data')).Requests).toEqual({
    'data@n2': 1,
    'data@n3': 1,
  });
  await rig.pass();
  await rig.backUp('data@n3');
  expect(rig.takeSteps().filter((one) => one.startsWith('pause'))).toEqual([
    'pause@n2',
    'pause@n3',
    'pause@n3',
  ]);
});

test('stores nothing while a manager of the last release is in the cluster', async () => {
  expect(await listed(await withCopies({}, 7))).toEqual([]);
});

test('the mode stop stops only the task on the copy', async () => {
  const rig = await withCopies({ mode: 'stop' });
  expect(await replacedDuring(rig, 'stopped', () => rig.backups.request(admin, 'data@n2'))).toEqual(
    ['n2'],
  );
  expect(rig.takeSteps()).toEqual(['warm@n2', 'stopped@n2', 'forget@n2']);
});

test("a task's copies are backed up and restored as a set, apart from those of other nodes", async () => {
  const rig = await withCopies({ mode: 'stop' });
  await rig.deploy({ mode: 'stop' }, { ...everywhere, mounts: ['data', 'wal'] });
  for (const id of ['n2', 'n3']) rig.copy(id, 'wal', {});
  await rig.pass();
  expect((await rig.backups.request(admin, 'data@n2')).With).toEqual(['wal@n2']);
  await rig.pass();
  expect((await rig.restore({ Name: 'data@n2' })).With).toMatchObject([{ Name: 'wal@n2' }]);
  expect(rig.takeSteps().slice(-4)).toEqual(['stage@n2', 'stage@n2', 'swap@n2', 'swap@n2']);
});

test('restores a copy on its node', async () => {
  const rig = await withCopies();
  await expect(rig.restore()).rejects.toThrow('name data@n2');
  const request = { Name: 'data@n3', Snapshot: '', To: '', DryRun: false };
  expect(await replacedDuring(rig, 'swap', () => rig.backups.restore(admin, request))).toEqual([
    'n3',
  ]);
  expect(rig.jobs.at(-1)).toMatchObject({ step: 'swap', nodeId: 'n3', name: 'data', ofCopy: true });
  expect(rig.volume()).toBeUndefined();
  expect(rig.view.rows(Table.incidents)).toMatchObject([{ record: { name: 'data@n3' } }]);
});

test("a failure is a problem until the node is removed, and another node can get that node's data", async () => {
  const rig = await withCopies();
  rig.hooks.pause = () => Promise.reject(new ShoalError('storageFailed', 'no space'));
  await rig.backUp('data@n3');
  expect(problemsOf(rig)).toMatchObject([{ Kind: 'backup-failed', Volume: 'data@n3' }]);
  rig.fixture.change(removeNodeChange(rig.view, 'n3', true));
  await rig.pass();
  expect(problemsOf(rig)).toEqual([]);
  await expect(rig.restore({ Name: 'data@n3' })).rejects.toThrow('recover data@n3 --to NODE');
  await rig.restore({ Name: 'data@n3', To: 'n1' });
  expect(rig.takeSteps().slice(-2)).toEqual(['stage@n1', 'swap@n1']);
  expect(rig.jobs.at(-1).repository.location).toContain('data-n3');
});

test("backs up a local device unless it is the system's, and restores it where the volume is missing", async () => {
  const rig = new BackupsRig();
  await rig.setRepository({ Schedule: '@daily', ClusterSchedule: '' });
  const localDevices = new Map([
    ['files', '/srv/files'],
    ['logs', '/var/log'],
  ]);
  const mounts = [...localDevices].map(([source, device]) => {
    const volumeDriverOptions = new Map(Object.entries({ type: 'none', o: 'bind', device }));
    return newMount({ type: MountType.volume, source, target: `/${source}`, volumeDriverOptions });
  });
  await rig.deploy({}, { task: { container: newContainerSpec({ image: 'db:1', mounts }) } });
  rig.nodeDescription('n2', { levelMax: 8, volumes: newVolumeInventory({ localDevices }) });
  await rig.pass(2 * minuteMs);
  expect(await listed(rig)).toEqual(['files@n2', 'it belongs to the operating system']);
  await rig.restore({ Name: 'files', To: 'n3' });
  expect(rig.jobs.at(-1)).toMatchObject({
    step: 'stage',
    nodeId: 'n3',
    isDevice: true,
    options: mounts[0].volumeDriverOptions,
  });
});

test("a service's copies take turns", async () => {
  const rig = await withCopies();
  rig.takeSteps();
  rig.hooks.pause = (signal) => rig.clock.sleep(5000, signal);
  await rig.backups.request(admin, 'data');
  await rig.pass(20_000);
  expect(rig.takeSteps()).toEqual(['pause@n2', 'forget@n2', 'pause@n3', 'forget@n3']);
});

test("a restore that the node's check refuses stops no task and swaps nothing", async () => {
  const rig = await withCopies();
  rig.hooks.checkSwap = () => Promise.reject(new ShoalError('failedPrecondition', 'it has files'));
  const restore = () => expect(rig.restore({ Name: 'data@n3' })).rejects.toThrow('has files');
  expect(await replacedDuring(rig, 'swap', restore)).toEqual([]);
  expect(rig.steps.slice(-2)).toEqual(['stage@n3', 'discard@n3']);
});

test('no task stops on a paused node', async () => {
  const rig = await withCopies({ mode: 'stop' });
  rig.nodeSpec('n2', { availability: NodeAvailability.pause });
  expect((await rig.backUp('data@n2')).Error).toContain('node n2 is paused');
});

test('a request takes a copy whose first write its node has not reported yet', async () => {
  const rig = new BackupsRig();
  await rig.setRepository({});
  await rig.deploy({}, everywhere);
  for (const id of ['n1', 'n2', 'n3']) {
    rig.nodeDescription(id, { levelMax: 8 });
    rig.copy(id, 'data', { empty: id !== 'n2' });
  }
  await rig.pass();
  rig.onCall = (id) => {
    const copies = [{ copy: newVolumeCopy({ name: 'data', empty: id === 'n1' }) }];
    return { copies };
  };
  const { Requests } = await rig.backups.request(admin, 'data');
  expect(Requests).toEqual({ 'data@n2': 1, 'data@n3': 1 });
});
