import { expect, test } from 'vitest';

import { diskOwner } from '../../../lib/disk-owner.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { newBackUpVolumeJob } from '../../../../proto/gen/backups.ts';
import { fillWithin } from '../../../../worker/backups/pair-filling.ts';
import { StandbyBackup } from '../../../../worker/backups/standby-backup.ts';
import { LocalCopies } from '../../../../worker/volumes/local-copies.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const { signal } = new AbortController();
const gib = 2 ** 30;

function setUp(verify = async () => undefined) {
  const clock = new VirtualClock();
  const stored = new Map();
  const takes = [];
  const dropped = [];
  const take = async (ids) => {
    takes.push(ids);
    return ids.map((id) => ({
      directory: id,
      heldMs: 40,
      lost: signal,
      verify,
      [Symbol.asyncDispose]: async () => dropped.push(id),
    }));
  };
  const repository = ({ location: id }) => ({
    snapshots: async () => (stored.has(id) ? [{ id, timeMs: 0, tags: stored.get(id) }] : []),
    saveTree: async ({ tag }) => stored.set(id, tag.split(',')) && { id, sizeBytes: 1, gaps: '' },
    setTags: async (_, tags) => stored.set(id, tags),
    remove: async () => stored.delete(id),
  });
  const host = { storage: async () => ({ idMapping: '' }) };
  const backup = new StandbyBackup({
    clock,
    repository,
    copySnapshots: { take },
    checker: () => ({ identify: async () => 'repo' }),
    copies: new LocalCopies({ room: diskOwner(), host, changed: () => undefined }),
  });
  const run = (name, fields = {}) => {
    const standby = { copyId: name, repositoryId: 'repo', batchId: 'x', batchSize: 1, ...fields };
    return backup.run(
      { location: name },
      newBackUpVolumeJob({ name, series: '7', standby }),
      signal,
    );
  };
  return { clock, stored, takes, dropped, run };
}

test.each([2, 3])('two jobs of a batch of %i share one instant', async (batchSize) => {
  const { clock, stored, takes, dropped, run } = setUp();
  const results = Promise.all([run('a', { batchSize }), run('b', { batchSize })]);
  if (batchSize === 3) await clock.advance(60_000);
  expect(await results).toMatchObject([{ pausedMs: 40 }, { pausedMs: 40 }]);
  expect([takes, dropped]).toEqual([[['a', 'b']], ['a', 'b']]);
  expect(stored.get('a')).toEqual(['shoal', 'bytes=1', 'series=7', 'standby']);
});

test('nothing is stored after an overflow, or in another repository', async () => {
  const { stored, dropped, run } = setUp(() =>
    Promise.reject(new ShoalError('limitExceeded', 'overflow')),
  );
  await expect(run('a')).rejects.toThrow('overflow');
  await expect(run('b', { repositoryId: 'other' })).rejects.toThrow("the home's repository");
  expect([stored.size, dropped]).toEqual([0, ['a', 'b']]);
});

test("a restore leaves a tenth of a pair's file system to the service", async () => {
  const space = { sizeBytes: 10 * gib, freeBytes: 4 * gib };
  const parts = { clock: new VirtualClock(), files: { space: async () => space } };
  const volume = { name: 'data', pairId: 'p' };
  const fill = (sizeBytes) =>
    fillWithin(parts, { volume, sizeBytes }, signal, (inner) => parts.clock.sleep(9000, inner));
  await expect(fill(3.5 * gib)).rejects.toThrow('"shoal volume standby grow data 13G"');
  const running = fill(2 * gib).catch(String);
  await parts.clock.advance(1000);
  space.freeBytes = 0.9 * gib;
  await parts.clock.advance(1000);
  expect(await running).toContain('would fill volume data');
});
