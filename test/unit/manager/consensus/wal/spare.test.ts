// Shows that the log does not depend on side effects of preparing the spare segment, and rejects an
// invalid spare file.
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../../common/pure/random.ts';
import type { WriteAheadLog } from '../../../../../manager/consensus/wal/log.ts';
import { entryAt, openLog } from '../../../../lib/manager/consensus.ts';
import { MemoryDisk } from '../../../../lib/fakes/memory-disk.ts';
import { VirtualClock } from '../../../../lib/fakes/virtual-clock.ts';

describe('the next segment', () => {
  it('is made anew when a file of another length stands in its place', async () => {
    for (const bytes of [0, 512, 2 * 64 * 512]) {
      const disk = new MemoryDisk({ random: seededRandom(1) });
      await disk.makeDirectory('/raft/wal');
      await using file = await disk.open('/raft/wal/spare.tmp', 'create');
      await file.truncate(bytes);
      const log = await openLog(disk);
      for (let index = 1; log.segmentNames.length < 2; index += 1) {
        await log.append([{ kind: 'entries', entries: [entryAt(index)] }]);
      }
      await log.close();
      expect((await openLog(disk.crash(), { entropySeed: 2 })).lastIndex).toBe(log.lastIndex);
    }
  });

  it('that finds the disk full leaves no file open, however often it is tried', async () => {
    const disk = new MemoryDisk({ random: seededRandom(1), capacityBytes: 2 * 64 * 512 });
    const log = await untilFull(disk);
    const { openFiles } = disk;
    for (let tries = 0; tries < 5; tries += 1) {
      expect(log.hasRoomFor(20_000)).toBe(false);
      await pause();
    }
    expect(disk.openFiles).toBe(openFiles);
  });

  it('that would not fit is known not to before any of it is written', async () => {
    const disk = new MemoryDisk({ random: seededRandom(1), capacityBytes: 3 * 64 * 512 - 1 });
    const log = await untilFull(disk);
    expect(log.hasRoomFor(20_000)).toBe(false);
    expect(disk.usedBytes).toBe(2 * 64 * 512);
  });

  it('is made as soon as it is needed and there is room, also when somebody was refused while the last try was cleared away', async () => {
    const clock = new VirtualClock();
    const disk = new MemoryDisk({
      random: seededRandom(1),
      capacityBytes: 2 * 64 * 512,
      clock,
      latencyMs: (operation) => (operation === 'remove' || operation === 'open' ? 2 : 0),
    });
    const log = await untilFull(disk, clock);
    for (let asked = 0; asked < 20; asked += 1) {
      log.hasRoomFor(20_000);
      await clock.advance(1);
    }
    disk.setCapacity(Number.POSITIVE_INFINITY);
    for (let index = log.lastIndex + 1; log.segmentNames.length < 3; index += 1) {
      const appended = log.append([{ kind: 'entries', entries: [entryAt(index)] }]);
      await clock.advance(10);
      await appended;
    }
  });

  // A killed process may have renamed a segment without syncing the directory. The next process
  // reads that segment and appends to it.
  it('need not fit on the disk: what a start found under a name is durable with the first that it acknowledges', async () => {
    let found = 0;
    for (let seed = 0; seed < 8; seed += 1) {
      for (let calls = 1; calls <= 6; calls += 1)
        found += await killWhileSegmentBegins(seed, calls);
    }
    expect(found).toBeGreaterThan(0);
  });
});

/** A log that has begun its second segment, on a disk that has no room for a third. */
async function untilFull(disk: MemoryDisk, clock = new VirtualClock()): Promise<WriteAheadLog> {
  const opening = openLog(disk);
  await clock.advance(100);
  const log = await opening;
  for (let index = 1; log.segmentNames.length < 2; index += 1) {
    const appended = log.append([{ kind: 'entries', entries: [entryAt(index)] }]);
    await clock.advance(10);
    await appended;
  }
  await pause();
  return log;
}

/** Yields until all pending promise callbacks have run. */
async function pause(): Promise<void> {
  await new VirtualClock().settle();
}

/**
 * Kills the process during a segment rollover, and checks the log. @returns 1 if it had begun the
 * second segment
 */
async function killWhileSegmentBegins(seed: number, calls: number): Promise<number> {
  const disk = new MemoryDisk({ random: seededRandom(seed) });
  const log = await openLog(disk);
  // The header, the first write group and 62 entries fill the log segment.
  for (let index = 1; index <= 62; index += 1) {
    await log.append([{ kind: 'entries', entries: [entryAt(index)] }]);
  }
  expect(log.segmentNames).toHaveLength(1);
  disk.stopAt(disk.mutations + calls);
  void log.append([{ kind: 'entries', entries: [entryAt(63)] }]);
  await disk.stopped;
  const killed = disk.crash('kept');
  const names = (await killed.list('/raft/wal')).map(({ name }) => name);
  if (names.includes('spare.tmp')) return 0;
  expect(names).toHaveLength(2);
  killed.setCapacity(killed.usedBytes);
  const again = await openLog(killed, { entropySeed: 2 });
  await again.append([{ kind: 'entries', entries: [entryAt(again.lastIndex + 1)] }]);
  const last = await openLog(killed.crash(), { entropySeed: 3 });
  expect([seed, calls, last.lastIndex]).toEqual([seed, calls, again.lastIndex]);
  return 1;
}
