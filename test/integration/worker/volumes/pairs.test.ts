// Converts volumes on a real Docker Engine, with a leader and real rsync. A tmpfs stands for each pair.
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { NodeClock } from '../../../../common/platform/clock.ts';
import { EngineClient } from '../../../../common/platform/engine/client.ts';
import { taskLabels } from '../../../../common/pure/docker/task-labels.ts';
import { beginOperation, putHome } from '../../../../manager/volumes/rules/changes.ts';
import { homeOf, putOp } from '../../../../manager/store/ops.ts';
import * as objects from '../../../../proto/gen/objects.ts';
import { mountFunctions } from '../../../../worker/standby/platform/mount-script.ts';
import { moveConversion } from '../../../../worker/volumes/moves/conversion.ts';
import { NodePairs } from '../../../../worker/volumes/node-pairs.ts';
import { EngineVolumeHost } from '../../../../worker/volumes/platform/engine-volume-host.ts';
import { RsyncCopier } from '../../../../worker/volumes/platform/rsync-copier.ts';
import { VolumeServer } from '../../../../worker/volumes/volume-server.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { MoveRig } from '../../../lib/worker/move-rig.ts';
import { startDockerd, type Dockerd } from '../../lib/dockerd.ts';
import { loadBusyboxImage, busyboxImage } from '../../lib/busybox-image.ts';

const { conversionToPair: toPair, conversionToPlain: toPlain } = objects.Conversion;
const signal = new AbortController().signal;
const clock = new NodeClock();
const slow = { timeout: 60_000, interval: 50 };
const asTask = `--label=${taskLabels.nodeId}=a --label=${taskLabels.taskId}=t`;
const copyIds = ['db', 'logs', 'big', 'fresh', 'held', 'raced'];

let dockerd: Dockerd;
let engine: EngineClient;
let host: EngineVolumeHost;
let scratch: string;

beforeAll(async () => {
  scratch = fs.mkdtempSync(join(tmpdir(), 'shoal-pairs-'));
  for (const id of copyIds)
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=8m,X-mount.mkdir', id, join(scratch, id)]);
  dockerd = await startDockerd();
  await loadBusyboxImage(dockerd.socketPath);
  engine = new EngineClient(dockerd.socketPath);
  host = new EngineVolumeHost({ engine, volumes: engine.volumes, clock });
});

afterAll(async () => {
  await engine?.close();
  await dockerd?.stop();
  for (const id of copyIds) execFileSync('umount', [join(scratch, id)]);
  fs.rmSync(scratch, { recursive: true });
});

function docker(words: string, ...more: string[]): string {
  const args = [`-Hunix://${dockerd.socketPath}`, ...words.split(' '), ...more];
  return execFileSync('docker', args, { encoding: 'utf8', stdio: 'pipe' }).trim();
}

function run(volume: string, script: string, flags = '--rm', image = busyboxImage): string {
  return docker(`run ${flags} --network=none -v ${volume}:/v --entrypoint=sh ${image} -c`, script);
}

/** Each volume's name is also the id of its pair, and of the home's copy. */
class Rig extends MoveRig<EngineVolumeHost> {
  readonly pairs: NodePairs;
  readonly removedImages: string[] = [];

  constructor(...names: string[]) {
    const copier = new RsyncCopier();
    super(clock, () => [host, copier]);
    const standbyHost = {
      copies: async () => names.map((name) => ({ name, copyId: name })),
      paths: async (id) => ({ directory: join(scratch, id, '_data') }),
      remove: async (id) => void this.removedImages.push(id),
    };
    const parts = { nodeId: 'a', copies: this.a.copies, copier, clock, log: new KeptLog() };
    this.pairs = new NodePairs({ ...parts, host: host.pairs, standbyHost });
    this.a.handlers.push(moveConversion({ ...parts, pairs: this.pairs }));
    const server = new VolumeServer({ ...parts, engine, pairs: this.pairs });
    this.channelTo = () => ({
      unary: ({ name }, request, call) => server[name.split('/')[1]](request, call),
    });
    for (const name of names) this.addHome(name, false);
    this.report({
      pairs: names.map((name) => objects.newPairReport({ name, copyId: name, isServing: true })),
    });
  }

  report(fields): void {
    const { status } = this.proposer.view.node('a');
    const standby = objects.newStandbyReport(fields);
    const value = {
      ...status,
      description: { ...status.description, engineAvailable: true, standby },
    };
    const ops = [putOp({ ...homeOf.nodeStatus, key: 'a' }, { kind: 'nodeStatus', value })];
    this.proposer.fixture.change({ ops });
  }

