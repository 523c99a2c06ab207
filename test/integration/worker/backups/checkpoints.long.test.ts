// Checkpoints across two nodes that share one real engine.
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';

import { fillDisk } from '../../../lib/disk-owner.ts';
import { NodeClock } from '../../../../common/platform/clock.ts';
import { EngineClient } from '../../../../common/platform/engine/client.ts';
import { takeCheckpoint } from '../../../../manager/stacks/checkpoints/take-checkpoint.ts';
import { newCheckpointJob } from '../../../../proto/gen/backups.ts';
import { newCheckpointVolume } from '../../../../proto/gen/objects.ts';
import { busyboxImage, loadBusyboxImage } from '../../lib/busybox-image.ts';
import { startDockerd } from '../../lib/dockerd.ts';
import { checkpointNode } from './checkpoint-node.ts';
import { mountDisk } from './loop-disk.ts';
import { readKept } from '../../../../worker/backups/kept-data.ts';

vi.setConfig({ testTimeout: 90_000 });
const run = promisify(execFile);
const { signal } = new AbortController();
const slowly = { timeout: 20_000 };
let dockerd, engine, root, nodes;

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'shoal-checkpoints-'));
  dockerd = await startDockerd();
  await loadBusyboxImage(dockerd.socketPath);
  engine = new EngineClient(dockerd.socketPath);
  nodes = {
    a: checkpointNode(engine, join(root, 'a')),
    b: checkpointNode(engine, join(root, 'b')),
  };
}, 120_000);

afterAll(async () => {
  await engine.close();
  await dockerd.stop();
  await rm(root, { recursive: true });
}, 60_000);

const docker = async (...args) =>
  (await run('docker', ['-H', `unix://${dockerd.socketPath}`, ...args])).stdout.trim();
const statusOf = async (id) => (await engine.inspectContainer(id, signal)).State.Status;
const beside = ({ directory }) => readdir(dirname(directory));

async function newVolume(name, type?, size?) {
  const volume = await nodes.a.host.create(name, {}, signal);
  if (type) await mountDisk(dirname(volume.directory), type, size);
  await mkdir(volume.directory, { recursive: true });
  await writeFile(join(volume.directory, 'log'), '\n');
  return volume;
}

async function start(mounts, script = 'sleep 600') {
  const id = await docker(
    'run',
    '-d',
    '--network=none',
    ...mounts.map((one) => `-v${one}`),
    busyboxImage,
    'sh',
    '-c',
    script,
  );
  onTestFinished(async () => {
    await docker('rm', '-f', id);
  });
  return id;
}

/** The first letter of a volume names its node. */
function take(id, names, isDemanded = true) {
  const parts = {
    clock: new NodeClock(),
    proposer: { view: { node: (name) => ({ spec: { name }, status: {} }), nodes: () => [] } },
    streams: { openStream: (target, inner) => nodes[target.nodeId].openStream(target, inner) },
  };
  const volumes = names.map((name) => newCheckpointVolume({ name, nodeId: name[0] }));
  return takeCheckpoint(parts, newCheckpointJob({ id, volumes, isDemanded }), signal);
}

async function linesIn(id, name) {
  const target = await mkdtemp(join(root, 'target-'));
  const { shadows } = nodes[name[0]];
  await readKept({ shadows }, { name, checkpointId: id }, signal, (tree) =>
    shadows.copyTree(tree, target, signal),
  );
  return (await readFile(join(target, '_data/log'))).length;
}

