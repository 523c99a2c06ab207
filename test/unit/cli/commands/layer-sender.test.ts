// The client's side of a push, against nodes with in-memory engines.
import { describe, expect, test } from 'vitest';

import { DaemonError } from '../../../../cli/commands/context.ts';
import { ImageExports } from '../../../../cli/commands/images/build/image-exports.ts';
import { LayerSender } from '../../../../cli/commands/images/build/layer-sender.ts';
import { sha256 } from '../../../../common/platform/engine/layer-digest.ts';
import { LayerDirectory } from '../../../../common/platform/layer-directory.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { message, writeLayers } from '../../../../common/run/image-archive/layer-transfer.ts';
import { jsonFile, tarFile } from '../../../../common/run/image-archive/tar.ts';
import { ask } from '../../../../manager/images/pushed/image-copies.ts';
import { admin, appLayer, imageOf, newDisk, node, signal } from '../../../lib/layer-nodes.ts';

const base = Buffer.alloc(200_000, 'base');
const old = await imageOf(base, appLayer(1));
const edited = await imageOf(base, appLayer(1, 'one more line'));
const rebuilt = await imageOf(base, appLayer(2, 'one more line'));
const layerBytes = appLayer(1).length;
const pathOf = (content) => `blobs/sha256/${sha256(Buffer.from(content)).slice(7)}`;

/** A fresh client, whose engine can export only whole images. */
function client(manager, { rights = admin, earlier = old, before = async () => {} } = {}) {
  const saves = [];
  const paths = [];
  const images = new Map();
  const engine = {
    stream: async ({ query: { names } }) => {
      saves.push(names);
      const all = names.map((id) => images.get(id));
      const contents = all.flatMap(({ config, contents: layers }) => [config, ...layers]);
      const listing = all.map((one) => ({
        Config: pathOf(one.config),
        Layers: one.contents.map(pathOf),
      }));
      const entries = [...new Map(contents.map((one) => [pathOf(one), one]))].map(([path, one]) =>
        tarFile(path, Buffer.from(one)),
      );
      return ReadableStream.from([
        ...entries,
        jsonFile('manifest.json', listing),
        new Uint8Array(1024),
      ]);
    },
  };
  const known = { ...rights, Earlier: earlier?.name };
  const routes = {
    find: ({ body }) => manager.need({ layers: body.Layers }, known),
    index: ({ body: { Layers, Wanted } }) => ask(manager, { ...known, Layers, Wanted }, signal),
    stage: ({ query, upload }) => manager.send(query, { ...rights, IsStaged: true }, upload),
    layers: async ({ query, upload }) => (await manager.send(query, rights, upload), []),
  };
  const call = async (request) => {
    const route = request.path.split('/').at(-1);
    paths.push(route);
    await before(route);
    try {
      return await routes[route](request);
    } catch (error) {
      throw new DaemonError(error.code === 'conflict' ? 409 : 503, error.message);
    }
  };
  const files = Object.assign(new LayerDirectory(newDisk(), '/layers'), {
    [Symbol.asyncDispose]: async () => {},
  });
  const docker = { digest: sha256, openLayerFiles: async () => files };
  const sender = new LayerSender({
    api: { call, stream: call },
    docker,
    exports: new ImageExports(docker),
  });
  const progress = { sentBytes: 0, replacedBytes: 0 };
  const uploadOf = (image) => {
    images.set(image.id, image);
    return { engine, image: { ...image, platform: 'linux/amd64' }, tag: 'app', progress };
  };
  return {
    saves,
    paths,
    stage: (image) => sender.stage(uploadOf(image), signal),
    /** Returns the bytes that the client has sent so far. */
    push: async (image) => {
      expect(await sender.push(uploadOf(image), expect.unreachable, signal)).toEqual([]);
      expect(manager.engine.images.has(image.id)).toBe(true);
      return progress.sentBytes;
    },
  };
}

async function holderOfOld(rights = admin) {
  const n1 = node();
  await n1.upload(old, rights);
  return n1;
}

async function damage(manager, isWanted) {
  const { name } = (await manager.entries()).find(isWanted);
  await using file = await manager.disk.open(`/images/entries/${name}`, 'write');
  await file.write(70_000, Buffer.from('damage'));
}

describe('a rebuilt layer costs what changed in it', () => {
  test.for([
    ['a line', edited],
    ['a line and every time', rebuilt],
  ])('%s', async ([, image]) => {
    const n1 = await holderOfOld();
    expect(await client(n1).push(image)).toBeLessThan(0.02 * layerBytes);
    expect((await n1.entries()).filter(({ name }) => name.includes('.'))).toEqual([]);
  });

  test('if only the engine still has the earlier image', async () => {
    const n1 = await holderOfOld();
    await n1.cleanUp();
    expect(await client(n1).push(rebuilt)).toBeLessThan(0.02 * layerBytes);
    expect(n1.engine.exported).toEqual([old.layers[1]]);
  });

  test.for([admin, { Stack: 'shop', Own: [old.id] }])(
    'through a manager that never had it, for %j',
    async (rights) => {
      expect(await client(node(await holderOfOld()), { rights }).push(rebuilt)).toBeLessThan(
        0.02 * layerBytes,
      );
    },
  );

  test('in a layer that is no tar archive', async () => {
    const n1 = node();
    const earlier = await imageOf(appLayer(1).subarray(9));
    const image = await imageOf(appLayer(1, 'x').subarray(5));
    await n1.upload(earlier);
    expect(await client(n1, { earlier }).push(image)).toBeLessThan(0.05 * layerBytes);
  });

  test('after the unpacked base is damaged', async () => {
    const n1 = await holderOfOld();
    let isDamaged = false;
    const before = async (route) => {
      if (route !== 'stage' || isDamaged) return;
      isDamaged = true;
      await damage(n1, ({ name }) => name.endsWith('.plain'));
    };
    const sender = client(n1, { before });
    expect(await sender.push(rebuilt)).toBeLessThan(0.04 * layerBytes);
    expect(sender.paths.filter((route) => route === 'stage')).toHaveLength(2);
  });
});

