// Who gets room on a node's disks, and what is deleted for it. Amounts are percentages of a disk.
import { expect, onTestFinished, test } from 'vitest';
import { garbageKinds } from '../../../../common/ports/disk-room.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { ThresholdWatch } from '../../../../worker/disk/threshold-watch.ts';
import { CheckpointReclaimer } from '../../../../worker/backups/checkpoint-reclaimer.ts';
import { diskOwner } from '../../../lib/disk-owner.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

const { signal } = new AbortController();

/** `used` includes 3 of each kind of garbage. `/other` is a second disk, half full. */
function nodeWith(used, { threshold = '85', unit = 'bytes' } = {}) {
  const clock = new VirtualClock();
  const log = new KeptLog();
  const node = { used, clock, log, freed: [], measured: 0 };
  const size = { bytes: 100, inodes: 100 };
  const read = async (path) =>
    path === '/other'
      ? { device: 2, size, free: { bytes: 50, inodes: 50 } }
      : { device: 1, size, free: { ...size, [unit]: 100 - node.used } };
  node.reclaimers = garbageKinds.toReversed().map((kind) => {
    const has = async (disk) => !node.freed.includes(kind) && (await disk.holds('/'));
    return {
      kind,
      measure: async (disk) => {
        node.measured += 1;
        return { bytes: 0, inodes: 0, [unit]: (await has(disk)) ? 3 : 0 };
      },
      free: async (disk) => {
        if (!(await has(disk))) return;
        node.freed.push(kind);
        node.used -= 3;
      },
    };
  });
  const owner = diskOwner({ read, clock, log });
  owner.serve({ ...node, labels: () => new Map([['shoal.disk.threshold', threshold]]) });
  const request = (work, amount, more = []) => ({
    work,
    what: 'it',
    wants: [{ path: '/', [unit]: amount }, ...more],
  });
  const watch = () => {
    const directories = async () => ['/other', '/'];
    const made = new ThresholdWatch({ owner, clock, log, directories, changed: () => undefined });
    const end = new AbortController();
    void made.run(end.signal).catch(() => undefined);
    onTestFinished(() => end.abort());
    return made;
  };
  const claim = (...args) => owner.claim(request(...args), signal);
  return Object.assign(node, { owner, request, claim, watch });
}

test.each([
  ['spare', '85', 10, 19],
  ['archive', '85', 15, 27],
  ['archive', '75', 5, 17],
  ['archive', 'off', 25, 25],
  ['copy', '50', 15, 27],
  ['copy', '90', 20, 32],
  ['checkpoint', '50', 15, 33],
  ['scratch', '85', 25, 37],
  ['demanded', '85', 25, 43],
  ['data', '85', 30, 48],
  ['data', 'off', 30, 36],
])(
  '%s at the threshold %s gets %i as it is, and %i at most',
  async (work, threshold, free, most) => {
    const node = nodeWith(70, { threshold });
    (await node.claim(work, free))[Symbol.dispose]();
    expect(node.measured).toBe(0);
    await expect(node.claim(work, most + 1)).rejects.toThrow('it needs 1B more free disk space');
    expect(await node.owner.refusal(node.request(work, most), signal)).toBeUndefined();
    expect(node.freed).toEqual([]);
    await node.claim(work, most);
    expect(70 - node.used).toBe(most - free);
  },
);

test.each(['bytes', 'inodes'])('garbage goes in one order, until the %s suffice', async (unit) => {
  const node = nodeWith(80, { unit });
  await node.claim('data', 27);
  expect(node.freed).toEqual(['buildCache', 'images', 'caches']);
});

test('above the threshold a checkpoint must leave as much as it takes', async () => {
  const node = nodeWith(87);
  node.reclaimers.length = 0;
  await expect(node.claim('checkpoint', 5)).rejects.toThrow('it needs 2B more');
  await node.claim('checkpoint', 4);
});

test('an image is never refused, and nothing goes for one that cannot fit', async () => {
  const node = nodeWith(80);
  await node.claim('image', 36);
  expect(node.freed).toEqual([]);
  await node.claim('image', 32);
  expect(node.freed).toEqual(garbageKinds.slice(0, 4));
  await node.owner.claim({ ...node.request('image', 38), hasFailed: true }, signal);
  expect(node.freed).toEqual(garbageKinds);
});

test('nothing goes from one disk if another is too full', async () => {
  const node = nodeWith(80);
  await expect(node.claim('data', 25, [{ path: '/other', inodes: 51 }])).rejects.toThrow(
    'too few free inodes',
  );
  expect(node.freed).toEqual([]);
});

