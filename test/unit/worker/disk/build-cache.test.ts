import { expect, test } from 'vitest';

import { BuildCache } from '../../../../worker/disk/build-cache.ts';
import { buildRoom } from '../../../../worker/disk/build-room.ts';
import { diskOwner, diskWith } from '../../../lib/disk-owner.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const { signal } = new AbortController();
const result = `shoal-build:${'a'.repeat(32)}`;
const stage = `${result}-${'b'.repeat(12)}`;
const full = { holds: async () => true, missing: async () => ({ bytes: 1, inodes: 0 }) };

/** A disk of 10 GB. Each record has 1 GB, and is given by its age in seconds. */
function node(records, names = []) {
  const clock = new VirtualClock();
  const paths = new Set();
  const engine = { records, names };
  const createdMs = clock.wallMs();
  const store = {
    directory: async () => '/engine',
    list: async () => engine.names.map((all) => ({ names: all, createdMs })),
    remove: async (tag) => (engine.names = engine.names.filter((all) => !all.includes(tag))),
    pruneBuildCache: async (age) => (engine.records = engine.records.filter((one) => one < age)),
    unusedBuildCacheBytes: async () => engine.records.length * 1e9,
  };
  const disk = {
    exists: async (path) => paths.has(path),
    makeDirectory: async (path) => paths.add(path),
  };
  const restart = () => new BuildCache({ store, disk, directory: '/worker', clock });
  const cache = restart();
  const room = diskOwner({
    clock,
    read: async () => diskWith(5e9 - engine.records.length * 1e9, 10e9),
  });
  room.serve({ labels: () => new Map(), reclaimers: [cache] });
  const ask = buildRoom({ room, store, clock }, cache);
  const hold = async (Phase) => {
    const held = ask({ ID: 'one', Phase }, signal);
    await Promise.all([held.next(), clock.advance(6000)]);
    return held;
  };
  return { engine, cache, restart, room, hold, clock };
}

test('the cache stays until Shoal has begun a build, which a restart does not forget', async () => {
  const { engine, cache, restart, hold } = node([60], [['shoal-build:mine']]);
  await cache.free(full, signal);
  expect([engine.records, (await cache.measure(full, signal)).bytes]).toEqual([[60], 0]);
  await hold('first');
  await restart().free(full, signal);
  expect(engine).toEqual({ records: [], names: [['shoal-build:mine']] });
});

test('the build of an older release counts even after its tags have gone', async () => {
  const { engine, cache, restart, clock } = node([60], [[result]]);
  await Promise.all([cache.run(signal), clock.advance(600_000)]);
  engine.names = [];
  await restart().free(full, signal);
  expect(engine.records).toEqual([]);
});

test('a build takes the room of the oldest records, and its repetition that of all', async () => {
  const { engine, room, hold } = node([0.5, 60, 3600, 86_400]);
  const first = await hold('first');
  expect([engine.records, room.claimedOn(1).bytes]).toEqual([[0.5, 60], 1e9]);
  await first.return();
  expect(room.claimedOn(1).bytes).toBe(0);
  await (await hold('repeat')).return();
  expect(engine.records).toEqual([]);
  engine.records = [0.5, 60];
  await hold('first');
  expect(engine.records).toEqual([0.5]);
});

test("stages stay during a build, results until their push, and the user's images always", async () => {
  const users = [[], [`${result}-${'c'.repeat(12)}`, 'mine:1']];
  const { engine, cache, hold, clock } = node([], [[stage], [result], ...users]);
  const left = async () => (await cache.free(full, signal), engine.names);
  await clock.advance(600_000);
  const first = await hold('first');
  expect(await left()).toHaveLength(4);
  const built = await hold('built');
  await first.return();
  expect(await left()).toEqual([[result], ...users]);
  await built.return();
  expect(await left()).toEqual(users);
});

test('an older client has time to push its result', async () => {
  const { engine, cache } = node([], [[stage], [result]]);
  await cache.free(full, signal);
  expect(engine.names).toEqual([[result]]);
});

test('a repeated build takes no checkpoint', async () => {
  const { room, hold } = node([]);
  const freed = [];
  const measure = async () => ({ bytes: 3e9, inodes: 0 });
  const reclaimers = ['spares', 'checkpoints'].map((kind) => ({
    kind,
    measure,
    free: async () => freed.push(kind),
  }));
  room.serve({ labels: () => new Map(), reclaimers });
  for (const phase of ['first', 'repeat']) await (await hold(phase)).return();
  expect(new Set(freed)).toEqual(new Set(['spares']));
});
