// Shows that a full disk is logged once and reported on request, and that its recovery is logged
// once too.
import { expect, test } from 'vitest';
import { limits } from '../../../../common/pure/limits.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { DiskWatch } from '../../../../node/daemon/disk-watch.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

test('being short and having room again are each logged once, and refused as long as it lasts', async () => {
  const disk = new MemoryDisk({ random: seededRandom(1), capacityBytes: 0 });
  const log = new KeptLog();
  const watch = new DiskWatch({ disk, clock: new VirtualClock(), log, path: '/' });
  expect(watch.refusal()).toBeUndefined();
  await watch.poll();
  await watch.poll();
  expect(watch.freeBytes).toBe(0);
  expect(watch.refusal()).toMatchObject({
    code: 'diskFull',
    message: expect.stringContaining('no space left on the device that holds /') as unknown,
  });
  disk.setCapacity(limits.diskFreeBytesAmple);
  await watch.poll();
  await watch.poll();
  expect(watch.refusal()).toBeUndefined();
  expect(log.lines.map(({ level, message }) => [level, message])).toEqual([
    ['error', 'the disk is nearly full: changes are refused'],
    ['info', 'disk space has recovered: changes are accepted again'],
  ]);
});
