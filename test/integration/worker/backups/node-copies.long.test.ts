// The backup and the restore of a node's own copy, with a real engine and the real restic.
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';

import { NodeClock } from '../../../../common/platform/clock.ts';
import { EngineClient } from '../../../../common/platform/engine/client.ts';
import { taskLabels } from '../../../../common/pure/docker/task-labels.ts';
import { NodeBackupClient } from '../../../../manager/backups/repository/node-client.ts';
import { newResticRepository } from '../../../../proto/gen/backups.ts';
import { BackupServer } from '../../../../worker/backups/backup-server.ts';
import { hostBackupPorts } from '../../../../worker/backups/platform/backup-ports.ts';
import { LocalCopies } from '../../../../worker/volumes/local-copies.ts';
import { EngineVolumeHost } from '../../../../worker/volumes/platform/engine-volume-host.ts';
import { diskOwner } from '../../../lib/disk-owner.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { busyboxImage, loadBusyboxImage } from '../../lib/busybox-image.ts';
import { startDockerd } from '../../lib/dockerd.ts';
import { streamsTo } from './memory-streams.ts';

const run = promisify(execFile);
const { signal } = new AbortController();
const clock = new NodeClock();
let root;
let dockerd;
let engine;
let node;

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'shoal-copies-'));
  dockerd = await startDockerd();
  await loadBusyboxImage(dockerd.socketPath);
  engine = new EngineClient(dockerd.socketPath);
  const host = new EngineVolumeHost({ engine, volumes: engine.volumes, clock });
  const copies = new LocalCopies({
    room: diskOwner(),
    nodeId: 'node',
    host,
    changed: () => undefined,
  });
  const ports = hostBackupPorts(engine.connection, join(root, 'node'), diskOwner(), host.paths);
  const server = new BackupServer({ ...ports, copies, engine, clock, log: new KeptLog() });
  const access = newResticRepository({ location: join(root, 'repository'), password: 'secret' });
  node = new NodeBackupClient(streamsTo(server), 'node', access);
}, 120_000);

afterAll(async () => {
  await engine.close();
  await dockerd.stop();
  await rm(root, { recursive: true });
}, 60_000);

async function docker(...args) {
  return (await run('docker', ['-H', `unix://${dockerd.socketPath}`, ...args])).stdout.trim();
}

/** The driver's options of each kind of volume. */
const kinds = {
  plain: async () => ({}),
  bind: async (path) => (await mkdir(path), { type: 'none', o: 'bind', device: path }),
  disk: async (path) => {
    const script = 'truncate -s 256M "$0"; mkfs.ext4 -q "$0"; losetup --find --show "$0"';
    const device = (await run('sh', ['-ec', script, path])).stdout.trim();
    onTestFinished(() => run('losetup', ['-d', device]));
    return { type: 'ext4', device };
  },
};

test.for(Object.keys(kinds))(
  'backs up a %s volume, and restores it once its task has stopped',
  { timeout: 240_000 },
  async (kind) => {
    const options = new Map(Object.entries(await kinds[kind](join(root, kind))));
    await docker('volume', 'create', ...[...options].map((one) => `-o${one.join('=')}`), kind);
    const flags = ['-d', '--network=none', `-v${kind}:/data`, `-l${taskLabels.nodeId}=node`];
    const id = await docker('run', ...flags, busyboxImage, 'sleep', '600');
    const data = async () => `/proc/${await docker('inspect', '-f{{.State.Pid}}', id)}/root/data`;
    await writeFile(join(await data(), 'file'), kind);
    const name = `${kind}@n1`;
    const { snapshots, pausedMs } = await node.backUp({ name, hadData: true }, signal);
    expect(pausedMs).toBeGreaterThan(0);

    await rm(join(await data(), 'file'));
    const isDevice = options.size > 0;
    const job = { name, operationId: 'op', snapshot: snapshots[0].id, isDevice, options };
    if (!isDevice) await node.restore('stage', job, signal);
    const restoring = node.restore(isDevice ? 'stage' : 'swap', job, signal);
    await clock.sleep(3000, signal);
    expect(await readdir(await data())).toEqual(kind === 'disk' ? ['lost+found'] : []);
    await docker('kill', id);
    await restoring;
    await docker('start', id);
    expect(await readFile(join(await data(), 'file'), 'utf8')).toBe(kind);
    expect(await readFile('/proc/self/mounts', 'utf8')).not.toContain('/shoal/disks/');
    await docker('rm', '-f', id);
    if (!isDevice) return;

    // A replacement node lacks the volume, and a device with files is never overwritten.
    await docker('volume', 'rm', kind);
    const again = node.restore('stage', { ...job, operationId: 'again' }, signal);
    await expect(again).rejects.toThrow('has files');
    expect(await docker('volume', 'inspect', '-f{{.Options.device}}', kind)).toBe(
      options.get('device'),
    );
  },
);