  async convert(conversion): Promise<string> {
    const pairs = this.volumes.map(({ id, home }) => {
      const standby = objects.newVolumeStandby({
        pairId: id,
        nodeId: 'b',
        homeCopyId: id,
        standbyCopyId: 'other',
      });
      return putHome(id, { ...home, standby: home.standby ?? standby });
    });
    const kind = objects.VolumeOperationKind.operationMove;
    const fields = { id: `c${conversion}`, kind, startedAtMs: 1, toNodeId: 'a', conversion };
    this.proposer.fixture.change({
      ops: [...pairs, ...beginOperation(this.volumes, fields)],
    });
    await vi.waitUntil(() => !this.isMoving, slow);
    await this.nodesIdle();
    return this.outcome.error;
  }

  async expose(): Promise<void> {
    for (const { id, home } of this.volumes) await this.pairs.expose({ name: id, home }, signal);
  }

  async kept(name: string): Promise<objects.KeptCopy[]> {
    return (await this.pairs.kept(signal)).filter((copy) => copy.name === name);
  }
}

test('converts tied volumes and back, with their labels, owners and last writes', async () => {
  await using rig = new Rig('db', 'logs');
  const plain = await host.create('db', { stack: 'shop' }, signal);
  run(
    'db',
    'echo 1 > /v/rows; head -c 3000000 /dev/urandom > /v/table; busybox chown 70 /v',
    asTask,
  );
  run('logs', 'echo line > /v/log', '--name=old-compose');
  rig.beforeStop(() => {
    fs.appendFileSync(join(plain.directory, 'rows'), '2\n');
    rig.changeLeader();
  });
  const converted = rig.convert(toPair);
  await expect.poll(() => rig.a.copies.activityOf('logs')?.text, slow).toContain('old-compose');
  docker('rm old-compose');
  expect(await converted).toBe('');
  await rig.expose();
  expect(await host.find('db', signal)).toMatchObject({ pairId: 'db' });
  const listed = (await host.list(signal)).find(({ name }) => name === 'db');
  expect(listed.usedBytes).toBeGreaterThan(3e6);
  expect((await host.measure(listed, signal)).sizeBytes).toBeGreaterThan(3e6);
  expect((await engine.volumes.find('db', signal))?.labels).toEqual({ stack: 'shop' });
  expect([await host.deviceVolumes(signal), await host.mapsHostPath('db', signal)]).toEqual([
    [],
    false,
  ]);
  run('db', 'echo 3 >> /v/rows', asTask);
  expect(fs.readFileSync(join(scratch, 'db/_data/rows'), 'utf8')).toBe('1\n2\n3\n');

  const [stale] = await rig.kept('db');
  const [changed] = await rig.kept('logs');
  const asPair = { name: 'db', home: rig.volumes[0].home };
  expect(asPair.home.staleCopyIds).toEqual([stale.copyId]);
  await rig.pairs.removeKept({ ...stale, onlyStale: true }, signal);
  fs.appendFileSync(join(changed.path, 'log'), 'by hand');
  await expect(rig.pairs.removeKept({ ...changed, onlyStale: true }, signal)).rejects.toThrow(
    'not stale',
  );
  expect(await rig.kept('logs')).toHaveLength(1);

  expect(await rig.convert(toPlain)).toBe('');
  const { standby, staleCopyIds, lineage, generation } = rig.volumes[0].home;
  expect([standby, staleCopyIds.slice(-2), await rig.kept('db')]).toEqual([
    undefined,
    ['db', 'other'],
    [],
  ]);
  await rig.pairs.leave({ name: 'db', copyId: 'dbback1', lineage, generation }, signal);
  await expect(rig.pairs.expose(asPair, signal)).rejects.toThrow('is newer');
  expect(await host.find('db', signal)).toMatchObject({
    directory: plain.directory,
    labels: { stack: 'shop' },
  });
  expect(run('db', 'cat /v/rows; busybox stat -c %u /v; wc -c < /v/table')).toBe(
    '1\n2\n3\n70\n3000000',
  );
});

