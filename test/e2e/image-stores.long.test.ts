/**
 * Pushed images in a cluster that mixes the classic and the containerd image store. Hosts 1 (containerd) and 2 (classic) are managers, and the
 * engines of hosts 3 (containerd) and 4 (classic) are the clients'. It needs SHOAL_TEST_ENGINE. The steps run in order.
 */
import { createHash, randomBytes } from 'node:crypto';
import * as fs from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { parseByteSize } from '../../common/pure/text/byte-size.ts';
import { keeperTag } from '../../common/pure/images/image-reference.ts';
import { tarFile } from '../../common/run/image-archive/tar.ts';
import { hasContainerdStore } from '../integration/lib/dockerd.ts';
import type { Host } from '../integration/testbed/host.ts';
import { shoalSwarm, Swarm } from '../integration/testbed/swarm.ts';
import { Testbed } from '../integration/testbed/testbed.ts';
import { outputOf, runCommand } from './lib/clients.ts';
import { sourceProgram } from './lib/shoal-node.ts';

const started = new AsyncDisposableStack();
let bed: Testbed;
let directory: string;
let operator: Record<string, string>;
const zstdBase = randomBytes(3e6);
const waiting = { timeout: 60_000, interval: 500 };

beforeAll(async () => {
  if (!hasContainerdStore) throw new Error('SHOAL_TEST_ENGINE must name a current engine');
  directory = await fs.mkdtemp(join(tmpdir(), 'shoal-stores-'));
  started.defer(() => fs.rm(directory, { recursive: true, force: true }));
  bed = started.use(await Testbed.start({ hosts: 4, withDaemons: false, containerdHosts: [1, 3] }));
  const [first, second] = bed.hosts;
  await Promise.all([
    first.startDaemon({ '--api-addr': `${first.address}:2376` }),
    second.startDaemon(),
  ]);
  await Swarm.form(shoalSwarm, [first, second], []);
  await fs.writeFile(join(directory, 'ca.pem'), outputOf(await first.shoal('ca')));
  operator = {
    SHOAL_HOST: `tcp://${first.address}:2376`,
    SHOAL_CA_FILE: join(directory, 'ca.pem'),
    SHOAL_TOKEN: outputOf(await first.shoal('token', 'create', '-q', '--role', 'operator', 'ci')),
  };
}, 200_000);

afterAll(() => started.disposeAsync(), 120_000);

/** Runs `shoal` against a manager, with the engine of `client` as its own. */
function shoal(client: number, manager: number, args: string[], env = {}, network = client) {
  const { engine } = bed.host(client);
  // The folder of Node.js has no `docker`, so builds use the engine's API.
  const node = ['env', `PATH=${dirname(process.execPath)}`, process.execPath];
  return runCommand(
    [...bed.host(network).engine.inside, ...node, join(dirname(sourceProgram), 'main.ts'), ...args],
    {
      SHOAL_HOST: `unix://${bed.host(manager).node.socketPath}`,
      DOCKER_HOST: `unix://${engine.socketPath}`,
      DOCKER_CONFIG: directory,
      NODE_COMPILE_CACHE: join(dirname(sourceProgram), '../node_modules/.cache/shoal'),
      ...env,
    },
  );
}

const onEngine = async (number: number, ...args: string[]) =>
  outputOf(await bed.host(number).dockerOfEngine(...args));
const imagesOn = async (number: number) =>
  (await onEngine(number, 'images', '-aq', '--no-trunc')).split('\n').toSorted();