describe('a layer travels whole', () => {
  test('if the stored base is damaged', async () => {
    const n1 = await holderOfOld();
    await damage(n1, ({ bytes }) => bytes === layerBytes);
    expect(await client(n1).push(edited)).toBeGreaterThan(layerBytes);
  });

  test('if no holder of the earlier image responds', async () => {
    const silent = { openStream: () => Promise.reject(new ShoalError('unavailable', 'cut')) };
    expect(await client(node(silent)).push(edited)).toBeGreaterThan(layerBytes + base.length);
  });
});

test('a large delta continues after a cut', async () => {
  const n1 = await holderOfOld();
  const random = seededRandom(3);
  const added = Uint8Array.from({ length: 3e6 }, () => random.u32());
  const image = await imageOf(base, Buffer.concat([tarFile('added', added), appLayer(1)]));
  n1.wire.cutAt = n1.wire.bytes + 2.5e6;
  await expect(client(n1).push(image)).rejects.toThrow('cut');
  expect(await client(n1).push(image)).toBeLessThan(1.5e6);
});

test('images share one whole export and the upload of their new layer, and staging loads nothing', async () => {
  const n1 = node();
  const layer = appLayer(3);
  const images = [await imageOf(layer, 'web'), await imageOf(layer, 'worker')];
  const sender = client(n1, { earlier: null });
  await Promise.all(images.map(sender.stage));
  expect([n1.engine.images.size, await n1.server.images.isStored(images[0].id)]).toEqual([
    0,
    false,
  ]);
  const [, bytes] = await Promise.all(images.map(sender.push));
  expect(bytes).toBeLessThan(1.05 * layerBytes);
  expect(sender.saves).toEqual([images.map(({ id }) => id)]);
});

describe('a stack token', () => {
  const stranger = { Stack: 'blog', Own: [] };

  async function deltaOf(bytes, makes) {
    const files = new LayerDirectory(newDisk(), '/layers');
    const head = Buffer.alloc(32);
    head.writeUInt32BE(bytes, 4);
    const delta = await files.pack(ReadableStream.from([head]), { meter: (all) => all });
    const deltas = { bases: [old.layers[1]], blobs: new Map([[makes.layers[0], delta]]) };
    return writeLayers(
      { files, config: makes.config, deltas },
      { Missing: makes.layers, Received: {} },
    );
  }

  test("cannot copy from another stack's layer, and gets the same refusal where the node lacks it", async () => {
    const copy = await imageOf(appLayer(1));
    const n1 = await holderOfOld({ Stack: 'shop' });
    for (const manager of [n1, node()])
      await expect(manager.send(copy, stranger, await deltaOf(layerBytes, copy))).rejects.toThrow(
        /^the node lacks a layer that was not sent$/,
      );
    await n1.send(copy, { Stack: 'shop', Own: [old.id] }, await deltaOf(layerBytes, copy));
    expect(n1.engine.images.has(copy.id)).toBe(true);
  });

  test.for([
    [1000, 'its digest differs'],
    [layerBytes + 1, 'copies bytes that its bases lack'],
  ])('cannot store other content under a digest by copying %i bytes', async ([bytes, text]) => {
    const n1 = await holderOfOld();
    const claimed = await imageOf('claimed');
    await expect(
      n1.send(claimed, { Stack: 'shop', Own: [old.id] }, await deltaOf(bytes, claimed)),
    ).rejects.toThrow(text);
    expect((await n1.need(claimed, admin)).Missing).toEqual(claimed.layers);
  });

  test("gains no image by staging a config that names another stack's layers", async () => {
    const n1 = await holderOfOld({ Stack: 'shop' });
    const copy = await imageOf(appLayer(1));
    const onlyConfig = () => [tarFile('config', copy.config), message({ blobs: [] })];
    await n1.send(copy, { ...stranger, IsStaged: true }, onlyConfig());
    expect(await n1.server.images.isStored(copy.id)).toBe(false);
    await expect(n1.send(copy, stranger, onlyConfig())).rejects.toThrow('lacks a layer');
  });
});

test('a push begins again if the manager has failed while the images were built', async () => {
  const faults = [new DaemonError(503, 'no leader')];
  const before = async () => {
    if (faults.length > 0) await Promise.reject(faults.pop());
  };
  const sender = client(await holderOfOld(), { before });
  await expect(sender.stage(edited)).rejects.toThrow('no leader');
  expect(await sender.push(edited)).toBeLessThan(0.02 * layerBytes);
});
