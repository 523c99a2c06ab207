// A client's archive on its way into a real engine.
import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';

import { EngineClient } from '../../../../common/platform/engine/client.ts';
import { imageStreams } from '../../../../common/ports/engine-images.ts';
import { keeperTag } from '../../../../common/pure/images/image-reference.ts';
import { tarFile } from '../../../../common/run/image-archive/tar.ts';
import { imageServer } from '../../../../worker/images/pushed/image-server.ts';
import { hasContainerdStore, startDockerd } from '../../lib/dockerd.ts';

const { signal } = new AbortController();
const json = (value) => Buffer.from(JSON.stringify(value));
const hex = (bytes) => createHash('sha256').update(bytes).digest('hex');
const path = (bytes) => `blobs/sha256/${hex(bytes)}`;
const tar = (files) =>
  Buffer.concat([
    ...Object.entries(files).map(([name, bytes]) => tarFile(name, bytes)),
    Buffer.alloc(1024),
  ]);
const descriptor = (kind, bytes) => ({
  mediaType: `application/vnd.oci.image.${kind}`,
  digest: `sha256:${hex(bytes)}`,
  size: bytes.length,
});

/** An image with one file, which each of the three listings tags as `db:1`. */
function imageWith(text) {
  const layer = tar({ file: Buffer.from(text) });
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  const config = json({
    os: 'linux',
    architecture,
    rootfs: { type: 'layers', diff_ids: [`sha256:${hex(layer)}`] },
  });
  const manifest = json({
    schemaVersion: 2,
    config: descriptor('config.v1+json', config),
    layers: [descriptor('layer.v1.tar', layer)],
  });
  const annotations = { 'io.containerd.image.name': 'docker.io/library/db:1' };
  const files = {
    ...Object.fromEntries([layer, config, manifest].map((bytes) => [path(bytes), bytes])),
    'oci-layout': json({ imageLayoutVersion: '1.0.0' }),
    'index.json': json({
      schemaVersion: 2,
      manifests: [{ ...descriptor('manifest.v1+json', manifest), annotations }],
    }),
    'manifest.json': json([{ Config: path(config), Layers: [path(layer)], RepoTags: ['db:1'] }]),
    repositories: json({ db: { 1: hex(layer) } }),
  };
  return { id: `sha256:${hex(config)}`, manifestId: `sha256:${hex(manifest)}`, files };
}

test.each(hasContainerdStore ? ['classic', 'containerd'] : ['classic'])(
  'an upload moves no tag in the %s image store',
  async (store) => {
    await using dockerd = await startDockerd({ prefersContainerd: store === 'containerd' });
    await using client = new EngineClient(dockerd.socketPath);
    const engine = client.images;
    const handler = imageServer({ engine }).streams.find(
      ({ name }) => name === imageStreams.receive,
    );
    const upload = (id, ...chunks) =>
      handler.serve({ signal, read: async () => chunks.shift() }, Buffer.from(id));
    const old = imageWith('old');
    const next = imageWith('next');

    // Unfiltered, such an archive sets its tag. The engine then prints that in place of an id.
    await expect(engine.load(Readable.from([tar(old.files)]), signal)).rejects.toThrow(
      'did not load',
    );
    const before = await engine.find('db:1', signal);
    expect(before.tags).toEqual(['db:1']);

    await expect(upload(old.id, tar(next.files))).rejects.toThrow('holds another image');
    await expect(upload(next.manifestId, tar(next.files))).rejects.toThrow('holds another image');
    await expect(upload(next.id, tar(next.files).subarray(0, 3000))).rejects.toThrow(
      'is incomplete',
    );
    const twice = tar({ ...next.files, './manifest.json': next.files['manifest.json'] });
    await expect(upload(next.id, twice)).rejects.toThrow('unexpected entry');
    expect(await engine.list('shoal-pushed', signal)).toEqual([]);

    await upload(next.id, tar(next.files));
    expect((await engine.find(keeperTag(next.id), signal)).tags).toEqual([keeperTag(next.id)]);
    expect(await engine.find('db:1', signal)).toEqual(before);
    await expect(upload(next.id, tar(old.files))).rejects.toThrow('holds another image');
  },
);
