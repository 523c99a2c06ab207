// Layers on their way between a client, the nodes' files and in-memory engines.
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';

import { sha256 } from '../../../../../common/platform/engine/layer-digest.ts';
import { ImageArchiveFiles } from '../../../../../common/platform/image-archive-files.ts';
import { LayerDirectory } from '../../../../../common/platform/layer-directory.ts';
import { ShoalError } from '../../../../../common/pure/errors.ts';
import { keeperTag } from '../../../../../common/pure/image-reference.ts';
import { seededRandom } from '../../../../../common/pure/random.ts';
import { awaitSignal } from '../../../../../common/run/await-signal.ts';
import { layerArchive } from '../../../../../common/run/image-archive/layer-archive.ts';
import { message, writeLayers } from '../../../../../common/run/image-archive/layer-transfer.ts';
import { padded, readerOf, tarFile } from '../../../../../common/run/image-archive/tar.ts';
import { askForNeed, sendArchive } from '../../../../../manager/controlapi/images/image-copies.ts';
import { imageServer } from '../../../../../worker/executor/pushed/image-server.ts';
import { diskOwner, diskWith } from '../../../../lib/disk-owner.ts';
import { KeptLog } from '../../../../lib/fakes/kept-log.ts';
import { MemoryDisk } from '../../../../lib/fakes/memory-disk.ts';

const { signal } = new AbortController();
const base = Buffer.alloc(2_000_000, 'base');
const admin = { IsAdmin: true };
/** Pauses end at once, and deadlines never. */
const sleep = async (durationMs, until) => {
  if (durationMs > 60_000) await awaitSignal(new Promise(() => {}), until);
};
const newDisk = () => new MemoryDisk({ random: seededRandom(1) });

async function imageOf(...contents) {
  const files = new LayerDirectory(newDisk(), '/layers');
  const layers = contents.map((one) => sha256(Buffer.from(one)));
  const config = Buffer.from(JSON.stringify({ rootfs: { diff_ids: layers } }));
  const id = sha256(config);
  for (const one of [config, ...contents]) await files.add([Buffer.from(one)], [id, ...layers]);
  const stored = await files.list();
  const blobs = layers.map((layer) => stored.get(layer));
  const save = () => layerArchive(files, { config: stored.get(id), blobs, held: [] });
  return { id, name: `app:1@${id}`, files, layers, config, contents, save, tags: [keeperTag(id)] };
}

function fakeEngine() {
  const [images, exported] = [new Map(), []];
  const content = (layer) =>
    [...images.values()].map((one) => one.contents[one.layers.indexOf(layer)]).find(Boolean);
  return {
    images,
    exported,
    digest: sha256,
    find: async (reference) => images.get(reference.replace('shoal-pushed', 'sha256')),
    tag: async () => {},
    save: async (id) => images.get(id).save(),
    heldLayers: async (layers) => layers.filter(content).map((digest) => ({ digest })),
    export: async ({ config }, { files, wanted }) => {
      exported.push(...wanted);
      for (const layer of wanted) await files.add([content(layer)], wanted);
      return config;
    },
    load: async (archive) => {
      const [{ reader }, entries] = [readerOf(archive), new Map()];
      for (let entry = await reader.header(); entry; entry = await reader.header()) {
        const bytes = Buffer.from(await reader.whole(padded(entry.size))).subarray(0, entry.size);
        if (bytes[0] === 31) throw new ShoalError('engineRefused', 'gzip: invalid header');
        entries.set(entry.name, bytes);
      }
      const [{ Layers }] = JSON.parse(entries.get('manifest.json'));
      const layers = Layers.map(
        (path) => entries.get(path) ?? content(`sha256:${path.slice(-64)}`),
      );
      const image = await imageOf(...layers);
      images.set(image.id, image);
      return image.id;
    },
  };
}

/** `wire.cutAt` breaks the stream that carries that byte. */
function connect(handler, request, wire) {
  const ends = [0, 1].map(() => ({ chunks: [], wake: () => {} }));
  const put = (to, value) => (ends[to].chunks.push(value), ends[to].wake());
  const [near, far] = ends.map((own, at) => ({
    signal,
    read: async () => {
      if (own.chunks.length === 0) await new Promise((resolve) => void (own.wake = resolve));
      if (own.chunks[0] instanceof Error) throw own.chunks[0];
      return own.chunks.shift();
    },
    write: async (bytes) => {
      if (own.isCut) return;
      own.isCut = wire.bytes < wire.cutAt && wire.bytes + bytes.length >= wire.cutAt;
      wire.bytes += bytes.length;
      put(1 - at, own.isCut ? new ShoalError('unavailable', 'cut') : bytes);
    },
    end: () => put(1 - at),
    [Symbol.dispose]: () => {},
  }));
  handler.serve(far, request).then(far.end, (error) => put(0, error));
  return near;
}

