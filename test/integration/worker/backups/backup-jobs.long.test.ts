import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdir, mkdtemp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { fillDisk, diskOwner, ownerOf } from '../../../lib/disk-owner.ts';
import { NodeClock } from '../../../../common/platform/clock.ts';
import { EngineClient } from '../../../../common/platform/engine/client.ts';
import type { HostVolume } from '../../../../proto/ports/volume-host.ts';
import { ShoalError } from '../../../../common/pure/errors.ts';
import { taskLabels } from '../../../../common/pure/docker/task-labels.ts';
import { NodeBackupClient } from '../../../../manager/backups/repository/node-client.ts';
import { BackupPass, newKeepPolicy, newResticRepository } from '../../../../proto/gen/backups.ts';
import { newAssignedVolume, newAssignment } from '../../../../proto/gen/dispatcher.ts';
import { PauseMethod, CopyState } from '../../../../proto/gen/objects.ts';
import { BackupServer, type BackupServerParts } from '../../../../worker/backups/backup-server.ts';
import type { BackupPorts, Repository } from '../../../../worker/backups/port.ts';
import { swapRepair } from '../../../../worker/backups/volume-restore.ts';
import { LocalCopies } from '../../../../worker/volumes/local-copies.ts';
import { hostBackupPorts } from '../../../../worker/backups/platform/backup-ports.ts';
import { EngineVolumeHost } from '../../../../worker/volumes/platform/engine-volume-host.ts';
import { StartGuard } from '../../../../worker/volumes/start-guard.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { busyboxImage, loadBusyboxImage } from '../../lib/busybox-image.ts';
import { startDockerd, type Dockerd } from '../../lib/dockerd.ts';
import { killIfAlive, processesNaming } from '../../lib/processes.ts';
import { streamsTo } from './memory-streams.ts';
import { mountDisk } from './loop-disk.ts';

// Tests the node's backup jobs through the managers' client, with a real engine and the real restic.

const run = promisify(execFile);
const { signal } = new AbortController();
const clock = new NodeClock();
const password = 'the-password';
const home = { lineage: 'lineage', generation: 2 };
const slowly = { timeout: 30_000, interval: 100 };

let dockerd: Dockerd;
let engine: EngineClient;
let host: EngineVolumeHost;
let ports: BackupPorts;
let root: string;

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'shoal-backups-'));
  dockerd = await startDockerd();
  await loadBusyboxImage(dockerd.socketPath);
  engine = new EngineClient(dockerd.socketPath);
  host = new EngineVolumeHost({ engine, volumes: engine.volumes, clock });
  ports = portsAt('node');
  // Creating a repository takes seconds, so the tests copy this one.
  await client('empty').check({ create: true }, signal);
}, 120_000);

afterAll(async () => {
  await engine.close();
  await dockerd.stop();
  await rm(root, { recursive: true });
}, 60_000);

const copiesOf = (of, room = diskOwner()) =>
  new LocalCopies({ room, nodeId: 'node', host: of, changed: () => undefined });
const portsAt = (name) =>
  hostBackupPorts(engine.connection, join(root, name), diskOwner(), host.paths);

function newServer(parts: Partial<BackupServerParts> = {}): BackupServer {
  return new BackupServer({
    ...ports,
    copies: copiesOf(host),
    pushedArchive: async function* (imageId, inner) {
      yield* await engine.images.save(imageId, inner);
    },
    engine,
    clock,
    log: new KeptLog(),
    ...parts,
  });
}

function client(name: string, server = newServer(), secret = password): NodeBackupClient {
  const streams = streamsTo(server);
  const location = join(root, name);
  const access = newResticRepository({ location, password: secret });
  return new NodeBackupClient(streams, 'node', access);
}

/** A server that calls `before` and `after` around each pass of restic, with the number of the pass. */
function aroundPasses(
  hooks: Partial<
    Record<'before' | 'after', (pass: number, inner: AbortSignal) => Promise<unknown>>
  >,
  parts: Partial<BackupServerParts> = {},
): BackupServer {
  let pass = 0;
  const repository: BackupPorts['repository'] = (access) => {
    const real = ports.repository(access);
    const saveTree = real.saveTree.bind(real);
    return Object.assign(real, {
      saveTree: async (source, inner) => {
        pass += 1;
        await hooks.before?.(pass, inner);
        const saved = await saveTree(source, inner);
        await hooks.after?.(pass, inner);
        return saved;
      },
    } satisfies Partial<Repository>);
  };
  return newServer({ repository, ...parts });
}

