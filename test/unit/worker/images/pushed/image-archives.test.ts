// The archives of pushed images: their files on a real disk, the leader's plan, and a node's keeper on virtual time.
import * as fs from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

import { LayerLeases } from '../../../../../worker/images/pushed/layer-leases.ts';
import { NodeDisk } from '../../../../../common/platform/disk.ts';
import { ImageArchiveFiles } from '../../../../../common/platform/image-archive-files.ts';
import { keeperTag } from '../../../../../common/pure/images/image-reference.ts';
import { tarFile } from '../../../../../common/run/image-archive/tar.ts';
import { ImageKeeper } from '../../../../../worker/images/pushed/image-keeper.ts';
import { diskOwner, diskWith } from '../../../../lib/disk-owner.ts';
import { KeptLog } from '../../../../lib/fakes/kept-log.ts';
import { VirtualClock } from '../../../../lib/fakes/virtual-clock.ts';

const [one, two] = ['1', '2'].map((digit) => `sha256:${digit.repeat(64)}`);
const hourMs = 3_600_000;

test('archives share equal layers, and a damaged file ends those that have it', async () => {
  const directory = await fs.mkdtemp(join(tmpdir(), 'shoal-archives-'));
  onTestFinished(() => fs.rm(directory, { recursive: true }));
  const files = new ImageArchiveFiles(new NodeDisk(), directory);
  const tar = (top) => [
    tarFile('base', Buffer.alloc(600_000, 1)),
    tarFile('top', Buffer.from(top)),
    new Uint8Array(1024),
  ];
  const entries = () => fs.readdir(join(directory, 'entries'));
  for (const id of [one, two])
    await files.write(id, ReadableStream.from(tar(id)), () => files.sweep());
  expect(await entries()).toHaveLength(3);
  expect(await files.sizeOf([one])).toEqual({ bytes: 1024, inodes: 1 });
  await files.remove(one);
  await files.sweep();
  expect(await entries()).toHaveLength(2);
  const read = Buffer.concat(await Array.fromAsync(files.read(two)));
  expect(read.equals(Buffer.concat(tar(two)))).toBe(true);
  const top = (await entries()).find((name) => name.endsWith('-1024'));
  await fs.writeFile(join(directory, 'entries', top), Buffer.alloc(1024, 2));
  await expect(Array.fromAsync(files.read(two))).rejects.toMatchObject({ code: 'corrupt' });
  expect([await files.list(), await files.has(two)]).toEqual([[], false]);
});

function node() {
  const clock = new VirtualClock();
  const archived = new Set();
  const tags = new Map();
  const space = { freeBytes: 50e9 };
  const room = diskOwner({ clock, read: async () => diskWith(space.freeBytes, 100e9) });
  const leases = new LayerLeases(clock);
  const sweeps = [];
  const keeper = new ImageKeeper({
    engine: {
      list: async () => [...tags].map(([tag, id]) => ({ id, tags: [tag] })),
      find: async (tag) => ({ id: tags.get(tag), tags: [tag, keeperTag(tags.get(tag))] }),
      remove: async (tag) => tags.delete(tag),
    },
    archives: {
      list: async () => [...archived],
      write: async (id) => archived.add(id),
      remove: async (id) => archived.delete(id),
      sweep: async (isKept) => sweeps.push(['idle', 'busy'].filter(isKept)),
      sizeOf: async ({ length }) => ({ bytes: length * 2e9, inodes: length }),
    },
    leases,
    images: {
      archiveLayers: async () => false,
      copyInto: (_, write) => write([]),
      report: async () => {},
    },
    room,
    directory: '/worker',
    clock,
    log: new KeptLog(),
  });
  room.serve({ labels: () => new Map(), reclaimers: [keeper] });
  const stop = new AbortController();
  const running = keeper.run(stop.signal).catch(() => {});
  onTestFinished(() => (stop.abort(), running));
  const assign = async (ids, afterMs = 0) => {
    await clock.advance(afterMs);
    const archives = ids.map((id) => ({ image: `app:1@${id}`, sizeBytes: 2e9 }));
    await keeper.keep({ archives, needed: ids, misrecorded: [] }, stop.signal);
    await clock.settle();
    return [...archived];
  };
  const cleanUp = async (afterMs = 0) => {
    await clock.advance(afterMs);
    await room.cleanUp({ path: '/', device: 1 }, () => ({ bytes: 1, inodes: 0 }), stop.signal);
    return [...archived];
  };
  return { leases, sweeps, cleanUp, keeper, space, tags, assign };
}

test('an archive that is no longer assigned goes after an hour, or at once from a full disk', async () => {
  const { assign, cleanUp } = node();
  await assign([one, two]);
  expect(await assign([one])).toEqual([one, two]);
  expect(await assign([one], hourMs)).toEqual([one]);
  expect(await cleanUp()).toEqual([one]);
  await assign([]);
  expect(await cleanUp(61_000), 'without a leader').toEqual([one]);
  await assign([]);
  expect(await cleanUp()).toEqual([]);
});

test('layers outside an archive go an hour after their use, or at once from a full disk', async () => {
  const { assign, cleanUp, keeper, leases, sweeps } = node();
  using _ = leases.hold(two, ['busy']);
  for (const end of [() => assign([], hourMs), cleanUp, () => keeper.drop(one)]) {
    leases.hold(one, ['idle'])[Symbol.dispose]();
    await keeper.drop(two);
    await end();
    expect(sweeps.splice(0)).toEqual([['idle', 'busy'], ['busy']]);
  }
});

test('no archive fills the disk above its threshold, and the node warns if it is asked again', async () => {
  const { assign, space, keeper } = node();
  Object.assign(space, { freeBytes: 16e9 });
  expect([await assign([one]), keeper.warnings]).toEqual([[], []]);
  await assign([one]);
  expect(keeper.warnings).toEqual([
    expect.stringMatching(/cannot archive app:1.*more free disk space/),
  ]);
  Object.assign(space, { freeBytes: 50e9 });
  expect([await assign([one], 60_000), keeper.warnings]).toEqual([[one], []]);
});

test('a failed archive is tried again as soon as the image arrives', async () => {
  const { assign, space, keeper, tags } = node();
  Object.assign(space, { freeBytes: 16e9 });
  await assign([one]);
  expect((await keeper.inventory()).failed).toEqual([one]);
  Object.assign(space, { freeBytes: 50e9 });
  tags.set(keeperTag(one), one);
  await keeper.inventory();
  expect(await assign([one])).toEqual([one]);
});

test("the tags of a build go an hour after its result was last needed, and a user's stay", async () => {
  const { assign, tags } = node();
  const [live, dead] = ['a', 'b'].map((digit) => `shoal-build:${digit.repeat(32)}`);
  const kept = [live, `${live}-${'c'.repeat(12)}`, 'shoal-build:mine'];
  for (const tag of [...kept, dead, `${dead}-${'c'.repeat(12)}`])
    tags.set(tag, tag === live ? one : two);
  await assign([one]);
  expect(tags.size).toBe(5);
  await assign([one], hourMs);
  expect([...tags.keys()]).toEqual(kept);
});