const digestOf = (bytes: Uint8Array) =>
  `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
const sent = ({ stderr }) =>
  [...stderr.matchAll(/sent (\S+) from/g)].reduce((sum, [, size]) => sum + parseByteSize(size), 0);
const json = (value: unknown) => Buffer.from(JSON.stringify(value));

/** Loads an image as BuildKit makes it: an index of two platforms and an attestation, with compressed layers. */
async function loadIndex(number: number, tag: string, { bytes = 100, lacksLayer = false } = {}) {
  const files: Uint8Array[] = [];
  const blob = (type: string, content: Uint8Array, isLeftOut = false) => {
    const digest = digestOf(content);
    if (!isLeftOut) files.push(tarFile(`blobs/${digest.replace(':', '/')}`, content));
    return { mediaType: `application/vnd.oci.image.${type}`, digest, size: content.length };
  };
  const configs: string[] = [];
  const manifests = ['arm64', 'amd64', 'unknown'].map((architecture) => {
    const platform = { os: architecture === 'unknown' ? 'unknown' : 'linux', architecture };
    const tar = Buffer.concat([tarFile('data', randomBytes(bytes)), Buffer.alloc(1024)]);
    const rootfs = { type: 'layers', diff_ids: [digestOf(tar)] };
    const config = blob(
      'config.v1+json',
      json({ ...platform, config: { Cmd: ['/data'] }, rootfs }),
    );
    configs.push(config.digest);
    const layers = [blob('layer.v1.tar+gzip', gzipSync(tar), lacksLayer)];
    const mediaType = 'application/vnd.oci.image.manifest.v1+json';
    const manifest = json({ schemaVersion: 2, mediaType, config, layers });
    return { ...blob('manifest.v1+json', manifest), platform };
  });
  Object.assign(manifests[2], {
    annotations: { 'vnd.docker.reference.type': 'attestation-manifest' },
  });
  const index = blob('index.v1+json', json({ schemaVersion: 2, manifests }));
  const root = {
    ...index,
    annotations: { 'io.containerd.image.name': `docker.io/library/${tag}` },
  };
  files.push(
    tarFile('oci-layout', json({ imageLayoutVersion: '1.0.0' })),
    tarFile('index.json', json({ schemaVersion: 2, manifests: [root] })),
  );
  const path = join(directory, 'image.tar');
  await fs.writeFile(path, Buffer.concat([...files, Buffer.alloc(1024)]));
  await onEngine(number, 'load', '-i', path);
  return { indexId: index.digest, configId: configs[1] };
}

/** Runs `action` while the engine has almost no room to unpack a layer. */
async function withFullDisk({ engine }: Host, action: () => Promise<void>) {
  const snapshots = 'data/containerd/daemon/io.containerd.snapshotter.v1.overlayfs/snapshots';
  const path = engine.socketPath.replace(/docker\.sock$/, snapshots);
  await engine.exec('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'none', path]);
  try {
    await action();
  } finally {
    await engine.exec('umount', ['-l', path]);
  }
}

const running = async (number: number, name: string) =>
  (await bed.host(number).containers())
    .filter((one) => one.isRunning && one.name.includes(name))
    .map(({ id }) => id);

test.for([
  ['classic', 'containerd', 4, 1],
  ['containerd', 'classic', 3, 2],
  ['containerd', 'containerd', 3, 1],
] as const)(
  'deploys from a %s store to a %s store, and again without a restart',
  async ([, , client, manager]) => {
    const name = `shop${client}${manager}`;
    const build = `{ context: ., dockerfile_inline: "FROM ${bed.image}\\nCOPY compose.yaml /" }`;
    const compose = `services: { app: { image: "${name}:1", build: ${build}, deploy: { mode: global } } }`;
    await fs.mkdir(join(directory, name));
    await fs.writeFile(join(directory, name, 'compose.yaml'), compose);
    const deploy = ['deploy', name, '--verbose', '--project-directory', join(directory, name)];
    outputOf(await shoal(client, manager, deploy));
    const containers = [...(await running(1, name)), ...(await running(2, name))];
    expect(containers).toHaveLength(2);
    // The tag means the same image, whichever store it is pushed from.
    const pinned = outputOf(await shoal(client, manager, ['push', `${name}:1`]));
    expect(outputOf(await shoal(client, 3 - manager, ['push', `${name}:1`]))).toBe(pinned);
    expect(await bed.host(1).mustDocker('service', 'inspect', `${name}_app`)).toContain(pinned);
    for (const env of [{}, operator]) {
      const again = await shoal(client, manager, deploy, env);
      expect(outputOf(again)).toContain(`${name} is up to date`);
      expect(again.stderr).not.toContain('pushing');
    }
    expect([...(await running(1, name)), ...(await running(2, name))]).toEqual(containers);
    outputOf(await bed.host(1).shoal('stack', 'rm', name));
  },
);

test.for([
  ['containerd', 'an admin', 3, 2],
  ['classic', 'an admin', 4, 1],
  ['containerd', 'a stack token', 3, 1],
  ['classic', 'a stack token', 4, 1],
] as const)('from a %s store, %s sends only what is missing', async ([, who, client, manager]) => {
  const name = `edit${client}${who.length}`;
  const write = (file, content) => fs.writeFile(join(directory, name, file), content);
  await fs.mkdir(join(directory, name));
  await write('compose.yaml', 'services: { app: { build: ., deploy: { mode: global } } }');
  await write('Dockerfile', `FROM ${bed.image}\nCOPY large /\nCOPY text /`);
  await write('large', randomBytes(40e6));
  const create = ['token', 'create', '-q', '--role', 'operator', '--stack', name, name];
  const token = { ...operator, SHOAL_TOKEN: outputOf(await bed.host(1).shoal(...create)) };
  const deploy = async (text) => {
    await write('text', text);
    const args = ['deploy', name, '--verbose', '--project-directory', join(directory, name)];
    return await shoal(client, manager, args, who === 'an admin' ? {} : token);
  };

  if (who !== 'an admin') {
    const nft = (rules) => bed.host(1).engine.exec('nft', [rules]);
    await nft(`table inet cut { chain input { type filter hook input priority -300;
        tcp dport 2376 quota over 35 mbytes reject with tcp reset; }; }`);
    expect(await deploy('one')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('Repeat the command'),
    });
    await nft('delete table inet cut');
    expect(outputOf(await bed.host(1).shoal('image', 'ls'))).not.toContain(name);
  }
  const whole = await deploy('one');
  outputOf(whole);
  expect(sent(whole) < 25e6).toBe(who !== 'an admin');
  const before = await traffic();
  const edit = await deploy('two');
  outputOf(edit);
  expect(sent(edit)).toBeLessThan(20_000);
  expect((await traffic()) - before).toBeLessThan(2e6);
  for (const number of [1, 2]) {
    await expect.poll(() => running(number, name), waiting).toHaveLength(1);
    expect(
      await onEngine(number, 'cp', `${(await running(number, name))[0]}:/text`, '-'),
    ).toContain('two');
  }
  outputOf(await bed.host(1).shoal('stack', 'rm', name));
});

test.for([
  ['containerd', 'single layers', 3, 3],
  ['classic', 'single layers', 4, 4],
  // In another network, the engine cannot reach the client's port.
  ['containerd', 'whole images', 3, 4],
  ['classic', 'whole images', 4, 3],
] as const)(
  'a %s store that exports %s sends the changes of a shared layer once, through any manager',
  async ([, , client, network]) => {
    const name = `delta${client}${network}`;
    const large = randomBytes(8e6);
    const write = (file, content) => fs.writeFile(join(directory, name, file), content);
    await fs.mkdir(join(directory, name, 'app'), { recursive: true });
    const service = (target) =>
      `{ build: { context: ., target: ${target} }, deploy: { mode: global, update_config: { monitor: 1s } } }`;
    await write('compose.yaml', `services: { web: ${service('web')}, job: ${service('job')} }`);
    // Both builds run this step. A new directory would get the time of each, and their layers would differ.
    await write('Dockerfile', `FROM ${bed.image} AS web\nCOPY app /\nFROM web AS job\nENV IS=job`);
    const deploy = async (manager, text) => {
      await write(
        'app/large',
        Buffer.concat([large.subarray(0, 4e6), Buffer.from(text), large.subarray(4e6)]),
      );
      await write('app/text', text);
      const args = ['deploy', name, '--verbose', '--project-directory', join(directory, name)];
      const result = await shoal(client, manager, args, {}, network);
      outputOf(result);
      expect(result.stderr).not.toContain('cannot send single layers');
      for (const number of [1, 2])
        for (const id of await running(number, name))
          expect(await onEngine(number, 'cp', `${id}:/text`, '-')).toContain(text);
      expect(await running(manager, name)).toHaveLength(2);
      return sent(result);
    };
    expect(await deploy(1, 'first')).toBeLessThan(1.5 * large.length + (await sizeOfBase(client)));
    expect(await deploy(2, 'the second')).toBeLessThan(0.02 * large.length);
    outputOf(await bed.host(1).shoal('stack', 'rm', name));
  },
);

async function sizeOfBase(client: number): Promise<number> {
  return Number(await onEngine(client, 'image', 'inspect', '-f', '{{.Size}}', bed.image));
}

/** Loads an image whose lower layer is always the same. */
async function loadZstd(tag: string, top: string): Promise<void> {
  const layers = [zstdBase, Buffer.from(top)].map((one, at) =>
    Buffer.concat([tarFile(`file${at}`, one), Buffer.alloc(1024)]),
  );
  const rootfs = { type: 'layers', diff_ids: layers.map(digestOf) };
  const config = json({ os: 'linux', architecture: 'amd64', config: { Cmd: ['/file0'] }, rootfs });
  const blobs = [config, ...layers.map((one) => zstdCompressSync(one))];
  const paths = blobs.map((one) => `blobs/${digestOf(one).replace(':', '/')}`);
  const listing = json([{ Config: paths[0], RepoTags: [tag], Layers: paths.slice(1) }]);
  const files = [
    ...blobs.map((one, at) => tarFile(paths[at], one)),
    tarFile('manifest.json', listing),
  ];
  await fs.writeFile(join(directory, 'image.tar'), Buffer.concat([...files, Buffer.alloc(1024)]));
  await onEngine(3, 'load', '-i', join(directory, 'image.tar'));
}

test.for([1, 2])('layers in zstd are sent once through manager %d', async (manager) => {
  const push = async (top) => {
    await loadZstd('zstd:1', top);
    const result = await shoal(3, manager, ['push', 'zstd:1']);
    outputOf(result);
    return sent(result);
  };
  await push(`one ${manager}`);
  const before = await traffic();
  expect(await push(`two ${manager}`)).toBeLessThan(20_000);
  expect((await traffic()) - before).toBeLessThan(1e6);
  outputOf(await bed.host(1).shoal('image', 'rm', 'zstd:1'));
});

/** The bytes between the two managers. */
async function traffic(): Promise<number> {
  const { stdout } = await bed.host(2).engine.exec('ip', ['-j', '-s', 'link', 'show', 'eth0']);
  const { rx, tx } = JSON.parse(stdout)[0].stats64;
  return rx.bytes + tx.bytes;
}

test.for([1, 2])(
  "an index is pushed through manager %d as the nodes' platform, and removed",
  async (manager) => {
    const { configId } = await loadIndex(3, 'multi:1');
    const before = [await imagesOn(1), await imagesOn(2)];
    expect(outputOf(await shoal(3, manager, ['push', 'multi:1']))).toBe(`multi:1@${configId}`);
    for (const number of [1, 2])
      expect(
        await onEngine(number, 'inspect', '-f', '{{.Architecture}}', keeperTag(configId)),
      ).toBe('amd64');
    outputOf(await bed.host(1).shoal('image', 'rm', 'multi:1'));
    expect([await imagesOn(1), await imagesOn(2)]).toEqual(before);
  },
);

test('both stores get a needed image back from their archives after a prune', async () => {
  const manager = bed.host(1);
  const pinned = outputOf(await shoal(3, 1, ['push', 'shop31:1']));
  const create = ['service', 'create', '-d', '--name=idle', '--mode=global'];
  await manager.mustDocker(...create, '--constraint=node.labels.awake==yes', 'shop31:1');
  for (const number of [1, 2]) {
    const index = `${bed.host(number).node.dataRoot}/worker/images/index`;
    await expect.poll(() => fs.readdir(index), waiting).toContain(pinned.slice(-64));
    await onEngine(number, 'system', 'prune', '-af');
    expect(await onEngine(number, 'images', '-q', 'shoal-pushed')).toBe('');
  }
  await manager.mustDocker(
    'service',
    'update',
    '-d',
    '--constraint-rm=node.labels.awake==yes',
    'idle',
  );
  for (const number of [1, 2])
    await expect.poll(() => running(number, 'idle'), waiting).toHaveLength(1);
  await manager.mustDocker('service', 'rm', 'idle');
});

test('the containerd store gets no damaged layer, however often its archive is damaged', async () => {
  const manager = bed.host(1);
  const folder = `${bed.host(1).node.dataRoot}/worker/images`;
  const id = outputOf(await shoal(3, 1, ['push', 'shop31:1'])).slice(-64);
  const create = ['service', 'create', '-d', '--name=idle', '--constraint=node.hostname==n1'];
  await manager.mustDocker(...create, '--replicas=0', 'shop31:1');
  for (const offset of [100, 200, 300]) {
    const files = async () => (await fs.readFile(`${folder}/index/${id}`, 'utf8')).split('\n');
    const openLowest = async () => await fs.open(`${folder}/entries/${(await files())[1]}`, 'r+');
    await using file = await vi.waitFor(openLowest, waiting);
    await file.write('damage', offset);
    // The engine fails a prune while it removes a container.
    await expect.poll(() => onEngine(1, 'ps', '-aq', '--filter', 'name=idle'), waiting).toBe('');
    await onEngine(1, 'system', 'prune', '-af');
    await manager.mustDocker('service', 'scale', '-d', 'idle=1');
    await expect.poll(() => running(1, 'idle'), waiting).toHaveLength(1);
    await manager.mustDocker('service', 'scale', '-d', 'idle=0');
    await expect.poll(() => running(1, 'idle'), waiting).toHaveLength(0);
  }
  await manager.mustDocker('service', 'rm', 'idle');
});

test('a full disk during unpacking fails a push and a pull, and only its own copy is removed', async () => {
  const { configId } = await loadIndex(3, 'large:1', { bytes: 500_000 });
  const remote = `${bed.image.split('/')[0]}/large:1`;
  await onEngine(3, 'tag', 'large:1', remote);
  await onEngine(3, 'push', remote);
  const before = await imagesOn(1);
  await withFullDisk(bed.host(1), async () => {
    const direct = await shoal(3, 1, ['push', 'large:1']);
    expect(direct.stderr).toMatch(/cannot unpack the image: .*no space left on device/);
    const copied = await shoal(3, 2, ['push', 'large:1']);
    expect(copied.stderr).toContain('n1: No such image: large:1: the disk of this node is full');
    expect([direct.code, copied.code, await imagesOn(1)]).toEqual([1, 1, before]);
    const flags = [
      '-d',
      '--name=large',
      '--constraint=node.hostname==n1',
      '--restart-condition=none',
    ];
    await bed.host(1).mustDocker('service', 'create', ...flags, remote);
    await expect
      .poll(() => bed.host(1).mustDocker('service', 'ps', '--no-trunc', 'large'), waiting)
      .toContain('the disk of this node is full');
  });
  outputOf(await shoal(3, 2, ['push', 'large:1']));
  await onEngine(1, 'create', keeperTag(configId));
});

test('an image that its engine cannot save whole is refused, and leaves nothing', async () => {
  const refusal = /"docker save" leaves out parts of the image, .* pull or build it again/;
  await loadIndex(3, 'partial:1', { lacksLayer: true });
  const before = await imagesOn(1);
  expect((await shoal(3, 1, ['push', 'partial:1'])).stderr).toMatch(refusal);
  expect(await imagesOn(1)).toEqual(before);
  const { indexId } = await loadIndex(1, 'partial:1', { lacksLayer: true });
  expect((await bed.host(2).shoal('push', '--from', 'n1', 'partial:1')).stderr).toMatch(refusal);
  expect(outputOf(await bed.host(2).shoal('image', 'ls'))).not.toContain('partial');
  expect(await imagesOn(1)).toContain(indexId);
});