async function docker(...args: readonly string[]): Promise<string> {
  return (await run('docker', ['-H', `unix://${dockerd.socketPath}`, ...args])).stdout.trim();
}

async function restic(name: string, ...args: readonly string[]): Promise<string> {
  const env = { ...process.env, RESTIC_PASSWORD: password };
  return (await run('restic', ['--no-cache', '-r', join(root, name), ...args], { env })).stdout;
}

const newRepository = (name: string): Promise<void> =>
  cp(join(root, 'empty'), join(root, name), { recursive: true });

/** A home that holds `file`, with an empty repository of the same name. */
async function newVolume(name: string): Promise<HostVolume> {
  await newRepository(name);
  const volume = await host.create(name, {}, signal);
  await writeFile(join(volume.directory, 'file'), 'first');
  await mark(volume, CopyState.copyLive);
  return volume;
}

async function mark(volume: HostVolume, state: CopyState, generation = 2): Promise<void> {
  const isSealed = state === CopyState.copySealed;
  const sealedFingerprint = isSealed ? (await host.measure(volume, signal)).fingerprint : '';
  await host.writeRecord(volume, { ...home, generation, state, sealedFingerprint }, signal);
}

/** Like `newVolume`, on a disk of its own. One of 1 GiB has no space for a shadow copy. */
async function newVolumeOn(name: string, type: 'ext4' | 'xfs', size?: string): Promise<HostVolume> {
  const { directory } = await host.create(name, {}, signal);
  await mountDisk(dirname(directory), type, size === 'full' ? '1G' : size);
  if (size === 'full') await fillDisk(join(dirname(directory), 'other'), 100);
  await mkdir(directory);
  return await newVolume(name);
}

async function startContainer(name: string, isTask = true): Promise<string> {
  const labels = [`-l${taskLabels.nodeId}=node`, `-l${taskLabels.taskId}=task-${name}`];
  const options = ['-d', '--network=none', `-v${name}:/data`, ...(isTask ? labels : [])];
  const id = await docker('run', ...options, busyboxImage, 'sleep', '600');
  onTestFinished(async () => {
    await docker('rm', '-f', id);
  });
  return id;
}

const statusOf = async (id: string): Promise<string> =>
  (await engine.inspectContainer(id, signal)).State.Status;
const contentOf = ({ directory }: HostVolume): Promise<string> =>
  readFile(join(directory, 'file'), 'utf8');
const storedIn = (name: string, folder = 'snapshots'): Promise<string[]> =>
  readdir(join(root, name, folder));

async function forget(name: string, keep: object, series = ''): Promise<unknown> {
  const job = { name, keep: newKeepPolicy(keep), series, nowMs: Date.now() };
  return (await client(name).housekeeping(job, signal)).snapshots;
}

