import { expect, test } from 'vitest';
import { restoreContents } from '../../../../manager/backup/contents.ts';
import { ContentsRig, signal } from '../../../lib/manager/contents-rig.ts';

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
