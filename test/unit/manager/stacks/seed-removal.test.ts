import { expect, it } from 'vitest';
import { seedChange, uploadChange } from '../../../../manager/stacks/files/tree-changes.ts';
import { pendingSeed } from '../../../../manager/volumes/rules/file-trees.ts';
import { newSeed } from '../../../../proto/gen/objects.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const data = {
  service: { volumes: [{ type: 'volume', source: 'data', target: '/data' }] },
  volumes: { data: { name: 'shop_data' } },
};

it('drops pending seeds only together with the volumes', async () => {
  const rig = new ReleasesRig();
  const hash = '1'.repeat(64);
  rig.fixture.change(uploadChange(rig.view, { hash, nodeId: 'n1', wantedAtMs: 1 }));
  rig.fixture.change(seedChange(rig.view, hash, newSeed({ volume: 'shop_data' })));
  await rig.deploy({ db: { ...data.service, deploy: { replicas: 0 } } }, { volumes: data.volumes });
  await rig.api.stacks.remove(rig.caller, 'shop', false);
  expect(pendingSeed(rig.view, 'shop_data')?.id).toBe(hash);
  await rig.api.stacks.remove(rig.caller, 'shop', true);
  expect(pendingSeed(rig.view, 'shop_data')).toBeUndefined();
});

it('lists and drops the seed of a deploy that had no release, unless another service needs it', async () => {
  const rig = new ReleasesRig();
  const hash = '1'.repeat(64);
  rig.fixture.change(uploadChange(rig.view, { hash, nodeId: 'n1', wantedAtMs: 1 }));
  const seeds = { shop_a: 'shop', shop_data: 'shop', shop_b_c: 'shop_b' };
  for (const [volume, stack] of Object.entries(seeds))
    rig.fixture.change(seedChange(rig.view, hash, newSeed({ volume, stack })));
  expect((await rig.api.stacks.get(context, 'shop')).Volumes).toEqual(['shop_a', 'shop_data']);
  await rig.deploy(
    { db: { ...data.service, deploy: { replicas: 0 } } },
    { name: 'other', volumes: data.volumes },
  );
  expect((await rig.api.stacks.remove(rig.caller, 'shop', false)).RemovedVolumes).toEqual([]);
  expect((await rig.api.stacks.remove(rig.caller, 'shop', true)).RemovedVolumes).toEqual([
    'shop_a',
  ]);
  expect(Object.keys(seeds).filter((name) => pendingSeed(rig.view, name))).toEqual([
    'shop_data',
    'shop_b_c',
  ]);
});
