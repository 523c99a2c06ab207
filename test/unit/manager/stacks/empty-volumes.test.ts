import { expect, it } from 'vitest';
import { volumeNameAt } from '../../../../common/pure/volumes/image-volumes.ts';
import {
  planRestore,
  restoreOps,
} from '../../../../manager/backups/volume-restore/restore-plan.ts';
import { createOp } from '../../../../manager/store/ops.ts';
import { backupRepositoryId } from '../../../../manager/store/tables/backup-repositories.ts';
import {
  newBackupRepository,
  newVolumeCopy,
  newVolumeInventory,
} from '../../../../proto/gen/objects.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const more = { volumes: { a: { name: 'shop_a' }, b: { name: 'shop_b' } } };
const db = {
  volumes: ['a', 'b'].map((source) => ({ type: 'volume', source, target: `/${source}` })),
};
const emptyOf = async (rig, services = { db }) => (await rig.plan(services, more)).EmptyVolumes;

function withRepository() {
  const rig = new ReleasesRig();
  const value = newBackupRepository({ id: backupRepositoryId });
  rig.fixture.change({ ops: [createOp({ kind: 'backupRepository', value })] });
  return rig;
}

it('a plan names only new volumes, and only if there is a repository', async () => {
  expect(await emptyOf(new ReleasesRig())).toBeUndefined();
  const rig = withRepository();
  expect(await emptyOf(rig)).toMatchObject([
    { Name: 'shop_a', NodeID: 'n1' },
    { Name: 'shop_b', NodeID: 'n1' },
  ]);
  await rig.deploy({ db }, more);
  expect(await emptyOf(rig, { db: { ...db, image: 'postgres:2' } })).toEqual([]);
});

it('an empty volume belongs beside the existing data of its service', async () => {
  const rig = withRepository();
  rig.nodeDescription('n2', {
    volumes: newVolumeInventory({ copies: [newVolumeCopy({ name: 'shop_a' })] }),
  });
  expect(await emptyOf(rig)).toEqual([{ Name: 'shop_b', NodeID: 'n2', Held: false }]);
});

it('a plan continues on the node of an interrupted restore', async () => {
  const rig = withRepository();
  const plan = planRestore(rig.view, { name: 'shop_a', to: 'n2' });
  rig.fixture.change({
    ops: restoreOps(rig.view, plan, { id: 'op', snapshot: '1', startedAtMs: 1 }),
  });
  expect(await emptyOf(rig)).toMatchObject([{ OperationID: 'op', Held: true }, { NodeID: 'n2' }]);
});

it("a plan names each replica's volume of a well-known image, unless the path is mounted", async () => {
  const cache = { image: 'redis:7', deploy: { replicas: 2 } };
  const volumes = [{ type: 'volume', source: 'a', target: '/var/lib/postgresql/data' }];
  expect(
    await emptyOf(withRepository(), { cache, db: { image: 'postgres:17', volumes } }),
  ).toMatchObject([
    { Name: volumeNameAt('shop_cache.1', '/data'), NodeID: 'n1' },
    { Name: volumeNameAt('shop_cache.2', '/data'), NodeID: 'n2' },
    { Name: 'shop_a' },
  ]);
});

it('a plan names a host path without data, with the node of its service', async () => {
  const rig = withRepository();
  rig.hostPaths = { n2: { '/srv/a': 'files' } };
  const volumes = ['/srv/a', '/srv/b'].map((source) => ({
    type: 'bind',
    source,
    target: source,
    bind: { create_host_path: true },
  }));
  expect(await emptyOf(rig, { db: { volumes } })).toEqual([
    { Name: '/srv/b', NodeID: 'n2', Held: false },
  ]);
});