describe('a backup', { timeout: 120_000 }, () => {
  it('without space for a copy pauses for the second pass only, which alone counts and which restic alone restores', async () => {
    const volume = await newVolumeOn('paused', 'ext4', 'full');
    const id = await startContainer('paused');
    const seen: string[] = [];
    const server = aroundPasses({
      before: async () => seen.push(await statusOf(id)),
      after: (pass) => writeFile(join(volume.directory, 'file'), `after ${pass}`),
    });
    const result = await client('paused', server).backUp({ name: 'paused', ...home }, signal);
    expect([...seen, await statusOf(id)]).toEqual(['running', 'paused', 'running']);
    expect(result.pausedMs).toBeGreaterThan(0);
    expect(result.pauseReason).toMatch(/^a local copy needs .* more free disk space$/);
    expect(result.snapshots).toMatchObject([{ sizeBytes: 7, fileName: '' }]);
    expect(await storedIn('paused')).toEqual([result.snapshots[0]?.id]);
    expect(await restic('paused', 'dump', '--tag=shoal', 'latest', '/_data/file')).toBe('after 1');
    await expect.poll(() => processesNaming(join(root, 'node/paused')), slowly).toEqual([]);
  });

  it('holds a write through mmap to a page that was already dirty in the first pass', async () => {
    const volume = await newVolume('mapped');
    const script = `import mmap, sys
file = open(sys.argv[1], 'r+b'); page = mmap.mmap(file.fileno(), 0)
for line in sys.stdin: page[:] = line.strip().encode(); print(flush=True)`;
    const writer = spawn('python3', ['-c', script, join(volume.directory, 'file')]);
    onTestFinished(() => void writer.kill());
    const write = (word: string): Promise<unknown> => {
      writer.stdin.write(`${word}\n`);
      return once(writer.stdout, 'data');
    };
    const server = aroundPasses({
      before: async (pass) => pass === 1 && (await write('early')),
      after: async (pass) => pass === 1 && (await write('later')),
    });
    await client('mapped', server).backUp({ name: 'mapped', ...home }, signal);
    expect(await restic('mapped', 'dump', 'latest', '/_data/file')).toBe('later');
  });

  it('does not count if a container ran during the second pass, even one that is gone', async () => {
    await newVolume('disturbed');
    const visit = ['run', '--rm', '--network=none', '-vdisturbed:/data', busyboxImage, 'true'];
    const server = aroundPasses({ after: async (pass) => pass === 2 && (await docker(...visit)) });
    const backUp = client('disturbed', server).backUp({ name: 'disturbed', ...home }, signal);
    await expect(backUp).rejects.toThrow('mounted the volume during the second pass');
    expect(await storedIn('disturbed')).toEqual([]);
  });

  it('does not count if its pause was ended early', async () => {
    await newVolumeOn('resumed', 'ext4', 'full');
    const id = await startContainer('resumed');
    const server = aroundPasses({
      after: async (pass) => pass === 2 && (await docker('unpause', id)),
    });
    const backUp = client('resumed', server).backUp({ name: 'resumed', ...home }, signal);
    await expect(backUp).rejects.toThrow('started or stopped during the second pass');
  });

  it('does not count if restic could not read a file', async () => {
    await newRepository('gaps');
    // A host path, where a file that even root cannot read is easy to mount.
    const name = join(root, 'path');
    await mkdir(name);
    await writeFile(join(name, 'file'), 'readable');
    await writeFile(join(name, 'broken'), '');
    await run('mount', ['--bind', `/proc/${process.pid}/clear_refs`, join(name, 'broken')]);
    onTestFinished(async () => {
      await run('umount', [join(name, 'broken')]);
    });
    await expect(client('gaps').backUp({ name, ...home }, signal)).rejects.toThrow(
      /restic could not read every file: .*broken/,
    );
    expect(await storedIn('gaps')).toEqual([]);
  });

  it('ends its pause at the time limit', async () => {
    await newVolumeOn('slow', 'ext4', 'full');
    const id = await startContainer('slow');
    const before = async (pass: number, inner: AbortSignal): Promise<unknown> =>
      pass === 2 && (await clock.sleep(60_000, inner));
    const server = aroundPasses({ before }, { pauseLimitMs: 1000 });
    await expect(client('slow', server).backUp({ name: 'slow', ...home }, signal)).rejects.toThrow(
      'longer than a pause may last (1 s)',
    );
    expect(await statusOf(id)).toBe('running');
  });

  it('in the mode stop refuses the final pass until the task has stopped', async () => {
    await newVolume('stopped');
    const id = await startContainer('stopped');
    const node = client('stopped');
    const job = { name: 'stopped', ...home };
    const { warmSnapshotId } = await node.backUp({ ...job, pass: BackupPass.passWarm }, signal);
    expect(await node.snapshots(signal)).toEqual([]);
    const final = { ...job, pass: BackupPass.passStopped, warmSnapshotId };
    await expect(node.backUp(final, signal)).rejects.toThrow('uses volume stopped');
    await docker('kill', id);
    const { snapshots } = await node.backUp(final, signal);
    expect(await node.snapshots(signal)).toEqual(snapshots);
    expect(snapshots).toHaveLength(1);
  });

  it("stores a command's output, which a job that cannot load it does not restore", async () => {
    const volume = await newVolume('command');
    await startContainer('command');
    const node = client('command');
    const job = { name: 'command', ...home, pass: BackupPass.passCommand, taskId: 'task-command' };
    const failing = { ...job, command: 'echo half; echo no database >&2; false' };
    await expect(node.backUp(failing, signal)).rejects.toThrow('exited with code 1: no database');
    await expect(node.backUp({ ...job, command: 'true' }, signal)).rejects.toThrow('wrote nothing');
    expect(await node.snapshots(signal)).toEqual([]);
    await node.backUp({ ...job, command: 'echo noise >&2; seq 1000000' }, signal);
    const expected = Array.from({ length: 1_000_000 }, (_, index) => `${index + 1}\n`).join('');
    expect((await text(node.dump('latest', signal))) === expected).toBe(true);
    await expect(node.restore('stage', { name: 'command', ...home }, signal)).rejects.toThrow(
      /snapshot \w{8} is a dump: upgrade all managers/,
    );
    expect(await contentOf(volume)).toBe('first');
  });

  it('says that the password is wrong, and that the storage is full', async () => {
    const volume = await newVolume('full');
    await expect(
      client('full', newServer(), 'other').check({ create: true }, signal),
    ).rejects.toMatchObject({ code: 'permissionDenied' });
    const data = join(root, 'full/data');
    await run('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', data]);
    onTestFinished(async () => {
      await run('umount', [data]);
    });
    await run('dd', ['if=/dev/urandom', `of=${volume.directory}/large`, 'bs=1M', 'count=1']);
    await expect(client('full').backUp({ name: 'full', ...home }, signal)).rejects.toMatchObject({
      code: 'diskFull',
    });
  });

  it('keeps one series of snapshots across paths, and leaves those of other people', async () => {
    await newVolume('kept');
    const elsewhere = await newVolume('elsewhere');
    await restic('kept', 'backup', elsewhere.directory);
    const node = client('kept');
    const job = { ...home, pass: BackupPass.passStopped };
    await node.backUp({ ...job, name: 'elsewhere' }, signal);
    const { snapshots } = await node.backUp({ ...job, name: 'kept' }, signal);
    await expect(forget('kept', {})).rejects.toThrow('keeps no snapshot');
    expect(await forget('kept', { last: 1 })).toEqual(snapshots);
    expect(await storedIn('kept')).toHaveLength(2);
  });

  it('applies a policy to one series, so that new data does not age out the old', async () => {
    await newVolume('renewed');
    const node = client('renewed');
    const take = async (series, isManual = false) => {
      const job = { ...home, name: 'renewed', pass: BackupPass.passStopped, series, isManual };
      return (await node.backUp(job, signal)).snapshots[0];
    };
    const old = await take('1');
    await take('2');
    const newest = await take('2');
    const manual = await take('2', true);
    expect(await forget('renewed', { last: 1 }, '2')).toEqual([old, newest, manual]);
  });

  it('stores an image once, in a form that docker loads', async () => {
    await newRepository('images');
    const image = { imageId: await docker('inspect', '-f{{.Id}}', busyboxImage), reference: 'a:1' };
    const { snapshots } = await client('images').storeImage(image, signal);
    expect((await client('images').storeImage(image, signal)).snapshots).toEqual(snapshots);
    const script = 'restic --no-cache -r "$1" dump "$2" "$3" | docker -H "unix://$4" load';
    const args = [join(root, 'images'), snapshots[0]?.id ?? '', snapshots[0]?.fileName ?? ''];
    const env = { ...process.env, RESTIC_PASSWORD: password };
    const { stdout } = await run('sh', ['-c', script, '-', ...args, dockerd.socketPath], { env });
    expect(stdout).toContain(`Loaded image ID: ${image.imageId}`);
  });
});