test('the checkpoints stay if other garbage frees less than it promised', async () => {
  const node = nodeWith(80);
  node.reclaimers.find(({ kind }) => kind === 'spares').free = async () => {
    throw new ShoalError('unavailable', 'no manager');
  };
  await expect(node.claim('data', 38)).rejects.toThrow('it needs 3B more');
  expect(node.freed).toEqual(['buildCache', 'images', 'caches']);
});

test('garbage that takes long to measure does not hold up the work', async () => {
  const node = nodeWith(80);
  node.reclaimers.at(-1).measure = (_, inner) => node.clock.sleep(180_000, inner);
  void node.claim('data', 22);
  await node.clock.advance(4000);
  expect(node.freed).toEqual(['buildCache']);
});

test('a request waits for the garbage that is being deleted', async () => {
  const node = nodeWith(90);
  const free = () => node.clock.sleep(10_000, signal).then(() => (node.used = 70));
  node.reclaimers.splice(0, garbageKinds.length, {
    kind: 'images',
    free,
    measure: async () => ({ bytes: 0, inodes: 0 }),
  });
  node.watch();
  await node.clock.advance(6000);
  await Promise.all([node.claim('data', 20), node.clock.advance(10_000)]);
  expect(node.owner.claimedOn(1).bytes).toBe(20);
});

test('two images at once free what both need, but no spares or checkpoints', async () => {
  const node = nodeWith(80);
  for (const _ of [1, 2]) await node.claim('image', 15);
  expect(node.freed).toEqual(['buildCache', 'images', 'caches']);
});

test('two at once do not count the same room', async () => {
  const node = nodeWith(0);
  node.reclaimers.length = 0;
  const ends = [];
  const ask = (work, bytes) =>
    node.claim(work, bytes).then(
      () => ends.push(bytes),
      (error: unknown) => ends.push(error.message),
    );
  const first = node.claim('data', 60);
  void Promise.all([ask('data', 50), ask('data', 41), ask('copy', 30), ask('data', 2)]);
  await node.clock.advance(60_000);
  expect(ends.splice(0)).toEqual([2, 'it needs 7B more free disk space beside other work']);
  node.used = 55;
  (await first)[Symbol.dispose]();
  await node.clock.advance(1000);
  expect(new Set(ends)).toEqual(new Set(['it needs 5B more free disk space', 41]));
});

test.each([
  [85, {}, 0],
  [86, {}, 2],
  [86, { unit: 'inodes' }, 2],
  [97, {}, 4],
  [98, {}, 5],
  [100, {}, 5],
  [90, { threshold: '50' }, 4],
  [95, { threshold: 'off' }, 0],
])('at %i with %j the watch frees %i kinds, and measures nothing', async (used, options, kinds) => {
  const node = nodeWith(used, options);
  node.watch();
  await node.clock.advance(6000);
  expect([node.freed, node.measured]).toEqual([garbageKinds.slice(0, kinds), 0]);
});

test('the watch makes room for what is about to be written, but spares the checkpoints', async () => {
  const node = nodeWith(80);
  const watch = node.watch();
  await node.claim('data', 20);
  await node.clock.advance(6000);
  expect([node.freed, watch.full]).toEqual([garbageKinds.slice(0, 4), []]);
});

test('a checkpoint goes only after its record, and the others report the disk only then', async () => {
  const node = nodeWith(100);
  let held = ['failed', 'claimed', 'old'];
  let ids = ['elsewhere', 'claimed', 'old'];
  const shadows = {
    kept: async () => held.map((id) => ({ id, name: 'data', path: '/' })),
    removeKept: async (copy) => void (held = held.filter((id) => id !== copy.id)),
  };
  const asked = [];
  const unary = async (_, { giveUp }) => {
    asked.push(giveUp);
    if (giveUp !== '') ids = ['old'];
    return { ids };
  };
  const cluster = { manager: () => ({ unary }) };
  const checkpoints = new CheckpointReclaimer({
    ...node,
    room: node.owner,
    shadows,
    cluster,
    refresh: () => undefined,
  });
  node.reclaimers.splice(0, 2, checkpoints);
  node.watch();
  expect((await checkpoints.kept()).filter(({ isDiskLow }) => isDiskLow)).toEqual([]);
  await node.clock.advance(6000);
  expect(asked).toEqual(['', 'claimed', 'old']);
  expect(await checkpoints.kept()).toMatchObject([
    { id: 'failed', isDiskLow: true },
    { id: 'claimed', isDiskLow: true },
  ]);
});
