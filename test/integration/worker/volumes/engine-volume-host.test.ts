// Tests the volume host on a real Docker Engine and a real file system.
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { NodeClock } from '../../../../common/platform/clock.ts';
import { EngineClient } from '../../../../common/platform/engine/client.ts';
import type { MountBody } from '../../../../common/ports/engine-api.ts';
import { TaskGroup } from '../../../../common/run/task-group.ts';
import { CopyState } from '../../../../proto/gen/objects.ts';
import { EngineVolumeHost } from '../../../../worker/volumes/platform/engine-volume-host.ts';
import { mounts } from '../../../../worker/volumes/users.ts';
import { startDockerd, type Dockerd } from '../../lib/dockerd.ts';
import { loadTestImage, testImage } from '../../lib/test-image.ts';

const signal = new AbortController().signal;
const record = { lineage: 'l', generation: 3, state: CopyState.copySealed, sealedFingerprint: 'f' };

let dockerd: Dockerd;
let engine: EngineClient;
let host: EngineVolumeHost;
let scratch: string;

beforeAll(async () => {
  scratch = await fs.mkdtemp(join(tmpdir(), 'shoal-volumes-'));
  dockerd = await startDockerd();
  await loadTestImage(dockerd.socketPath);
  engine = new EngineClient(dockerd.socketPath);
  host = new EngineVolumeHost({ engine, volumes: engine.volumes, clock: new NodeClock() });
});

afterAll(async () => {
  await engine?.close();
  await dockerd?.stop();
  await fs.rm(scratch, { recursive: true, force: true });
});

async function container(name: string, Mounts: readonly MountBody[], Image = testImage) {
  await engine.createContainer(
    name,
    { Image, HostConfig: { NetworkMode: 'none', Mounts } },
    signal,
  );
  onTestFinished(async () => {
    await engine.removeContainer(name, { force: true, volumes: true }, signal);
  });
}

async function names(): Promise<readonly string[]> {
  return (await host.list(signal)).map(({ name }) => name);
}

test('keeps a record beside the data, which goes with the volume, and reports both events', async () => {
  let events = 0;
  await using group = new TaskGroup();
  group.spawn('watch', (inner) => host.watch(() => (events += 1), inner));
  await expect.poll(() => events).toBe(1);
  const volume = await host.create('db', { tier: 'data' }, signal);
  await expect.poll(() => events).toBe(2);
  await host.writeRecord(volume, record, signal);
  await host.flush(volume, signal);
  expect(await host.list(signal)).toMatchObject([
    { name: 'db', labels: { tier: 'data' }, record, isEmpty: true, isHidden: false },
  ]);
  await host.remove('db', signal);
  await expect.poll(() => events).toBe(3);
  expect(await host.find('db', signal)).toBeUndefined();
  expect((await host.create('db', {}, signal)).record).toBeUndefined();
  expect(await host.storage(signal)).toEqual({
    directory: expect.stringMatching(/\/volumes$/),
    freeBytes: expect.toSatisfy((bytes: number) => bytes > 0),
    idMapping: '',
  });
});

test('ignores a damaged record and that of another volume', async () => {
  const volume = await host.create('edited', {}, signal);
  const path = join(dirname(volume.directory), 'shoal.json');
  await host.writeRecord(volume, record, signal);
  const text = await fs.readFile(path, 'utf8');
  const recordOf = async (content: string) => {
    await fs.writeFile(path, content);
    return (await host.find('edited', signal))?.record;
  };
  expect(await recordOf(`\uFEFF${text.trim()}\r\n`)).toEqual(record);
  expect(await recordOf(text.slice(0, 20))).toBeUndefined();
  expect(await recordOf(text.replace('edited', 'other'))).toBeUndefined();
});

test("lets the engine copy an image's files into a volume that has a record", async () => {
  await fs.mkdir(join(scratch, 'image/seed'), { recursive: true });
  await fs.writeFile(join(scratch, 'image/seed/first'), 'from the image');
  const docker = ['-H', `unix://${dockerd.socketPath}`, 'import', '-c', 'CMD ["x"]', '-', 'seeded'];
  const input = execFileSync('tar', ['-C', join(scratch, 'image'), '-c', 'seed']);
  execFileSync('docker', docker, { input });
  const volume = await host.create('seeded', {}, signal);
  await host.writeRecord(volume, record, signal);
  await container('seeder', [{ Type: 'volume', Source: 'seeded', Target: '/seed' }], 'seeded');
  expect(await fs.readFile(join(volume.directory, 'first'), 'utf8')).toBe('from the image');
  expect(await host.find('seeded', signal)).toMatchObject({ isEmpty: false, record });
});

test('names the containers that use a volume, also through a bind mount of its directory', async () => {
  const { directory } = await host.create('used', {}, signal);
  await container('running', [{ Type: 'volume', Source: 'used', Target: '/data' }]);
  await container('bound', [{ Type: 'bind', Source: directory, Target: '/data', ReadOnly: true }]);
  await container('unrelated', [{ Type: 'bind', Source: scratch, Target: '/data' }]);
  await engine.startContainer('running', signal);
  const users = (await host.users(signal)).filter((user) => mounts(user, 'used'));
  expect(users.toSorted((a, b) => a.containerName.localeCompare(b.containerName))).toMatchObject([
    { containerName: 'bound', isRunning: false, isCreated: true, writableMounts: [] },
    { containerName: 'running', isRunning: true, isCreated: false, writableMounts: ['used'] },
  ]);
  await expect(host.remove('used', signal)).rejects.toThrow('in use');
});

