import { expect, test } from 'vitest';
import { restoreContents } from '../../../../../manager/backups/cluster-restore/contents.ts';
import { pushChange } from '../../../../../manager/images/pushed/pushed-image.ts';
import { restoreFindings } from '../../../../../manager/reports/problems/cluster-restore.ts';
import { newImageVersion } from '../../../../../proto/gen/objects.ts';
import { RestoreRig } from '../../../../lib/manager/restore-rig.ts';
import { ContentsRig, signal } from '../../../../lib/manager/contents-rig.ts';

/** A cluster that has the state and the location of a lost one. */
async function afterLoss() {
  const lost = new ContentsRig().image('app', ['worker']).tree('web');
  await lost.backUp();
  return new ContentsRig(lost.location).image('app', ['gone']).tree('web', 'gone');
}

test('trees and images come back once, without a write to the location', async () => {
  const rig = await afterLoss();
  expect(await restoreContents(rig.parts, signal)).toEqual([]);
  expect(await restoreContents(rig.parts, signal)).toEqual([]);
  expect([...rig.archives.values()]).toEqual(['web']);
  expect(rig.jobs.toSorted()).toEqual([
    'leader dump /b/trees',
    'leader list /b/images',
    'leader list /b/trees',
    'leader loadImage /b/images',
  ]);
});

test('every node reads an image that none can pass on', async () => {
  const rig = await afterLoss();
  rig.canSend = false;
  expect(await restoreContents(rig.parts, signal)).toMatchObject([
    { name: 'app:1', error: 'node broken: restic is not installed' },
  ]);
  expect(rig.jobs.filter((job) => job.includes('loadImage'))).toHaveLength(2);
});

test('what the location lacks differs from what cannot be read now', async () => {
  const rig = await afterLoss();
  Object.assign(rig.location, { '/b/trees': [], '/b/images': undefined });
  expect(await restoreContents(rig.parts, signal)).toMatchObject([
    { name: 'app:1', services: ['app'], isLacking: false, error: 'node leader: no answer' },
    { name: 'web:/conf', services: ['web'], isLacking: true },
  ]);
});

test.for(['a', 'b'])(
  'a service waits for a lacking image until a deploy pushes image %s',
  async (digit) => {
    const rig = new RestoreRig();
    const deploy = async (id, holder) => {
      const version = newImageVersion({ imageId: `sha256:${id.repeat(64)}`, holders: [holder] });
      rig.fixture.change(pushChange(rig.view, { id: 'i', tag: 'app:1', version }));
      await rig.deployWith({ app: {} }, 'start');
      await rig.pass();
    };
    await deploy('a', 'n2');
    rig.missing = [{ kind: 'image', name: 'app:1', services: ['shop_app'], isLacking: true }];
    await rig.restore();
    await rig.pass();
    expect(rig.started).toEqual([]);
    expect(restoreFindings(rig)[0].remedy).toContain('"shoal deploy"');
    await deploy(digit, 'new');
    expect([rig.started.length, restoreFindings(rig)]).toEqual([1, []]);
  },
);
