// Layers on their way between a client, the nodes' files and in-memory engines.
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';

import { sha256 } from '../../../../../common/platform/engine/layer-digest.ts';
import { LayerDirectory } from '../../../../../common/platform/layer-directory.ts';
import { ShoalError } from '../../../../../common/pure/errors.ts';
import { message, writeLayers } from '../../../../../common/run/image-archive/layer-transfer.ts';
import { tarFile } from '../../../../../common/run/image-archive/tar.ts';
import { admin, imageOf, newDisk, node, signal } from '../../../../lib/layer-nodes.ts';

const base = Buffer.alloc(2_000_000, 'base');
const first = await imageOf(base, 'one');
const second = await imageOf(base, 'two');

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
    n1.engine.tag = async () => {
      if (reads <= prunes) n1.engine.images.clear();
    };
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
    const n1 = node();
    const image = await imageOf('one');
    await n1.upload(first);
    const blobs = [{ layer: image.layers[0], digest: sha256(bytes), size: bytes.length, ...more }];
    const archive = [tarFile('config', image.config), message({ blobs }), tarFile('blob', bytes)];
    await expect(n1.send(image, { Stack: 'blog' }, archive)).rejects.toThrow(text);
    expect((await n1.need(image, { Stack: 'blog' })).Missing).toEqual(image.layers);
    expect(n1.engine.images.size).toBe(1);
  },
);

test('a layer whose compression the engine refuses is loaded uncompressed', async () => {
  const n1 = node();
  const files = new LayerDirectory(newDisk(), '/layers');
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
    const n1 = node();
    const large = await imageOf(Buffer.alloc(17e6, 'x'));
    const n2 = node(n1);
    await n1.upload(large);
    n2.state.free = 1e6;
    await expect(n2.upload(large)).rejects.toMatchObject({ code: 'notImplemented' });
    expect(await n2.ensure(large)).toBe(large.id);
    expect(await n2.disk.exists('/images/entries')).toBe(false);
  });
});

test('a layer in zstd is stored under the digest of its content', async () => {
  const files = new LayerDirectory(newDisk(), '/layers');
  await files.add([zstdCompressSync(base)], first.layers);
  expect([...(await files.list()).keys()]).toEqual([first.layers[0]]);
});

test('the engine gets no byte of a damaged layer, which then comes from another node', async () => {
  const n1 = node();
  const n2 = node(n1);
  await n1.upload(first);
  await n2.ensure(first);
  await n2.archive(first);
  const { name } = (await n2.entries()).find(({ bytes }) => bytes === base.length);
  await using file = await n2.disk.open(`/images/entries/${name}`, 'write');
  await file.write(7, Uint8Array.of(0));
  n2.engine.images.clear();
  n2.engine.loaded.length = 0;
  expect(await n2.ensure(first)).toBe(first.id);
  expect(n2.engine.loaded.filter((one) => one.includes(first.layers[0].slice(7)))).toHaveLength(1);
});

test('two images that arrive together fetch and load their shared layer once', async () => {
  const n1 = node();
  const n2 = node(n1);
  for (const image of [first, second]) await n1.upload(image);
  n1.wire.bytes = 0;
  await Promise.all([n2.ensure(first), n2.ensure(second)]);
  expect(n1.wire.bytes).toBeLessThan(1.1 * base.length);
  expect(n2.engine.loaded.filter((one) => one.includes(first.layers[0].slice(7)))).toHaveLength(1);
});

test.each([true, false])(
  'a node loads an image while its source does, and keeps it only for a push: %s',
  async (isPushed) => {
    const n1 = node();
    const n2 = node(n1);
    const slow = Promise.withResolvers();
    const ended = new AbortController();
    const { load } = n1.engine;
    const isLoading = Promise.withResolvers();
    n1.engine.load = (archive) => (isLoading.resolve(), slow.promise.then(() => load(archive)));
    const upload = n1.upload(first);
    await isLoading.promise;
    const held = n2.server.images.loadEarly(first.name, { hostname: 'n1' }, ended.signal);
    await expect.poll(() => n2.engine.images.has(first.id)).toBe(true);
    slow.resolve();
    await upload;
    n1.wire.bytes = 0;
    if (isPushed) await n2.ensure(first);
    ended.abort();
    await held;
    expect([n2.engine.images.has(first.id), n1.wire.bytes]).toEqual([isPushed, 0]);
  },
);

test('a short delta cannot make a node copy its base without end, and leaves no file', async () => {
  const n1 = node();
  const files = new LayerDirectory(newDisk(), '/layers');
  await n1.upload(first);
  const before = (await n1.entries()).length;
  const records = Buffer.alloc(16 * 1000);
  for (let at = 0; at < records.length; at += 16) {
    records.writeUInt32BE(base.length, at + 4);
    records.writeDoubleBE(at && -base.length, at + 8);
  }
  const delta = await files.pack(ReadableStream.from([records]), { meter: (all) => all });
  const deltas = { bases: [first.layers[0]], blobs: new Map([[second.layers[1], delta]]) };
  const need = { Missing: [second.layers[1]], Received: {} };
  const layers = writeLayers({ files, config: second.config, deltas }, need);
  await expect(n1.send(second, admin, layers)).rejects.toThrow('reads its bases too often');
  expect(await n1.entries()).toHaveLength(before + 1);
});