test('leaves anonymous volumes and those with a device alone, and refuses a bad name', async () => {
  const before = await names();
  await container('anonymous', [{ Type: 'volume', Target: '/data' }]);
  const options = { type: 'tmpfs', device: 'tmpfs' };
  await engine.volumes.create({ name: 'memory', labels: {}, options }, signal);
  expect(await names()).toEqual(expect.arrayContaining([...before]));
  expect(await names()).toHaveLength(before.length);
  await expect(host.remove('memory', signal)).rejects.toThrow(
    'memory on this node mounts a device',
  );
  await expect(host.create('a b', {}, signal)).rejects.toThrow('not a valid volume name');
  await expect(host.create('', {}, signal)).rejects.toThrow('not a valid volume name');
});

test('lists a host path while it has a record, and never creates or deletes it', async () => {
  const path = join(scratch, 'my data');
  await expect(host.create(path, {}, signal)).rejects.toThrow('does not exist');
  await fs.mkdir(path);
  await fs.writeFile(join(path, 'rows'), 'kept');
  expect(await names()).not.toContain(path);
  await host.writeRecord(await host.create(path, {}, signal), record, signal);
  expect(await host.list(signal)).toContainEqual(expect.objectContaining({ name: path, record }));
  await host.remove(path, signal);
  expect(await names()).not.toContain(path);
  expect(await fs.readdir(path)).toEqual(['rows']);
});

test('reports a volume whose directory it cannot see as not empty', async () => {
  const { directory } = await host.create('remote', {}, signal);
  await fs.rm(dirname(directory), { recursive: true });
  const volume = (await host.list(signal)).find(({ name }) => name === 'remote');
  expect(volume).toMatchObject({ isEmpty: false, isHidden: true, record: undefined });
  await expect(volume && host.writeRecord(volume, record, signal)).rejects.toThrow('as root');
});

test('measures allocated bytes once, follows no link, and notices a write that keeps the mtime', async () => {
  const volume = await host.create('measured', {}, signal);
  const at = (path: string): string => join(volume.directory, path);
  const outside = await fs.mkdtemp(join(scratch, 'outside-'));
  await fs.writeFile(join(outside, 'large'), Buffer.alloc(2 ** 20, 1));
  await fs.mkdir(at('deep'));
  await fs.writeFile(at('deep/rows'), Buffer.alloc(2 ** 18, 1));
  await fs.utimes(at('deep/rows'), 1000, 1000);
  await fs.link(at('deep/rows'), at('again'));
  await fs.symlink(outside, at('link'));
  await fs.writeFile(Buffer.from(at('caf\xE9'), 'latin1'), '');
  await fs.writeFile(at('sparse'), '');
  await fs.truncate(at('sparse'), 2 ** 30);
  await host.flush(volume, signal);
  const usage = await host.measure(volume, signal);
  const du = execFileSync('du', ['-sB1', volume.directory], { encoding: 'utf8' });
  expect(usage).toMatchObject({ files: 5, sizeBytes: Number.parseInt(du, 10) });

  await fs.writeFile(join(outside, 'large'), 'changed');
  await container('reader', [{ Type: 'volume', Source: 'measured', Target: '/data' }]);
  await engine.startContainer('reader', signal);
  await host.writeRecord(volume, record, signal);
  expect(await host.measure(volume, signal)).toEqual(usage);

  await fs.writeFile(at('deep/rows'), 'x', { flag: 'r+' });
  await fs.utimes(at('deep/rows'), 1000, 1000);
  expect((await host.measure(volume, signal)).fingerprint).not.toBe(usage.fingerprint);
});

test('a host path keeps its record when it is emptied, but not when an empty one replaces it', async () => {
  const path = join(scratch, 'disk');
  await fs.mkdir(join(path, 'rows'), { recursive: true });
  await host.writeRecord(await host.create(path, {}, signal), record, signal);
  await fs.rmdir(join(path, 'rows'));
  expect((await host.find(path, signal))?.record).toEqual(record);
  await fs.rename(path, `${path}.away`);
  await fs.mkdir(path);
  expect((await host.find(path, signal))?.record).toBeUndefined();
  await fs.mkdir(join(path, 'lost+found'));
  expect(await host.find(path, signal)).toMatchObject({ record: undefined, isEmpty: true });
  await fs.writeFile(join(path, 'rows'), '1');
  expect((await host.find(path, signal))?.record).toEqual(record);
});

test.for([
  'ln -sf ../b.db app.db',
  'ln -sf nowhere app.db',
  'ln -f ../b.db app.db',
  'rm app.db; mkfifo app.db',
])('sets a mounted database aside with its log after "%s"', async (line) => {
  const cwd = await fs.mkdtemp(join(scratch, 'sqlite-'));
  const run = (text: string) => execFileSync('sh', ['-ec', text], { cwd, encoding: 'utf8' });
  using live = new DatabaseSync(`${cwd}/live`);
  live.exec(
    'pragma journal_mode=wal; create table t (n); pragma wal_checkpoint; insert into t values (1)',
  );
  run('mkdir a; cp live a/app.db; cp live b.db');
  await container('sqlite', [{ Type: 'bind', Source: `${cwd}/a/app.db`, Target: '/app.db' }]);
  await engine.startContainer('sqlite', signal);
  const { Id, State } = await engine.inspectContainer('sqlite', signal);
  using _ = await host.databases.hold(Id, State.Pid, signal);
  run(`cp live-wal /proc/${State.Pid}/root/app.db-wal; cd a; ${line}`);
  run(`docker -H unix://${dockerd.socketPath} kill sqlite`);
  await host.databases.checkpoint(Id, Infinity, signal);
  const [copy] = await host.databases.setAside(signal);
  expect(run(`cmp live b.db; sqlite3 ${copy} 'select n from t'; rm ${copy}`)).toBe('1\n');
});
