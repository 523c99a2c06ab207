import { expect, it } from 'vitest';
import { newVolumeCopy, newVolumeInventory, NodeState } from '../../../../proto/gen/objects.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const volumes = { data: { name: 'shop_data' } };
const app = { volumes: [{ type: 'volume', source: 'data', target: '/files' }] };

async function deployed() {
  const rig = new ReleasesRig();
  await rig.deploy({ app }, { volumes });
  const { Contents } = await rig.api.stacks.get(rig.caller.context, 'shop');
  const remove = async (withVolumes, resumed?) => {
    const removal = await rig.api.stacks.remove(rig.caller, 'shop', withVolumes, { resumed });
    rig.run();
    return removal;
  };
  return { rig, remove, resume: (withVolumes) => remove(withVolumes, Contents) };
}

it('removes a stack that the first request never reached', async () => {
  const { resume } = await deployed();
  expect(await resume(false)).toMatchObject({ Services: ['app'], KeptVolumes: ['shop_data'] });
});

it.each(['deployed again', 'updated'])('leaves a stack that was %s', async (how) => {
  const { rig, remove, resume } = await deployed();
  if (how === 'updated') rig.scale(rig.named('app').id, 0);
  else await remove(false).then(() => rig.deploy({ app }, { volumes }));
  await expect(resume(true)).rejects.toThrow('was deployed or changed after its removal began');
  expect(await rig.api.stacks.get(rig.caller.context, 'shop')).toMatchObject({
    Services: [{ Name: 'app' }],
    Releases: how === 'updated' ? [{ Number: 1 }] : [{ Number: 2 }, { Number: 1 }],
  });
});

it('reports a volume as removed only once it is gone', async () => {
  const { rig, remove, resume } = await deployed();
  await remove(false);
  expect(await resume(true)).toMatchObject({ RemovedVolumes: [], KeptVolumes: ['shop_data'] });
  rig.hostPaths = { n1: {} };
  await remove(true);
  expect(await resume(true)).toMatchObject({ RemovedVolumes: ['shop_data'], KeptVolumes: [] });
});

it('says that a volume stays because its node is down', async () => {
  const { rig, remove } = await deployed();
  rig.nodeState('n1', NodeState.nodeDown);
  expect((await remove(true)).Warnings).toContainEqual(
    expect.stringContaining('n1 is down; repeat'),
  );
});

it('keeps a copy that the removal of the home has kept', async () => {
  const { rig, remove, resume } = await deployed();
  await remove(false);
  rig.hostPaths = { n1: {} };
  await rig.api.volumes.remove(rig.caller.context, { name: 'shop_data', node: '', token: '' });
  const copies = [newVolumeCopy({ name: 'shop_data' })];
  rig.nodeDescription('n1', { volumes: newVolumeInventory({ copies }) });
  expect(await resume(true)).toMatchObject({
    RemovedVolumes: [],
    Warnings: [expect.stringContaining('"shoal volume rm --node" deletes it')],
  });
});
