import { expect, test } from 'vitest';
import { clusterTarget, storedBackups } from '../../../../manager/backups/rules/backups.ts';
import { newBackupSnapshot } from '../../../../proto/gen/backups.ts';
import { newBackupSuccess } from '../../../../proto/gen/objects.ts';
import { ContentsRig } from '../../../lib/manager/contents-rig.ts';

test('only the leader gets the state and the trees, and the first working holder stores a new image', async () => {
  const rig = new ContentsRig().image('stored', ['leader']).tree('old');
  await rig.backUp();
  const taken = await rig.image('app', ['broken', 'worker', 'leader']).tree('web').backUp();
  expect(taken.snapshot).toBe(rig.location['/b/cluster'][1].id);
  expect(taken.warning).toBeUndefined();
  const jobs = rig.jobs.filter((job) => !job.includes(' list '));
  // Trees and images are stored concurrently, before the state.
  expect([...jobs.slice(0, 2).toSorted(), ...jobs.slice(2)]).toEqual([
    'leader storeFile /b/trees c',
    'worker storeImage /b/images c',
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

test("only the cluster's own trees and images expire, once no stored state can need them", async () => {
  const dayMs = 86_400_000;
  const rig = new ContentsRig().tree('web');
  await rig.backUp();
  const stored = storedBackups(rig.store.view, clusterTarget);
  rig.store.change({
    ops: [stored.put({ ...stored.state, success: newBackupSuccess({ atMs: rig.clock.wallMs() }) })],
  });
  await rig.clock.advance(5 * dayMs);
  const aged = (id, days, fields = {}) =>
    newBackupSnapshot({
      id,
      fileName: id,
      series: 'c',
      timeMs: rig.clock.wallMs() - days * dayMs,
      ...fields,
    });
  rig.location['/b/cluster'].push(
    aged('of 0.3.0', 20),
    aged('of another cluster', 5, { series: 'd', needs: 'x.shared' }),
  );
  const kept = [
    aged('early', 19),
    aged('shared', 5),
    aged('foreign', 5, { series: 'd' }),
    aged('recent', 1),
  ];
  rig.location['/b/images'].push(aged('unused', 5), ...kept);
  rig.location['/b/trees'].push(aged('unused', 5));
  await rig.backUp();
  expect(rig.location['/b/images']).toEqual(kept);
  expect(rig.location['/b/trees'].map(({ bytes }) => String(bytes))).toEqual(['web']);
});
