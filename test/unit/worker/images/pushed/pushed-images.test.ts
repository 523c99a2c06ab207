// Transfers between in-memory engines. GNU tar writes and reads the archives.
import { HeldImages } from '../../../../../worker/images/pushed/held-images.ts';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';

import { ShoalError } from '../../../../../common/pure/errors.ts';
import { seededRandom } from '../../../../../common/pure/random.ts';
import { imageServer } from '../../../../../worker/images/pushed/image-server.ts';
import { keeperTag } from '../../../../../common/pure/images/image-reference.ts';
import { ImageIdentity } from '../../../../../common/run/image-archive/image-identity.ts';
import { loadImage } from '../../../../../common/run/image-archive/load.ts';
import { tarFile, TarReader } from '../../../../../common/run/image-archive/tar.ts';
import { archiveAbove, countHeldLayers } from '../../../../../common/run/image-archive/layers.ts';
import { untaggedArchive } from '../../../../../common/run/image-archive/untagged-archive.ts';
import { KeptLog } from '../../../../lib/fakes/kept-log.ts';

const { signal } = new AbortController();
const digest = (content) => `sha256:${createHash('sha256').update(content).digest('hex')}`;
const configText = '{"rootfs":{}}';
const hex = digest(configText).slice(7);
const other = 'b'.repeat(64);
const id = `sha256:${hex}`;
const layer = `${hex}/layer.tar`;
const listed = (config = hex) => ({ Config: `${config}.json`, Layers: [layer] });
const files = (config = hex) => ({
  'manifest.json': JSON.stringify([{ ...listed(config), RepoTags: ['nginx:latest'] }]),
  repositories: '{"nginx":{"latest":"x"}}',
  [layer]: 'x'.repeat(3000),
  [`${config}.json`]: config === hex ? configText : '{"rootfs":{},"os":"other"}',
});

function tar(entries, format = 'ustar'): Buffer {
  const directory = mkdtempSync(join(tmpdir(), 'shoal-tar-'));
  for (const [name, content] of Object.entries(entries)) {
    const path = join(directory, name);
    mkdirSync(dirname(path), { recursive: true });
    if (typeof content === 'string') writeFileSync(path, content);
    else symlinkSync(content.link, path);
  }
  const args = ['-c', `--format=${format}`, '-C', directory, ...Object.keys(entries)];
  const archive = execFileSync('tar', args);
  rmSync(directory, { recursive: true });
  return archive;
}

const extract = (input, name) => execFileSync('tar', ['-xO', name], { input }).toString();
const joined = async (chunks) => Buffer.concat(await Array.fromAsync(chunks));

function pieces(bytes: Buffer, error?: Error) {
  let at = 0;
  return async () => {
    if (at >= bytes.length && error !== undefined) throw error;
    return at < bytes.length ? bytes.subarray(at, (at += 333)) : undefined;
  };
}

describe('a received archive', () => {
  const rewritten = (archive, options?) =>
    joined(untaggedArchive(new TarReader(pieces(archive)), options));

  test.each(['ustar', 'pax'])(
    'in %s format keeps its content and loses every tag',
    async (format) => {
      const manifest = { mediaType: 'm', digest: id, size: 7 };
      const annotations = { 'io.containerd.image.name': 'nginx:latest' };
      const index = JSON.stringify({ manifests: [{ ...manifest, annotations }] });
      const link = { [`${other}/layer.tar`]: { link: `../${layer}` } };
      const archive = await rewritten(tar({ ...files(), 'index.json': index, ...link }, format));
      expect(archive.toString()).not.toContain('nginx');
      expect(extract(archive, layer)).toBe(files()[layer]);
      expect(JSON.parse(extract(archive, 'manifest.json'))).toEqual([listed()]);
      expect(JSON.parse(extract(archive, 'index.json')).manifests).toEqual([manifest]);
      expect(execFileSync('tar', ['-tv'], { input: archive }).toString()).toContain(
        `-> ../${layer}`,
      );
    },
  );

  test.each([
    [{ './manifest.json': '[]' }, 'unexpected entry'],
    [{ ...files(), 'manifest.json': { link: layer } }, 'unexpected entry'],
    [{ [layer]: { link: '../manifest.json' } }, 'unexpected entry'],
    [{ [layer]: 'x' }, 'exactly one image'],
    [{ 'manifest.json': JSON.stringify([listed(), listed(other)]) }, 'exactly one image'],
    [{ 'manifest.json': '[{' }, 'exactly one image'],
    [
      { 'manifest.json': files()['manifest.json'], [`${hex}.json`]: configText },
      'leaves out parts',
    ],
    [{ 'index.json': '{}' }, 'leaves out parts'],
  ])('with the entries %j is refused', async (entries, message) => {
    await expect(rewritten(tar(entries))).rejects.toThrow(message);
  });

  const manifest = JSON.stringify({ config: { digest: id } });
  const index = JSON.stringify({ manifests: [{ digest: digest(manifest) }] });
  const blob = (text) => ({ [`blobs/sha256/${digest(text).slice(7)}`]: text });
  const rootedAt = (root) => ({ 'index.json': JSON.stringify({ manifests: [{ digest: root }] }) });
  const indexed = { ...files(), ...blob(manifest), ...blob(index), ...rootedAt(digest(index)) };
  const checked = (archive, imageId) =>
    rewritten(archive, { identity: new ImageIdentity(imageId, digest) });

  test('keeps its index only if the id is that of the index', async () => {
    expect((await checked(tar(indexed), id)).toString()).not.toMatch(/index\.json|oci-layout/);
    expect(extract(await checked(tar(indexed), digest(index)), 'index.json')).toContain(
      digest(index),
    );
  });

  test.each([
    ["another config under the id's name", { [`${hex}.json`]: '{"rootfs":{} }' }, id],
    ['a config that the index does not lead to', files(other), digest(index)],
    ['another index', rootedAt(digest(manifest)), digest(index)],
  ])('with %s is refused', async (_, entries, imageId) => {
    await expect(checked(tar({ ...indexed, ...entries }), imageId)).rejects.toThrow(
      'holds another image',
    );
  });

  test('with a second config of the same name is refused', async () => {
    const archive = Buffer.concat([tarFile(`${hex}.json`, Buffer.from(configText)), tar(files())]);
    await expect(checked(archive, id)).rejects.toThrow('repeats the entry');
  });
});

