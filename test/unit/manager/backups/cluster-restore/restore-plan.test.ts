import { expect, test } from 'vitest';

import { ShoalError } from '../../../../../common/pure/errors.ts';
import {
  newVolume,
  newVolumeHome,
  newTaskStatus,
  TaskState,
} from '../../../../../proto/gen/objects.ts';
import { volumeSpec } from '../../../../lib/manager/homes-rig.ts';
import { RestoreRig } from '../../../../lib/manager/restore-rig.ts';
import { putValue } from '../../../../lib/manager/store-fixture.ts';
import { createOp } from '../../../../../manager/store/ops.ts';

const like = (pattern) => expect.stringMatching(pattern);

async function deployed(services = { db: { volumes: ['data'] } }) {
  const rig = new RestoreRig();
  await rig.deployWith(services);
  return rig;
}

test('the plan lists each part, and what does not come back', async () => {
  const rig = await deployed({ db: { volumes: ['data', 'logs'], on: 'node.role==worker' } });
  rig.service(
    'cache',
    volumeSpec('cache', { mounts: ['pages', '/srv/x', '/var/run/docker.sock'] }),
  );
  rig.backUp('data');
  await rig.backUpState();
  expect(await rig.planRestore()).toMatchObject({
    Parts: [
      { Kind: 'state', Name: '2 services, 2 nodes', Snapshot: '22222222' },
      { Kind: 'secrets' },
      { Kind: 'certificates' },
      { Name: 'data', Snapshot: '11111111', Time: like(/^2026-01-01/), Size: 1024 },
      { Name: 'logs', Snapshot: undefined },
    ],
    Missing: [
      like(/^volume logs has no backup.*--from empty/),
      like(/pages of cache is per-node/),
      like(/srv\/x of cache/),
    ],
    Warnings: expect.arrayContaining([like(/shop_db .* node.role==worker/)]),
    Refusals: [],
  });
});

test("the plan names the command that restores each node's copy", async () => {
  const rig = await deployed({ db: {} });
  rig.service('cache', volumeSpec('cache', { mounts: ['pages'] }));
  for (const nodeName of ['n1', 'n2']) {
    const value = newVolume({ id: `pages@${nodeName}`, home: newVolumeHome({ nodeName }) });
    rig.fixture.change({ ops: [createOp({ kind: 'nodeCopy', value })] });
  }
  rig.backUp('pages@n1');
  await rig.backUpState();
  expect((await rig.planRestore()).Missing).toEqual([
    like(/"shoal volume recover pages@n1 --to NODE --from backup --snapshot 11111111"$/),
    'volume pages of n2 starts empty, and has no backup',
  ]);
});

test.for([
  [undefined, 'has no backups of Shoal'],
  [[], '"shoal volume recover NAME --to NODE --from backup"'],
  [new ShoalError('permissionDenied', 'no key'), 'the password does not open the backups'],
  [new ShoalError('unavailable', 'cannot reach the repository'), 'cannot reach'],
])('a location whose state is %s is refused', async ([cluster, message]) => {
  const rig = new RestoreRig();
  rig.folders = { cluster };
  await expect(rig.planRestore()).rejects.toThrow(message);
});

test('a damaged state offers the one before', async () => {
  const rig = new RestoreRig();
  await rig.backUpState();
  await rig.backUpState({ bytes: rig.folders.cluster[0].bytes.subarray(0, 200) });
  await expect(rig.planRestore()).rejects.toThrow(/22222222.*damaged.*--snapshot 11111111/);
  expect((await rig.planRestore({ snapshot: '1' })).Snapshot).toBe('11111111');
  await expect(rig.planRestore({ snapshot: 'f' })).rejects.toThrow('has no snapshot f');
});

test('the state of a newer, empty cluster is passed over, and two with services need a choice', async () => {
  const rig = await deployed();
  const empty = new RestoreRig();
  await empty.backUpState();
  await rig.backUpState();
  await rig.backUpState({ series: 'c2', bytes: empty.folders.cluster[0].bytes });
  const plan = await rig.planRestore();
  expect(plan.Snapshot).toBe('11111111');
  expect(plan.Warnings).toContainEqual(like(/another cluster, in snapshot 22222222/));
  await rig.backUpState({ series: 'c2' });
  await expect(rig.planRestore()).rejects.toThrow(/--snapshot 11111111.*--snapshot 33333333/);
});

test('a snapshot of another series is named and never taken', async () => {
  const rig = await deployed();
  rig.backUp('data', { series: 'earlier' });
  await rig.backUpState();
  expect((await rig.planRestore()).Missing).toEqual([like(/--from backup --snapshot ID/)]);
  rig.backUp('data', { sizeBytes: 10 });
  rig.backUp('data', { series: 'later' });
  const { Parts, Warnings } = await rig.planRestore();
  expect(Parts.at(-1).Snapshot).toBe('33333333');
  expect(Warnings.slice(0, 2)).toEqual([like(/far smaller/), like(/newer snapshot, 44444444/)]);
});

test('a snapshot from before a migration names the job', async () => {
  const depends_on = { migrate: { condition: 'service_completed_successfully', required: true } };
  const rig = await deployed({ db: { volumes: ['data'] }, migrate: {}, app: { depends_on } });
  rig.backUp('data', { timeMs: 1 });
  await rig.backUpState();
  expect((await rig.planRestore()).Warnings).toContainEqual(like(/"shoal job run shop_migrate"/));
});

test('a cluster that still runs and too little disk are refused', async () => {
  const rig = await deployed();
  rig.backUp('data');
  await rig.backUpState();
  const { Refusals } = await rig.planRestore({ answering: [rig.view.node('n1')], freeBytes: 512 });
  expect(Refusals).toEqual([like(/still runs on n1.*--rehearse/), like(/need 1KiB.*512B free/)]);
  const sparse = { freeBytes: 512, measuredBytes: new Map([['data', 512]]) };
  expect((await rig.planRestore(sparse)).Refusals).toEqual([]);
});

test('the anonymous volume of a task of 0.3.0 is named', async () => {
  const rig = await deployed({ db: {} });
  const [task] = rig.view.tasks();
  const value = newTaskStatus({
    state: TaskState.running,
    message: 'started with anonymous volumes at /data',
  });
  rig.fixture.change({ ops: [putValue(task.id, { kind: 'taskStatus', value })] });
  await rig.backUpState();
  expect((await rig.planRestore()).Missing).toEqual([
    like(/^shop_db starts without its data in .data/),
  ]);
});

test("a removable disk and a device are named, and the system's paths are not", async () => {
  const rig = new RestoreRig();
  const mounts = [
    '/run/media/disk',
    '/dev-data',
    '/dev/dri',
    '/etc/timezone:ro',
    '/var/lib/docker',
  ];
  rig.service('app', volumeSpec('app', { mounts }));
  rig.serveVolume('db', { type: 'none', o: 'bind', device: '/srv/db' });
  await rig.backUpState();
  expect((await rig.planRestore()).Missing).toEqual([
    like(/media.disk of app/),
    like(/dev-data of app/),
    like(/srv.db of db/),
  ]);
});

test('the plan of a rehearsal refuses an address of the original', async () => {
  const rig = new RestoreRig();
  rig.nodeDescription('n2', { dataPathAddress: '192.0.2.2' });
  await rig.backUpState();
  await expect(rig.planRestore({ rehearse: true, addresses: ['192.0.2.2'] })).rejects.toThrow(
    '192.0.2.2 is the address of a node of the original',
  );
});
