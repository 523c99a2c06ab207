import { createHash, randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { expect, test } from 'vitest';

import { EngineImageClient } from '../../../../common/platform/engine/image-client.ts';
import { imageStreams } from '../../../../common/ports/engine-images.ts';
import { tarFile } from '../../../../common/run/image-archive/tar.ts';
import { imageServer } from '../../../../worker/images/pushed/image-server.ts';

const json = (value) => Buffer.from(JSON.stringify(value));
const digest = (bytes) => `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
const path = (bytes) => `blobs/${digest(bytes).replace(':', '/')}`;
const small = Buffer.from('layer');
const large = randomBytes(9_000_001);
const packed = gzipSync(large, { level: 0 });

/** Uploads `sent` for an image of the layer `named`. Returns true if the engine gets the same bytes. */
async function upload(named, sent, more = {}, isListed = true) {
  const config = json({ rootfs: { diff_ids: [digest(named)] }, ...more });
  const archive = Buffer.concat([
    ...[sent, config].map((bytes) => tarFile(path(bytes), bytes)),
    tarFile(
      'manifest.json',
      json([{ Config: path(config), Layers: [path(isListed ? sent : config)] }]),
    ),
    Buffer.alloc(1024),
  ]);
  const loaded = [];
  const engine = Object.assign(new EngineImageClient(undefined), {
    find: async () => undefined,
    tag: async () => undefined,
    load: async (chunks) => loaded.push(await buffer(chunks)),
  });
  const chunks = [archive.subarray(0, 513), archive.subarray(513, 9000), archive.subarray(9000)];
  await imageServer({ engine })
    .streams.find(({ name }) => name === imageStreams.receive)
    .serve({ read: async () => chunks.shift() }, Buffer.from(digest(config)));
  return archive.equals(loaded[0]);
}

test('an upload may have plain and compressed layers', async () => {
  expect(await upload(Buffer.alloc(0), Buffer.alloc(0))).toBe(true);
  for (const sent of [small, gzipSync(small), zstdCompressSync(small)])
    expect(await upload(small, sent)).toBe(true);
  for (const sent of [large, packed, zstdCompressSync(large)])
    expect(await upload(large, sent)).toBe(true);
});

test('an upload must contain the layers that it names', async () => {
  for (const sent of [small, packed.subarray(0, 99), Buffer.from(packed).fill(255, 10, 99)])
    await expect(upload(large, sent)).rejects.toThrow('lacks a layer');
  await expect(upload(small, small, {}, false)).rejects.toThrow('lacks a layer');
  await expect(upload(small, small, { rootfs: {} })).rejects.toThrow('without layers');
  await expect(upload(small, small, { RootFS: {} })).rejects.toThrow('ambiguous');
});