test.each([
  ['is removed', [], [], [id]],
  ['stays if it was there before', [{ Id: id }], [], []],
  ['stays if it has a tag', [], ['mine:1'], []],
])(
  'an image that cannot be unpacked fails the load, and %s',
  async (_, before, RepoTags, expected) => {
    const removed = [];
    const responses = { '/info': 'io.containerd.snapshotter.v1', '/images/json?all=1': before };
    const output = [`Loaded image ID: ${id}\n`, `Error unpacking image ${id}: no space left\n`];
    const loading = loadImage({
      get: async (path) => responses[path] ?? { RepoTags },
      load: async () => output.map((stream) => ({ stream })),
      remove: async (one) => removed.push(one),
      failure: (message) => new Error(message),
    });
    await expect(loading).rejects.toThrow('cannot unpack the image: no space left');
    expect(removed).toEqual(expected);
  },
);

describe('the layers that an engine has', () => {
  test('are left out of the archive, unless a higher layer links to them', async () => {
    const [first, second, third, fourth] = [1, 2, 3, 4].map(
      (one) => `${String(one).repeat(64)}/layer.tar`,
    );
    const manifest = JSON.stringify([{ ...listed(), Layers: [first, second, third, fourth] }]);
    const layers = { [first]: 'a', [second]: 'b', [third]: { link: `../${first}` }, [fourth]: 'c' };
    const whole = tar({ ...layers, [`${hex}.json`]: configText, 'manifest.json': manifest });
    const input = await joined(
      archiveAbove(async function* () {
        yield whole;
      }, 2),
    );
    expect(execFileSync('tar', ['-t'], { input }).toString().trim().split('\n')).toEqual([
      first,
      third,
      fourth,
      `${hex}.json`,
      'manifest.json',
    ]);
  });

  test.each([
    ['overlay2', 2],
    ['io.containerd.snapshotter.v1', 0],
  ])('count from the lowest up, with %s: %d', async (driver, count) => {
    const responses = {
      '/info': { DriverStatus: [['driver-type', driver]] },
      '/images/json': [{ Id: 'x' }, { Id: 'removed' }, { Id: 'y' }],
      '/images/x/json': { RootFS: { Layers: ['other', 'b', 'c'] } },
      '/images/y/json': { RootFS: { Layers: ['a', 'b', 'other'] } },
    };
    expect(await countHeldLayers(async (path) => responses[path], ['a', 'b', 'c'])).toBe(count);
  });
});

