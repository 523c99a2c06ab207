import { randomBytes } from 'node:crypto';

import { EngineClient } from '../../../../common/platform/engine/client.ts';
import { sha256 } from '../../../../common/platform/engine/layer-digest.ts';
import { LayerDirectory } from '../../../../common/platform/layer-directory.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { layerArchive } from '../../../../common/run/image-archive/layer-archive.ts';
import { watched } from '../../../../common/run/image-archive/layer-transfer.ts';
import { tarFile } from '../../../../common/run/image-archive/tar.ts';
import { MemoryDisk } from '../../../lib/fakes/memory-disk.ts';

const { signal } = new AbortController();
const newFiles = () => new LayerDirectory(new MemoryDisk({ random: seededRandom(1) }), '/layers');
const layerOf = (bytes) => Buffer.concat([tarFile('file', randomBytes(bytes)), Buffer.alloc(1024)]);

/** Loads two images with one base, exports the second's top layer, and then all of it once the first is gone. */
export async function moveTopLayer(socketPath: string): Promise<object> {
  await using client = new EngineClient(socketPath);
  const engine = client.images;
  const base = layerOf(9e6);
  const load = async (tag) => {
    const files = newFiles();
    const contents = [base, layerOf(9)];
    const diff_ids = contents.map(sha256);
    const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
    const text = JSON.stringify({
      os: 'linux',
      architecture,
      rootfs: { type: 'layers', diff_ids },
    });
    const all = [Buffer.from(text), ...contents];
    for (const one of all) await files.add([one], all.map(sha256));
    const stored = await files.list();
    const held = await engine.heldLayers(diff_ids, signal);
    const [config, ...blobs] = all.map((one) => stored.get(sha256(one)));
    const archive = layerArchive(files, { config, held, blobs: blobs.slice(held.length) });
    await engine.tag(await engine.load(archive, signal), tag, signal);
    return held.length;
  };
  const save = engine.save.bind(engine);
  const exported = async (tag, from) => {
    const files = newFiles();
    const image = await engine.find(tag, signal);
    let bytes = 0;
    let saves = 0;
    engine.save = (...all) => ((saves += 1), save(...all));
    const meter = (blob) => watched(blob, (more) => (bytes += more));
    await engine.export(image, { files, wanted: image.layers.slice(from), meter }, signal);
    return { saves, stored: (await files.list()).size, hasExportedBase: bytes > 1e6 };
  };
  await load('app:1');
  await exported('app:1', 0);
  const held = await load('app:2');
  const top = await exported('app:2', 1);
  await engine.remove('app:1', signal);
  // A killed process has left this tag. Only a push removes it.
  if (top.saves === 0) await engine.tag('app:2', '127.0.0.1:5/shoal-export:5', signal);
  const isWhole = (await exported('app:2', 0)).stored === 2;
  return { ...top, held, isWhole, tags: (await engine.find('app:2', signal)).tags };
}