/** A node that fetches from `holder`. */
function node(holder?, disk = newDisk()) {
  const [engine, wire, state] = [fakeEngine(), { bytes: 0, cutAt: 0 }, { nowMs: 0, free: 50e9 }];
  const clock = { nowMs: () => state.nowMs, sleep };
  const archives = new ImageArchiveFiles(disk, '/images');
  const unary = async () => ({ sizeBytes: 2e6, holders: [{ hostname: 'n1' }] });
  const server = imageServer({
    engine,
    archives,
    clock,
    random: seededRandom(1),
    log: new KeptLog(),
    directory: '/',
    room: diskOwner({ read: async () => diskWith(state.free, 100e9) }),
    cluster: () => ({ manager: () => ({ unary }), openStream: holder?.openStream }),
  });
  const openStream = async ({ handler, request }) =>
    connect(
      server.streams.find(({ name }) => name === handler),
      request,
      wire,
    );
  const need = ({ layers: Layers }, rights) =>
    askForNeed({ openStream }, { ...rights, Layers }, signal);
  const send = ({ id: imageId }, rights, archive) =>
    sendArchive({ openStream }, { imageId, archive, rights }, signal);
  return {
    engine,
    wire,
    state,
    disk,
    archives,
    server,
    openStream,
    need,
    send,
    upload: async (image, rights = admin) =>
      send(image, rights, writeLayers(image, await need(image, rights))),
    ensure: ({ name }) => server.images.ensure(name, () => {}, signal),
    archive: ({ name }) => server.images.archiveLayers(name, async () => {}, signal),
    entries: () => disk.list('/images/entries'),
    cleanUp: () => server.keeper.free({ holds: async () => true, missing: async () => ({}) }),
  };
}

const [first, second] = [await imageOf(base, 'one'), await imageOf(base, 'two')];

test('a second image costs its new layer, and both come back from the archives after a prune', async () => {
  const n1 = node();
  const n2 = node(n1);
  for (const image of [first, second]) {
    n1.wire.bytes = 0;
    await n1.upload(image);
    await n2.ensure(image);
    expect([await n1.archive(image), await n2.archive(image)]).toEqual([true, true]);
  }
  expect(n1.wire.bytes).toBeLessThan(20_000);
  expect([n1.engine.exported, n2.engine.exported]).toEqual([[], []]);
  await n2.cleanUp();
  expect(await n2.entries()).toHaveLength(5);
  for (const one of [n1, n2]) one.engine.images.clear();
  n1.wire.bytes = 0;
  expect([await n2.ensure(first), await n2.ensure(second)]).toEqual([first.id, second.id]);
  expect(n1.wire.bytes).toBe(0);
  expect(await node(n1).ensure(second)).toBe(second.id);
});

test('an image that is pruned before it has an archive is still sent, loaded and archived', async () => {
  const n1 = node();
  await n1.upload(first);
  n1.engine.images.clear();
  expect([await node(n1).ensure(first), await n1.ensure(first)]).toEqual([first.id, first.id]);
  n1.engine.images.clear();
  await n1.archive(first);
  expect(await n1.archives.list()).toEqual([first.id]);
});

test.each([0, 1])(
  'an image from a backup outlasts a prune, and %i during its load',
  async (prunes) => {
    const n1 = node(node());
    let reads = 0;
    n1.engine.tag = async () => void (reads <= prunes && n1.engine.images.clear());
    await n1.server.load(first.id, () => ((reads += 1), first.save()), signal);
    n1.engine.images.clear();
    expect([await n1.ensure(first), reads]).toEqual([first.id, prunes + 1]);
  },
);

test('a holder without files exports only what the receiver lacks', async () => {
  const n1 = node();
  const n2 = node(n1);
  await n1.upload(second);
  await n2.upload(first);
  for (const one of [n1, n2]) await one.cleanUp();
  expect(await n1.entries()).toEqual([]);
  await n2.ensure(second);
  expect(n1.engine.exported).toEqual([second.layers[1]]);
});

describe('a transfer that is cut half-way', () => {
  test('continues between nodes', async () => {
    const n1 = node();
    await n1.upload(first);
    Object.assign(n1.wire, { bytes: 0, cutAt: 1_400_000 });
    expect(await node(n1).ensure(first)).toBe(first.id);
    expect(n1.wire.bytes).toBeGreaterThan(2_200_000);
    expect(n1.wire.bytes).toBeLessThan(2_300_000);
  });

  async function cut(rights) {
    const broken = node();
    broken.wire.cutAt = 1_400_000;
    await expect(broken.upload(first, rights)).rejects.toThrow('cut');
    expect(broken.engine.images.size).toBe(0);
    return node(undefined, broken.disk);
  }

  test('continues after a restart, but only for the same stack', async () => {
    const n1 = await cut({ Stack: 'shop' });
    await n1.archives.sweep((key) => key === 'unfinished');
    expect((await n1.need(first, { Stack: 'blog' })).Received).toEqual({});
    await n1.upload(first, { Stack: 'shop' });
    expect([[...n1.engine.images.keys()], (await n1.entries()).length]).toEqual([[first.id], 3]);
    expect(n1.wire.bytes).toBeLessThan(800_000);
  });

  test('starts again if its first part is damaged', async () => {
    const n1 = await cut(admin);
    await using file = await n1.disk.open(
      `/images/entries/${(await n1.entries())[0].name}`,
      'write',
    );
    await file.write(7, Uint8Array.of(0));
    await expect(n1.upload(first)).rejects.toMatchObject({ code: 'conflict' });
    await n1.upload(first);
    expect([...n1.engine.images.keys()]).toEqual([first.id]);
  });
});