/** A node whose holders send what `sources` says: an archive's reader, or nothing if they are down. It has no place for layers. */
function node(sources) {
  const held = new Map<string, string[]>();
  const reports = [];
  const opened = [];
  const engine = {
    find: async (reference) => {
      const found = [...held].find(([key, tags]) => key === reference || tags.includes(reference));
      return found && { id: found[0], tags: found[1] };
    },
    digest,
    load: async (archive) => {
      const bytes = await joined(archive);
      if (!bytes.includes(files()[layer])) throw new ShoalError('engineRefused', 'no such file');
      const [{ Config }] = JSON.parse(extract(bytes, 'manifest.json'));
      const loaded = `sha256:${Config.slice(0, 64)}`;
      held.set(loaded, []);
      return loaded;
    },
    tag: async (key, tag) => held.get(key).push(tag),
    remove: async (key) => held.delete(key),
  };
  const holders = Object.entries(sources).map(([name, read]) => ({
    nodeId: name,
    hostname: name,
    down: read === undefined,
  }));
  const unary = async (_, request) =>
    'held' in request ? reports.push(request.held) : { sizeBytes: 3000, holders };
  const openStream = async ({ nodeId }) => {
    opened.push(nodeId);
    return { read: sources[nodeId], [Symbol.dispose]: () => undefined };
  };
  const cluster = () => ({ manager: () => ({ unary }), openStream });
  const random = { ...seededRandom(1), u32: () => 0 };
  let nowMs = 0;
  const server = imageServer({
    engine,
    cluster,
    clock: { nowMs: () => nowMs, sleep: async (durationMs) => void (nowMs += durationMs) },
    random,
    log: new KeptLog(),
  });
  const ensure = (progress = () => undefined) =>
    server.images.ensure(`app:1@${id}`, progress, signal);
  return { engine, held, reports, opened, server, ensure };
}

describe('a node that needs a pushed image', () => {
  const dying = () => pieces(tar(files()).subarray(0, 4000), new ShoalError('unavailable', 'gone'));

  test('tries the next holder when one dies midway, once for all its tasks', async () => {
    const rig = node({ down: undefined, n1: dying(), n2: pieces(tar(files())) });
    const lines = [];
    await Promise.all([rig.ensure((line) => lines.push(line)), rig.ensure()]);
    await rig.ensure();
    expect(rig.opened).toEqual(['n1', 'n2']);
    expect(lines).toContain('fetching app:1 from n2: 0B of 2.93KiB');
    expect([...rig.held]).toEqual([[id, [keeperTag(id)]]]);
    expect(rig.reports.at(-1)).toBe(true);
  });

  test('asks the only holder again after a broken transfer', async () => {
    const reads = [dying(), dying(), pieces(tar(files()))];
    const rig = node({ n1: () => reads[rig.opened.length - 1]() });
    expect(await rig.ensure()).toBe(id);
  });

  test('asks again for as long as the transfers get further', async () => {
    const gone = new ShoalError('unavailable', 'gone');
    const broken = (_, index) => pieces(tar(files()).subarray(0, 3000 + index), gone);
    const reads = [...Array.from({ length: 70 }, broken), pieces(tar(files()))];
    const rig = node({ n1: () => reads[rig.opened.length - 1]() });
    expect(await rig.ensure()).toBe(id);
  });

  test('blames no holder while its own engine is down', async () => {
    const rig = node({ n1: pieces(tar(files())) });
    rig.engine.load = () => Promise.reject(new ShoalError('engineUnavailable', 'no engine'));
    await expect(rig.ensure()).rejects.toMatchObject({ code: 'engineUnavailable' });
  });

  test.each([
    ['there is no holder', () => ({}), 'no node has a copy; push it again'],
    ['the only holder is down', () => ({ n1: undefined }), '(n1: the node is down)'],
    ['the only holder dies', () => ({ n1: dying() }), '(n1: gone)'],
    ['it gets another image', () => ({ n1: pieces(tar(files(other))) }), 'holds another image'],
  ])('keeps nothing and says why if %s', async (_, sources, reason) => {
    const rig = node(sources());
    await expect(rig.ensure()).rejects.toMatchObject({
      code: 'notFound',
      message: expect.stringContaining(reason),
    });
    expect([...rig.held]).toEqual([]);
  });
});

test('a node sends no image without the keeper tag, and reports that it has no copy', async () => {
  const rig = node({});
  rig.held.set(id, ['private:1']);
  const sending = rig.server.streams[0].serve({ signal }, Buffer.from(id));
  await expect(sending).rejects.toThrow('the image was removed from its engine');
  expect(rig.reports).toEqual([false]);
});

test('a node reports its copies once for each incarnation of the cluster, and again after a failure', async () => {
  const mistagged = { id: `sha256:${other}`, tags: [keeperTag(id)] };
  const held = new HeldImages({
    list: async () => [{ id, tags: [keeperTag(id)] }, mistagged],
    usesContainerdStore: async () => false,
  });
  const reported = [];
  const channel = { unary: async (_, { imageId }) => reported.push(imageId) };
  const broken = { unary: () => Promise.reject(new ShoalError('unavailable', 'no leader')) };
  await expect(held.report(broken, 1, signal)).rejects.toThrow('no leader');
  for (const incarnation of [1, 1, 2]) await held.report(channel, incarnation, signal);
  expect(reported).toEqual([id, id]);
});
