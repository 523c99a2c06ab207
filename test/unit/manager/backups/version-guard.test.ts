// The managers tell a node which PostgreSQL has to read a volume's new content.
import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { versionGuard } from '../../../../manager/backups/volume-restore/version-guard.ts';
import { newLogBase } from '../../../../proto/gen/backups.ts';
import { newCheckpointCopy, NodeState } from '../../../../proto/gen/objects.ts';
import { newContainerSpec, newMount, MountType } from '../../../../proto/gen/specs.ts';
import { admin, BackupsRig } from '../../../lib/manager/backups-rig.ts';

async function backedUp(image, target = '/var/lib/postgresql') {
  const rig = new BackupsRig();
  await rig.setRepository();
  rig.nodeState('n3', NodeState.nodeDown);
  const mounts = [newMount({ type: MountType.volume, source: 'data', target })];
  await rig.deploy({}, { task: { container: newContainerSpec({ image, mounts }) } });
  rig.nodeState('n3', NodeState.nodeReady);
  await rig.backUp();
  return rig;
}

const guardOf = (rig, step = 'stage') => rig.jobs.findLast((job) => job.step === step).guard;

test('a restore and an import name the version of the service', async () => {
  const rig = await backedUp('postgres:18');
  await rig.restore();
  const query = { name: 'data', overwrite: true };
  await rig.api.volumeArchives.importVolume(admin, query, ReadableStream.from([]));
  const guard = { majors: ['18'], advice: expect.stringContaining('db runs PostgreSQL 18') };
  expect([guardOf(rig), guardOf(rig, 'importVolume')]).toMatchObject([guard, guard]);
});

test('a base of another version is refused before the question', async () => {
  const rig = await backedUp('postgres:18');
  const [snapshot] = rig.repositories.values().flatMap(({ snapshots }) => snapshots);
  snapshot.base = newLogBase({ image: 'postgres:15' });
  await expect(rig.restore({ DryRun: true })).rejects.toThrow(
    'the data is that of PostgreSQL 15, but db runs PostgreSQL 18',
  );
  snapshot.base.image = 'postgres:18.1';
  await expect(rig.restore({ DryRun: true })).resolves.toBeDefined();
});

test('a recovery takes any version once the service is removed, as its advice says', async () => {
  const rig = await backedUp('postgres:18');
  rig.nodeState('n2', NodeState.nodeDown);
  rig.hooks.stage = () => Promise.reject(new ShoalError('failedPrecondition', 'refused'));
  await rig.restore({ To: 'n3' });
  expect(guardOf(rig).advice).toContain('"shoal service rm db"');
  rig.hooks = {};
  await rig.api.removeService(admin, 'db');
  await rig.restore({ To: 'n3' });
  expect([guardOf(rig), rig.volume().home.nodeId]).toEqual([undefined, 'n3']);
});

test("a failed release's return to the old version is not limited", async () => {
  const rig = await backedUp('postgres:18');
  const source = newCheckpointCopy({ id: 'c1', name: 'data' });
  expect(versionGuard(rig.view, 'data', { source, stack: '' })).toBeUndefined();
});

test.each([
  ['an unknown version', 'acme/db:1', undefined],
  ['an image that converts its files', 'postgres:18-upgrade', undefined],
  ['a volume beside the data', 'postgres:18', '/backups'],
])('a restore is not limited for %s', async (_, image, target) => {
  const rig = await backedUp(image, target);
  await rig.restore();
  expect(guardOf(rig)).toBeUndefined();
});
