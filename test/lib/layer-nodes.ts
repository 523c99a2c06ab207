// Nodes with in-memory engines and disks, between which images move as layers.
import { sha256 } from '../../common/platform/engine/layer-digest.ts';
import { ImageArchiveFiles } from '../../common/platform/image-archive-files.ts';
import { LayerDirectory } from '../../common/platform/layer-directory.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { keeperTag } from '../../common/pure/images/image-reference.ts';
import { seededRandom } from '../../common/pure/random.ts';
import { awaitSignal } from '../../common/run/await-signal.ts';
import { layerArchive } from '../../common/run/image-archive/layer-archive.ts';
import { writeLayers } from '../../common/run/image-archive/layer-transfer.ts';
import { padded, readerOf, tarHeader } from '../../common/run/image-archive/tar.ts';
import { askForNeed, sendArchive } from '../../manager/images/pushed/image-copies.ts';
import { imageServer } from '../../worker/images/pushed/image-server.ts';
import { diskOwner, diskWith } from './disk-owner.ts';
import { KeptLog } from './fakes/kept-log.ts';
import { MemoryDisk } from './fakes/memory-disk.ts';

export const { signal } = new AbortController();
export const admin = { IsAdmin: true };
/** Pauses end at once, and deadlines never. */
const sleep = async (durationMs, until) => {
  if (durationMs > 60_000) await awaitSignal(new Promise(() => {}), until);
};
export const newDisk = () => new MemoryDisk({ random: seededRandom(1) });

export async function imageOf(...contents) {
  const files = new LayerDirectory(newDisk(), '/layers');
  const layers = contents.map((one) => sha256(Buffer.from(one)));
  const config = Buffer.from(
    JSON.stringify({ architecture: 'amd64', rootfs: { diff_ids: layers } }),
  );
  const id = sha256(config);
  for (const one of [config, ...contents]) await files.add([Buffer.from(one)], [id, ...layers]);
  const stored = await files.list();
  const blobs = layers.map((layer) => stored.get(layer));
  const save = () => layerArchive(files, { config: stored.get(id), blobs, held: [] });
  return { id, name: `app:1@${id}`, files, layers, config, contents, save, tags: [keeperTag(id)] };
}

function fakeEngine() {
  const images = new Map();
  const exported = [];
  const loaded = [];
  const content = (layer) =>
    [...images.values()].map((one) => one.contents[one.layers.indexOf(layer)]).find(Boolean);
  return {
    images,
    exported,
    /** The names of all entries that loads have begun. */
    loaded,
    usesContainerdStore: async () => false,
    digest: sha256,
    find: async (reference) => images.get(reference.replace('shoal-pushed', 'sha256')),
    tag: async (id, tag) => void images.set(id, { ...images.get(id), tags: [tag] }),
    remove: async (id) => void images.delete(id),
    save: async (id) => images.get(id).save(),
    heldLayers: async (layers) => layers.filter(content).map((digest) => ({ digest })),
    export: async ({ config }, { files, wanted }) => {
      exported.push(...wanted);
      for (const layer of wanted) await files.add([content(layer)], wanted);
      return config;
    },
    load: async (archive) => {
      const { reader } = readerOf(archive);
      const entries = new Map();
      for (let entry = await reader.header(); entry; entry = await reader.header()) {
        loaded.push(entry.name);
        const bytes = Buffer.from(await reader.whole(padded(entry.size))).subarray(0, entry.size);
        if (bytes[0] === 31) throw new ShoalError('engineRefused', 'gzip: invalid header');
        entries.set(entry.name, bytes);
      }
      const [{ Layers }] = JSON.parse(entries.get('manifest.json'));
      const layers = Layers.map(
        (path) => entries.get(path) ?? content(`sha256:${path.slice(-64)}`),
      );
      const image = await imageOf(...layers);
      images.set(image.id, { ...image, tags: [] });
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
export function node(holder?, disk = newDisk()) {
  const engine = fakeEngine();
  const wire = { bytes: 0, cutAt: 0 };
  const state = { nowMs: 0, free: 50e9 };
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

/** A tar archive of incompressible files, which all have that time. An edit inserts its text into the middle of the first, large one. */
export function appLayer(modifiedSeconds: number, edit = ''): Buffer {
  const random = seededRandom(7);
  const sizes = [600_000, ...Array.from({ length: 100 }, () => 1 + (random.u32() % 20_000))];
  const entries = sizes.flatMap((length, at) => {
    const bytes = Buffer.from(Uint8Array.from({ length }, () => random.u32()));
    const content =
      at > 0
        ? bytes
        : Buffer.concat([bytes.subarray(0, 3e5), Buffer.from(edit), bytes.subarray(3e5)]);
    const size = content.length;
    return [
      tarHeader({ name: `app/${at}.js`, type: '0', size, link: '', modifiedSeconds }),
      content,
      Buffer.alloc(padded(size) - size),
    ];
  });
  return Buffer.concat([...entries, Buffer.alloc(1024)]);
}