describe('a backup from a shadow copy', { timeout: 120_000 }, () => {
  const beside = ({ directory }: HostVolume): Promise<string[]> => readdir(dirname(directory));

  it.each([
    ['ext4', PauseMethod.pauseCopy],
    ['xfs', PauseMethod.pauseClone],
  ] as const)(
    'on %s uploads after the pause, and next time reads only what has changed',
    async (name, pauseMethod) => {
      const volume = await newVolumeOn(name, name);
      await writeFile(join(volume.directory, 'old'), 'old');
      const id = await startContainer(name);
      const seen: string[] = [];
      const before = async (pass: number): Promise<void> => {
        seen.push(await statusOf(id));
        await writeFile(join(volume.directory, 'file'), `new ${pass}`);
        // restic would store this text if it read the file again.
        const script = 'printf bad > "$0"; touch -r old "$0"';
        if (pass === 2)
          await run('sh', ['-ec', script, '../shoal-backup/tree/_data/old'], {
            cwd: volume.directory,
          });
      };
      const node = client(name, aroundPasses({ before }));
      for (const content of ['first', 'new 1']) {
        expect(await node.backUp({ name, ...home }, signal)).toMatchObject({
          pauseMethod,
          pauseReason: '',
        });
        expect(await restic(name, 'dump', '--tag=shoal', 'latest', '/_data/file')).toBe(content);
      }
      expect(await restic(name, 'dump', '--tag=shoal', 'latest', '/_data/old')).toBe('old');
      expect(seen).toEqual(['running', 'running']);
      expect(await beside(volume)).toEqual(['_data', 'shoal.json']);
    },
  );

  it('gives up the copy when the disk fills, and reads the volume itself', async () => {
    const volume = await newVolumeOn('filled', 'ext4');
    await startContainer('filled');
    const seen: string[][] = [];
    const before = async (pass: number, inner: AbortSignal): Promise<unknown> => {
      if (pass > 1) return seen.push(await beside(volume));
      await fillDisk(join(dirname(volume.directory), 'grown'), 50);
      return await clock.sleep(60_000, inner);
    };
    const node = client('filled', aroundPasses({ before }));
    expect(await node.backUp({ name: 'filled', ...home }, signal)).toMatchObject({
      pauseMethod: PauseMethod.pauseUpload,
      pauseReason: 'the disk became too full to keep the local copy',
      snapshots: [{ sizeBytes: 5 }],
    });
    expect(seen[0]).toEqual(['_data', 'grown', 'shoal.json']);
  });

  it('removes the copy when it is cancelled', async () => {
    const volume = await newVolumeOn('cancelled', 'ext4');
    await startContainer('cancelled');
    const stop = new AbortController();
    const before = async (_: number, inner: AbortSignal): Promise<void> => {
      stop.abort(new ShoalError('cancelled', (await beside(volume)).join()));
      await clock.sleep(60_000, inner);
    };
    const node = client('cancelled', aroundPasses({ before }));
    await expect(node.backUp({ name: 'cancelled', ...home }, stop.signal)).rejects.toThrow(
      'shoal-backup',
    );
    await expect.poll(() => beside(volume), slowly).toEqual(['_data', 'shoal.json']);
  });

  it.each([
    ['quiet', 0, { pauseReason: 'too little changes to justify a local copy of 2GiB' }],
    ['woken', 2 ** 30, { pauseMethod: PauseMethod.pauseCopy }],
  ])('of a large volume is made only if much changes: %s', async (name, later, expected) => {
    await newVolumeOn(name, 'ext4', '8G');
    await startContainer(name);
    const { shadows } = portsAt(`node-${name}`);
    const changes = [0, later];
    shadows.survey = async () => ({
      entries: 2,
      sizeBytes: 2 ** 31,
      changedBytes: changes.shift(),
    });
    const node = client(name, newServer({ shadows }));
    expect(await node.backUp({ name, ...home }, signal)).toMatchObject(expected);
  });
});