test("a stack token reuses the layers of its own images, and learns nothing of another stack's", async () => {
  const n1 = node();
  await n1.upload(first, { Stack: 'shop' });
  const stranger = { Stack: 'blog', Own: [] };
  expect(await n1.need(second, stranger)).toEqual(await node().need(second, stranger));
  for (const image of [first, second]) {
    const withoutBase = writeLayers(image, { Missing: [image.layers[1]], Received: {} });
    await expect(n1.send(image, stranger, withoutBase)).rejects.toThrow('lacks a layer');
  }
  const owner = { Stack: 'shop-preview', Own: [first.id] };
  expect((await n1.need(second, owner)).Missing).toEqual([second.layers[1]]);
  await n1.cleanUp();
  expect((await n1.need(second, owner)).Missing).toEqual([second.layers[1]]);
  await n1.upload(second, owner);
  expect([...n1.engine.images.keys()]).toEqual([first.id, second.id]);
});

test.each([
  ['other bytes', Buffer.from('other'), {}, 'has other content'],
  [
    'bytes after its end',
    Buffer.concat([gzipSync('one'), Buffer.alloc(9)]),
    {},
    'has other content',
  ],
  ['another digest', gzipSync('one'), { digest: first.id }, 'has other content'],
  [
    'a start that was never sent',
    Buffer.alloc(0),
    { size: 3, offset: 3, digest: first.layers[1] },
    'is lost',
  ],
  ['a path as its digest', Buffer.from('one'), { digest: '../x' }, 'sha256:HEX'],
])(
  'a layer with %s is refused, although the node has the true one',
  async (_, bytes, more, text) => {
    const [n1, image] = [node(), await imageOf('one')];
    await n1.upload(first);
    const blobs = [{ layer: image.layers[0], digest: sha256(bytes), size: bytes.length, ...more }];
    const archive = [tarFile('config', image.config), message({ blobs }), tarFile('blob', bytes)];
    await expect(n1.send(image, { Stack: 'blog' }, archive)).rejects.toThrow(text);
    expect((await n1.need(image, { Stack: 'blog' })).Missing).toEqual(image.layers);
    expect(n1.engine.images.size).toBe(1);
  },
);

test('a layer whose compression the engine refuses is loaded uncompressed', async () => {
  const [n1, files] = [node(), new LayerDirectory(newDisk(), '/layers')];
  for (const content of first.contents) await files.add([gzipSync(content)], first.layers);
  await n1.upload({ ...first, files });
  expect([[...n1.engine.images.keys()], n1.wire.bytes < 20_000]).toEqual([[first.id], true]);
});

test("a config that is not the id's is refused", async () => {
  await expect(node().upload({ ...second, id: first.id })).rejects.toThrow('holds another image');
});

describe('an image moves whole', () => {
  test('from an archive of 0.5.0, and from layers into such an archive', async () => {
    const n1 = node();
    const n2 = node(n1);
    await n1.upload(first);
    await n1.archive(first);
    n1.engine.images.clear();
    const write = (archive) => n2.archives.write(first.id, archive, async () => {});
    await n2.server.images.copyInto(first.name, write, signal);
    expect(await node(n2).archive(first)).toBe(false);
    expect([await node(n2).ensure(first), await n2.ensure(first)]).toEqual([first.id, first.id]);
  });

  test('if the engine refuses it without the layers that it has', async () => {
    const n1 = node();
    const n2 = node(n1);
    await Promise.all([n1.upload(second), n2.upload(first)]);
    const { load } = n2.engine;
    n2.engine.load = (archive, _, layered) =>
      layered ? Promise.reject(new ShoalError('engineRefused', 'no such file')) : load(archive);
    expect(await n2.ensure(second)).toBe(second.id);
    await n2.archive(second);
    for (const one of [n1, n2]) one.engine.images.clear();
    expect(await n2.ensure(second)).toBe(second.id);
  });

  test('if the data root has no room for a large layer', async () => {
    const [n1, large] = [node(), await imageOf(Buffer.alloc(17e6, 'x'))];
    const n2 = node(n1);
    await n1.upload(large);
    n2.state.free = 1e6;
    await expect(n2.upload(large)).rejects.toMatchObject({ code: 'notImplemented' });
    expect(await n2.ensure(large)).toBe(large.id);
    expect(await n2.disk.exists('/images/entries')).toBe(false);
  });
});
