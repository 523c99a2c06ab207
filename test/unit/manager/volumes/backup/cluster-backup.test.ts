import { expect, test } from 'vitest';
import { ContentsRig } from '../../../../lib/manager/contents-rig.ts';

test('only the leader gets the state and the trees, and the first working holder stores a new image', async () => {
  const rig = new ContentsRig().image('stored', ['leader']).tree('old');
  await rig.backUp();
  const taken = await rig.image('app', ['broken', 'worker', 'leader']).tree('web').backUp();
  expect(taken.snapshot).toBe(rig.location['/b/cluster'][1].id);
  expect(taken.warning).toBeUndefined();
  expect(rig.jobs.filter((job) => !job.includes(' list '))).toEqual([
    'worker storeImage /b/images c',
    'leader storeFile /b/trees c',
    'leader storeFile /b/cluster c',
    'leader housekeeping /b/cluster c',
  ]);
});

test('an image that cannot be stored is a warning, and does not hold up the others', async () => {
  const rig = new ContentsRig()
    .image('lost', [])
    .image('other', ['broken'])
    .image('web', ['worker']);
  expect((await rig.backUp()).warning).toBe(
    "the cluster's state is stored, but image lost:1 is not: no node holds it (and 1 more)",
  );
  expect(rig.jobs).toContain('worker storeImage /b/images c');
});