describe('a killed daemon', { timeout: 120_000 }, () => {
  /** Returns the daemon's process, and those of its watchdog and its restic. */
  async function startDaemon(
    name: string,
    id: string,
  ): Promise<Record<'daemon' | 'watchdog' | 'restic', number>> {
    const directory = join(root, `daemon-${name}`);
    const args = [dockerd.socketPath, directory, id, join(root, name)];
    const daemon = spawn(process.execPath, [
      join(import.meta.dirname, 'dying-daemon/main.ts'),
      ...args,
    ]);
    onTestFinished(() => void daemon.kill('SIGKILL'));
    await once(daemon.stdout, 'data');
    const [watchdog] = await processesNaming(join(directory, 'paused'));
    const [restic] = await processesNaming(directory.replaceAll('/', '-'));
    if (daemon.pid === undefined || watchdog === undefined || restic === undefined)
      throw new Error('a process is missing');
    expect(await readFile(`/proc/${restic}/cmdline`, 'utf8')).not.toContain(password);
    expect(await statusOf(id)).toBe('paused');
    return { daemon: daemon.pid, watchdog, restic };
  }

  it('leaves no pause, no restic and no snapshot that counts', async () => {
    await newVolume('killed');
    const id = await startContainer('killed');
    killIfAlive((await startDaemon('killed', id)).daemon);
    await expect.poll(() => statusOf(id), slowly).toBe('running');
    await expect.poll(() => processesNaming('daemon-killed'), slowly).toEqual([]);
    expect(await client('killed').snapshots(signal)).toEqual([]);
  });

  it('whose helpers were killed too leaves a pause and a lock that the next one clears', async () => {
    await newVolume('wiped');
    const id = await startContainer('wiped');
    const pids = await startDaemon('wiped', id);
    process.kill(pids.daemon, 'SIGSTOP');
    for (const pid of [pids.watchdog, pids.restic, pids.daemon]) killIfAlive(pid);
    expect(await storedIn('wiped', 'locks')).toHaveLength(1);
    expect(await statusOf(id)).toBe('paused');
    const server = newServer(portsAt('daemon-wiped'));
    await server.cleanUp(signal);
    expect(await statusOf(id)).toBe('running');
    const { snapshots } = await client('wiped', server).backUp({ name: 'wiped', ...home }, signal);
    expect(snapshots).toHaveLength(1);
  });
});