test('holds one instant of three volumes on two nodes, outlasts the daemon, and is removed', async () => {
  const names = ['a1', 'a2', 'b1'];
  const volumes = [await newVolume('a1'), await newVolume('a2'), await newVolume('b1')];
  // The two containers take turns, so no log is ever more than one line ahead of the next.
  await run('mkfifo', [join(root, 'ping'), join(root, 'pong')]);
  const loop = (body) => `exec 3<>/r/ping 4<>/r/pong; while usleep 5000; do ${body}; done`;
  const ids = [
    await start(
      [`${root}:/r`, 'a1:/1', 'a2:/2'],
      loop('echo >>/1/log; echo >>/2/log; echo >&3; read x <&4'),
    ),
    await start([`${root}:/r`, 'b1:/1'], loop('read x <&3; echo >>/1/log; echo >&4')),
  ];
  expect((await take('one', names)).pausedMs).toBeGreaterThan(0);
  expect(await Promise.all(ids.map(statusOf))).toEqual(['running', 'running']);
  nodes.a = checkpointNode(engine, join(root, 'a'));
  await nodes.a.shadows.removeLeftovers();
  const [first, second, third] = await Promise.all(names.map((name) => linesIn('one', name)));
  expect(third).toBeGreaterThan(2);
  expect([first - second, second - third].join()).toMatch(/^(0,0|1,0|0,1)$/);
  for (const { shadows, client } of Object.values(nodes))
    for (const copy of await shadows.kept()) await client.removeCheckpoint(copy, signal);
  for (const volume of volumes) expect(await beside(volume)).toEqual(['_data']);
  await expect(linesIn('one', 'a1')).rejects.toThrow('is gone');
});

test('a node ends its pause and keeps no checkpoint, unless the leader confirms it', async () => {
  const volume = await newVolume('a3');
  const id = await start(['a3:/data']);
  const daemon = [
    join(import.meta.dirname, 'pausing-daemon/main.ts'),
    dockerd.socketPath,
    join(root, 'killed'),
    'a3',
  ];
  const endings = [
    async () => (await nodes.a.pause('a3')).close(),
    async () =>
      await expect((await nodes.a.pause('a3', false)).read()).rejects.toThrow('may last (2 s)'),
    async () =>
      await expect((await nodes.a.pause('a3')).read()).rejects.toThrow('did not pause in time'),
    async () => {
      const stream = await nodes.a.pause('a3');
      await docker('unpause', id);
      await stream.write(Uint8Array.of(0));
      await expect(stream.read()).rejects.toThrow('does not count');
    },
    async () => {
      await expect(run(process.execPath, daemon)).rejects.toMatchObject({ signal: 'SIGKILL' });
      await expect.poll(() => statusOf(id), slowly).toBe('running');
      await checkpointNode(engine, join(root, 'killed')).shadows.removeLeftovers();
    },
  ];
  for (const end of endings) {
    await end();
    await expect.poll(() => statusOf(id), slowly).toBe('running');
    const unfinished = end === endings.at(-1) ? [] : ['shoal-unfinished'];
    await expect.poll(() => beside(volume), slowly).toEqual(['_data', ...unfinished]);
  }
});

test('an automatic one needs no reflinks, and leaves 15 % of the disk free', async () => {
  const plain = await newVolume('b4', 'ext4');
  const cloned = await newVolume('b5', 'xfs', '10G');
  const allocate = ({ directory }, file, size) =>
    run('fallocate', ['-l', size, join(directory, file)]);
  for (const volume of [plain, cloned]) await allocate(volume, 'large', '201MB');
  await take('large', ['b4'], false);
  await nodes.b.shadows.removeKept({ id: 'large', name: 'b4' });
  await take('cheap', ['b5'], false);
  await fillDisk(join(cloned.directory, '../other'), 700);
  await take('small', ['b5'], false);
  await fillDisk(join(plain.directory, '../other'), 400);
  await expect(take('full', ['b4'], false)).rejects.toThrow('more free disk space');
  expect((await run('ls', [join(plain.directory, '..')])).stdout).not.toContain('unfinished');
  await take('demanded', ['b4', 'b5']);
  await allocate(plain, 'more', '80M');
  await expect(take('full', ['b4'])).rejects.toThrow('more free disk space');
});

test('a copy is lost with its volume, but that of a pair lies elsewhere', async () => {
  const volumes = [await newVolume('a6'), { ...(await newVolume('a7')), pairId: 'pair' }];
  for (const volume of volumes) {
    await using shadow = await nodes.a.shadows.open(volume, signal);
    await shadow.finish(signal);
    await shadow.keep('last');
  }
  await docker('volume', 'rm', 'a6', 'a7');
  const kept = await nodes.a.shadows.kept();
  expect(kept).toMatchObject([{ isLost: true }, { isLost: false }]);
  expect(await linesIn('last', 'a7')).toBe(1);
  for (const copy of kept) await nodes.a.shadows.removeKept(copy);
  expect(await nodes.a.shadows.kept()).toEqual([]);
});
