import { expect, it } from 'vitest';
import { optionsChecksum } from '../../../../common/pure/volumes/volume-options.ts';
import { newVolumeInventory } from '../../../../proto/gen/objects.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

it('refuses new driver_opts for a volume that exists, also after the removal of its stack', async () => {
  const rig = new ReleasesRig();
  const db = { volumes: [{ type: 'volume', source: 'data', target: '/data' }] };
  const using = (device, name = 'shop_data') => ({
    volumes: { data: { name, driver_opts: { type: 'nfs', device } } },
  });
  const errors = async (more) =>
    (await rig.plan({ db: { ...db, image: 'db:2' } }, more)).Errors.map(({ Message }) => Message);
  await rig.deploy({ db }, using(':/a'));
  const checksum = optionsChecksum(Object.entries({ device: ':/a', type: 'nfs' }));
  const devices = {
    deviceVolumes: ['shop_data'],
    deviceOptions: new Map([['shop_data', checksum]]),
  };
  rig.nodeDescription('n1', { volumes: newVolumeInventory(devices) });
  const refusal = [expect.stringContaining('set "name: shop_data-2"')];
  expect(await errors(using(':/b'))).toEqual(refusal);
  expect(await errors({ volumes: { data: { name: 'shop_data' } } })).toEqual(refusal);
  expect(await errors({ volumes: { data: { name: 'shop_data', external: true } } })).toEqual([]);
  expect(await errors(using(':/a'))).toEqual([]);
  expect(await errors(using(':/b', 'shop_data-2'))).toEqual([]);
  await rig.api.stacks.remove(rig.caller, 'shop', false, { spared: [] });
  rig.run(60_000);
  expect(await errors(using(':/a'))).toEqual([]);
  expect(await errors(using(':/b'))).toEqual(refusal);
});