test('data that does not fit fails before the tasks stop, and the reserved disk is released', async () => {
  await using rig = new Rig('big');
  const { directory } = await host.create('big', {}, signal);
  fs.writeFileSync(join(directory, 'table'), Buffer.alloc(9 * 2 ** 20, 1));
  expect(await rig.convert(toPair)).toMatch(/volume big needs 9.*choose a larger size/);
  expect(rig.volumes[0].operation.stoppedAtMs).toBe(0);
  await expect.poll(() => rig.volumes[0].home.standby).toBeUndefined();
  rig.report({ kept: [objects.newKeptCopy({ name: 'big', copyId: 'big', isImage: true })] });
  await expect.poll(() => rig.removedImages, slow).toContain('big');
  expect(await host.find('big', signal)).toMatchObject({ directory, isEmpty: false });
});

test("a new volume gets its task's labels and its image's files, and survives the engine's removal", async () => {
  await using rig = new Rig('fresh');
  expect(await rig.convert(toPair)).toBe('');
  await rig.expose();
  await host.pairs.label(await host.find('fresh', signal), { stack: 'shop' }, signal);
  docker(
    `run --name=base --network=none --entrypoint=sh ${busyboxImage} -c`,
    'mkdir /v; echo x > /v/f; busybox chown 70 /v',
  );
  docker('commit base filled');
  run('fresh', 'true', '--rm', 'filled');
  docker('volume rm fresh');
  expect(await host.pairs.rebind('a', signal)).toBe(true);
  expect((await engine.volumes.find('fresh', signal))?.labels).toEqual({ stack: 'shop' });
  await rig.pairs.withdraw({ name: 'fresh', copyId: 'former' }, signal);
  expect(run('fresh', 'cat /v/f; busybox stat -c %u /v')).toBe('x\n70');

  await rig.pairs.withdraw({ name: 'fresh', copyId: 'fresh' }, signal);
  expect(() => run('fresh', 'true')).toThrow('no such file');
  expect((await host.list(signal)).map(({ name }) => name)).not.toContain('fresh');
  const plain = await host.create('fresh', {}, signal);
  expect([plain.isEmpty, plain.pairId]).toEqual([true, undefined]);
  // A crash after the plain volume was set aside.
  fs.rmSync(dirname(plain.directory), { recursive: true });
  await rig.expose();
  expect(run('fresh', 'cat /v/f')).toBe('x');
});

test("a failover sets aside a plain volume that a stranger's container runs on", async () => {
  await using rig = new Rig('held');
  await rig.convert(toPair);
  fs.writeFileSync(join(scratch, 'held/_data/rows'), 'pair');
  run('held', 'sleep 600', '-d --name=stranger');
  await rig.expose();
  docker('exec stranger sh -c', 'echo own > /v/rows');
  expect(run('held', 'cat /v/rows')).toBe('pair');
  const [kept] = await rig.kept('held');
  expect(fs.readFileSync(join(kept.path, 'rows'), 'utf8')).toBe('own\n');
  expect(rig.volumes[0].home.staleCopyIds).not.toContain(kept.copyId);
  docker('rm -f stranger');
  expect(() => docker('volume rm held')).toThrow('outside');
  expect(await host.find('held', signal)).toMatchObject({ pairId: 'held', isEmpty: false });
  await rig.pairs.withdraw({ name: 'held', copyId: 'held' }, signal);
  expect(() => run('held', 'true')).toThrow('no such file');
  expect((await host.create('held', {}, signal)).isEmpty).toBe(true);
});

test('a container cannot write below a bind that was taken from the engine', async () => {
  await using rig = new Rig('raced');
  await rig.convert(toPair);
  await rig.expose();
  // Like a start in progress, this container makes the engine count on its bind.
  run('raced', 'sleep 600', '-d --name=starting');
  const { mountpoint } = await engine.volumes.find('raced', signal);
  const script = `${mountFunctions}
    mounts() { echo "host self 1 ${mountpoint}"; }
    unmount_all`;
  execFileSync('nsenter', [`--mount=${dirname(dockerd.netns)}/mnt`, 'sh', '-c', script]);
  expect(() => run('raced', 'echo lost > /v/rows')).toThrow('not permitted');
  docker('rm -f starting');
  expect(() => docker('volume rm raced')).toThrow('not permitted');
  run('raced', 'echo kept > /v/rows');
  expect(fs.readFileSync(join(scratch, 'raced/_data/rows'), 'utf8')).toBe('kept\n');
  await rig.pairs.withdraw({ name: 'raced', copyId: 'raced' }, signal);
  await host.pairs.release('raced', signal);
  expect(fs.existsSync(mountpoint)).toBe(false);
});
