import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { leavingVolumes } from '../../../../manager/volumes/api/leaving-volumes.ts';
import { backupProblems } from '../../../../manager/reports/problems/backup-problems.ts';
import { lostHomeHold } from '../../../../manager/volumes/rules/holds.ts';
import { NodeState } from '../../../../proto/gen/objects.ts';
import { newInspectVolumesResponse } from '../../../../proto/gen/volumes.ts';
import { admin, BackupsRig } from '../../../lib/manager/backups-rig.ts';

const problems = (rig) =>
  backupProblems(rig.view, rig.clock.wallMs()).map(({ Message }) => Message);
const removeHome = (rig) => rig.api.removeNode(admin, 'n2', true);

async function withDeadHome(storageHost) {
  const rig = new BackupsRig();
  await rig.deploy({}, { constraints: ['node.id==n2'] });
  await rig.deploy({});
  rig.reported = { storageHost };
  await rig.setRepository({ Location: '/backups' });
  await rig.backUp();
  rig.nodeState('n2', NodeState.nodeDown);
  await rig.pass(1000);
  return rig;
}

test('a backup on a lost node is named as such until the next one', async () => {
  const rig = await withDeadHome('localhost');
  rig.repositories.clear();
  const place = 'on n2, which is down';
  expect(lostHomeHold(rig.view, rig.volume()).remedy).toContain(place);
  expect(leavingVolumes(rig.view, rig.view.node('n2'))[0].Reason).toContain(place);
  await expect(rig.restore({ To: 'n3' })).rejects.toThrow(place);
  rig.onCall = () => newInspectVolumesResponse({});
  await rig.api.volumes.recover(admin, { name: 'data', node: 'n3', from: 'empty', token: '' });
  await rig.pass(1000);
  expect(await rig.api.volumes.list(admin, {})).toMatchObject([
    { LastBackup: { Unavailable: place } },
  ]);
  expect(problems(rig)).toEqual([expect.stringContaining(place)]);
  await removeHome(rig);
  expect(problems(rig)).toEqual([expect.stringContaining('on n2, which was removed')]);
  await rig.backUp();
  expect(problems(rig)).toEqual([]);
});

test('a directory that the nodes share still restores', async () => {
  const rig = await withDeadHome('localhost');
  await rig.restore({ To: 'n3' });
  await removeHome(rig);
  expect([rig.volume().home.nodeId, problems(rig)]).toEqual(['n3', []]);
});

test('a remote mount is not lost with the node', async () => {
  const rig = await withDeadHome('192.0.2.9');
  await removeHome(rig);
  expect(problems(rig)).toEqual([]);
});

test('a restore names the former home whose disk has the backup', async () => {
  const rig = await withDeadHome('localhost');
  await rig.restore({ To: 'n3' });
  rig.nodeState('n2', NodeState.nodeReady);
  rig.repositories.clear();
  await expect(rig.restore()).rejects.toThrow('went to the disk of n2');
});

test.for([
  ['@daily', 'Shoal tries again'],
  ['', 'run "shoal backup --now"'],
])('a failed backup of the cluster with schedule "%s" says: %s', async ([schedule, remedy]) => {
  const rig = new BackupsRig();
  await rig.setRepository({ ClusterSchedule: schedule });
  rig.hooks.storeFile = () => {
    throw new ShoalError('failedPrecondition', 'the bucket is full');
  };
  await rig.backups.requestCluster(admin, false);
  await rig.pass();
  expect(backupProblems(rig.view, rig.clock.wallMs())).toMatchObject([
    { Kind: 'backup-failed', Remedy: expect.stringContaining(remedy) },
  ]);
});
