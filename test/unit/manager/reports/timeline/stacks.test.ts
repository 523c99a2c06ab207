import { expect, test } from 'vitest';

import { context } from '../../../../lib/manager/control-rig.ts';
import { ReleasesRig } from '../../../../lib/manager/releases-rig.ts';

test("a stack's name selects its services and its releases", async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ web: {}, db: {} });
  await rig.finish(await rig.start({ wiki: {} }, { name: 'docs' }));
  const entriesOf = async (service) => (await rig.api.timeline(context, { service })).Entries;
  const all = await entriesOf('');
  const own = await entriesOf('shop');
  expect(new Set(own.map(({ Service }) => Service))).toEqual(new Set(['', 'shop_web', 'shop_db']));
  const releases = (entries) => entries.filter(({ Kind }) => Kind === 'release');
  expect(releases(own)).toEqual(releases(all).filter(({ Message }) => Message.includes('shop')));
  expect(releases(own).length).toBeLessThan(releases(all).length);
  await expect(entriesOf('shpo')).rejects.toMatchObject({ code: 'notFound' });
});