describe('a restore', { timeout: 120_000 }, () => {
  let original: HostVolume;
  const node = (): NodeBackupClient => client('original');
  const describeTree = async ({ directory }: HostVolume): Promise<string[]> => {
    const { stdout } = await run('find', [directory, '-printf', '%P %y %m %U:%G %n %l %T@\\n']);
    return stdout.split('\n').toSorted();
  };

  beforeAll(async () => {
    original = await newVolume('original');
    const script = 'ln file hard; ln -s file soft; mkdir "a b"; chown -R 999:998 .; chmod 700 .';
    await run('sh', ['-ec', script], { cwd: original.directory });
    await node().backUp({ name: 'original', ...home, pass: BackupPass.passStopped }, signal);
  }, 120_000);

  it('replaces the content only at the swap, and each step can be repeated', async () => {
    const volume = await newVolume('restored');
    await writeFile(join(volume.directory, 'file'), 'second');
    const id = await startContainer('restored');
    const job = { name: 'restored', ...home, operationId: 'op' };
    const staged = await node().restore('stage', job, signal);
    await expect(node().restore('swap', job, signal)).rejects.toThrow('uses volume restored');
    await docker('kill', id);
    const other = { ...job, operationId: 'other' };
    await expect(node().restore('swap', other, signal)).rejects.toThrow('no longer on the node');
    await node().restore('discard', other, signal);
    expect(await contentOf(volume)).toBe('second');
    for (const _ of [1, 2]) {
      await node().restore('swap', job, signal);
      expect(await node().restore('stage', job, signal)).toEqual(staged);
    }
    expect(await contentOf(volume)).toBe('first');
    expect(await describeTree(volume)).toEqual(await describeTree(original));
    await node().restore('discard', job, signal);
    const [{ id: replacedId }] = (await host.find('restored', signal)).replaced;
    expect(await readdir(dirname(volume.directory))).toEqual([
      '_data',
      `shoal-replaced-${replacedId}`,
      'shoal.json',
    ]);
    for (const step of ['stage', 'swap', 'stage', 'swap'] as const)
      await node().restore(step, { ...other, replacedId }, signal);
    expect(await contentOf(volume)).toBe('second');
  });

  it('refuses a host path, an old generation, a foreign container, a wrong id and a full disk', async () => {
    const volume = await newVolume('refused');
    const job = { name: 'refused', ...home, operationId: 'op' };
    const stage = (change: object, target = node()): Promise<unknown> =>
      target.restore('stage', { ...job, ...change }, signal);
    await expect(stage({ name: root })).rejects.toThrow('never overwrites a host path');
    await expect(stage({ generation: 1 })).rejects.toThrow('newer than this restore');
    await expect(stage({ snapshot: '--help' })).rejects.toThrow('has no snapshot --help');
    const small = new EngineVolumeHost({ engine, volumes: engine.volumes, clock });
    small.storage = async () => ({ freeBytes: 1, idMapping: '' });
    const copies = copiesOf(small, ownerOf(small));
    await expect(stage({}, client('original', newServer({ copies })))).rejects.toThrow(
      /^the snapshot needs \d+B more free disk space$/,
    );
    await startContainer('refused', false);
    await expect(stage({})).rejects.toThrow('uses volume refused');
    expect(await readdir(dirname(volume.directory))).toEqual(['_data', 'shoal.json']);
  });

  it('that a crash has interrupted is undone at the next start, or before a task starts', async () => {
    const filling = await newVolume('filling');
    const halfway = await newVolume('halfway');
    const guarded = await newVolume('guarded');
    const work = ({ directory }: HostVolume): string => join(dirname(directory), 'shoal-restore');
    await mkdir(join(work(filling), 'filling/_data'), { recursive: true });
    for (const volume of [halfway, guarded]) {
      await writeFile(join(volume.directory, 'file'), 'second');
      await node().restore('stage', { name: volume.name, ...home, operationId: 'op' }, signal);
      await rename(volume.directory, join(work(volume), 'old'));
    }
    const guard = new StartGuard({
      copies: copiesOf(host),
      repair: swapRepair(ports.files),
      node: () => ({ nodeId: 'node', hostname: 'node', platform: undefined }),
      log: new KeptLog(),
    });
    const volumes = [newAssignedVolume({ name: 'guarded', ...home })];
    let seen = '';
    const start = async (): Promise<void> => void (seen = await contentOf(guarded));
    await guard.launch(newAssignment({ volumes }), 'start', start, signal);
    expect(seen).toBe('second');
    await newServer().cleanUp(signal);
    expect(await readdir(dirname(filling.directory))).toEqual(['_data', 'shoal.json']);
    expect(await contentOf(halfway)).toBe('second');
    await node().restore('swap', { name: 'halfway', ...home, operationId: 'op' }, signal);
    expect(await contentOf(halfway)).toBe('first');
  });

  it('on another node creates the volume as incoming', async () => {
    const labels = new Map([['stack', 'app']]);
    const job = { name: 'recovered', ...home, operationId: 'op', recover: true, labels };
    await node().restore('stage', job, signal);
    await node().restore('swap', job, signal);
    expect(await host.find('recovered', signal)).toMatchObject({
      labels: { stack: 'app' },
      record: { ...home, state: CopyState.copyIncoming },
      isEmpty: false,
    });
  });

  it('on another node replaces a stale copy and never a diverged one', async () => {
    const volume = await newVolume('stale');
    const job = { name: 'stale', ...home, operationId: 'op', recover: true };
    await mark(volume, CopyState.copyLive, 1);
    await expect(node().restore('stage', job, signal)).rejects.toThrow('diverged copy');
    await mark(volume, CopyState.copySealed, 1);
    await node().restore('stage', job, signal);
    await writeFile(join(volume.directory, 'file'), 'written since');
    await expect(node().restore('swap', job, signal)).rejects.toThrow('diverged copy');
    expect(await contentOf(volume)).toBe('written since');
    await mark(volume, CopyState.copySealed, 1);
    await node().restore('swap', job, signal);
    expect(await contentOf(volume)).toBe('first');
    expect((await host.find('stale', signal))?.replaced).toHaveLength(1);
    expect((await host.find('stale', signal))?.record?.state).toBe(CopyState.copyIncoming);
  });
});
