import { execFile } from 'node:child_process';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import { NodeClock } from '../../../../common/platform/clock.ts';
import { EngineClient } from '../../../../common/platform/engine/client.ts';
import { TmpfsFiles } from '../../../../common/platform/tmpfs-files.ts';
import { taskLabels } from '../../../../common/pure/docker/task-labels.ts';
import { seededRandom } from '../../../../common/pure/random.ts';
import { usualLoad } from '../../../../common/pure/volumes/databases.ts';
import { NodeBackupClient } from '../../../../manager/backups/repository/node-client.ts';
import { offlineService } from '../../../../manager/backups/volume-restore/offline-service.ts';
import {
  BackupPass,
  newDumpLoading,
  newResticRepository,
  newRestoreVolumeJob,
} from '../../../../proto/gen/backups.ts';
import {
  MountType,
  newContainerSpec,
  newFileReference,
  newMount,
  newServiceSpec,
  newTaskSpec,
} from '../../../../proto/gen/specs.ts';
import { Table } from '../../../../proto/gen/objects.ts';
import { BackupServer } from '../../../../worker/backups/backup-server.ts';
import { hostBackupPorts } from '../../../../worker/backups/platform/backup-ports.ts';
import { DockerExecutor } from '../../../../worker/executor/docker/docker-executor.ts';
import { offlinePreparer } from '../../../../worker/offline-wiring.ts';
import { LocalCopies } from '../../../../worker/volumes/local-copies.ts';
import { EngineVolumeHost } from '../../../../worker/volumes/platform/engine-volume-host.ts';
import { diskOwner } from '../../../lib/disk-owner.ts';
import { KeptLog } from '../../../lib/fakes/kept-log.ts';
import { startDockerd } from '../../lib/dockerd.ts';
import { loadPostgresImage, postgresData } from '../../lib/postgres-image.ts';
import { streamsTo } from './memory-streams.ts';

// Loads dumps of a real PostgreSQL, whose log is on a second volume, beside the running server.

const run = promisify(execFile);
const { signal } = new AbortController();
const home = { lineage: 'lineage', generation: 1 };
const slow = { timeout: 300_000 };
const scripts = '/docker-entrypoint-initdb.d';
/** Does what the official image does, and takes its user's name from a secret. */
const entrypoint = `#!/bin/sh -e
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --no-sync --auth trust --no-locale --waldir /tmp/wal -U "$(cat "$POSTGRES_USER_FILE")"
  echo 'create database shop' | postgres --single postgres
  cat ${scripts}/* 2>/dev/null | postgres --single shop
fi
exec postgres -c listen_addresses=* -c unix_socket_directories=/tmp -c fsync=off
`;
const container = newContainerSpec({
  image: 'postgres',
  command: ['/official'],
  env: ['POSTGRES_USER_FILE=/run/secrets/user'],
  mounts: Object.entries({ data: postgresData, wal: '/tmp' }).map(([source, target]) =>
    newMount({ type: MountType.volume, source, target }),
  ),
  secrets: [newFileReference({ id: 'user', target: 'user', uid: '0', gid: '0', mode: 0o444 })],
});
const secret = { content: { data: new TextEncoder().encode('shop') }, spec: { templating: '' } };
const view = { row: (table) => (table === Table.secrets ? secret : undefined), named: () => [] };

let dockerd, engine, host, root, secrets, files, client;

const docker = async (...args) =>
  (await run('docker', ['-H', `unix://${dockerd.socketPath}`, ...args])).stdout.trim();
const sql = (statement) => docker('exec', 'db', 'psql', '-U', 'shop', '-Atc', statement);
const notes = () => sql('select string_agg(text, $$ $$ order by text) from notes');

async function startServer() {
  await docker('start', 'db');
  await vi.waitFor(() => sql('select 1'), { timeout: 60_000, interval: 500 });
}

async function backUp(command) {
  const job = { name: 'data', ...home, pass: BackupPass.passCommand, taskId: 'task', command };
  return (await client.backUp(job, signal)).snapshots[0].id;
}

function jobsOf(operationId, snapshot, fields, settings = {}) {
  const spec = newServiceSpec({
    name: 'db',
    task: newTaskSpec({ container: { ...container, ...settings } }),
  });
  const slot = { service: { id: 'db', current: { spec } }, slot: 1 };
  const wal = newRestoreVolumeJob({ name: 'wal', ...home, operationId });
  const load = newDumpLoading({
    service: offlineService(view, slot, operationId),
    paths: new Map(container.mounts.map(({ source, target }) => [target, source])),
    companions: [wal],
    ...fields,
  });
  return [{ ...wal, name: 'data', snapshot, load }, wal];
}

async function restore([data, wal]) {
  await client.restore('stage', data, signal);
  await docker('stop', 'db');
  for (const job of [data, wal]) await client.restore('swap', { ...job, load: undefined }, signal);
  await startServer();
}

async function expectNoLeftovers() {
  expect(await docker('ps', '-a', '--format', '{{.Names}}')).toBe('db');
  expect(await docker('volume', 'ls', '-q')).toBe('data\nwal');
  expect(await files.list()).toEqual([]);
  for (const name of ['data', 'wal'])
    expect(await readdir(dirname((await host.find(name, signal)).directory))).not.toContain(
      'shoal-restore',
    );
}

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'shoal-dumps-'));
  dockerd = await startDockerd();
  await loadPostgresImage(dockerd.socketPath, 'postgres', [], {
    '/official': entrypoint,
    '/user': 'shop',
    [`${scripts}/init.sql`]: "create table notes as select 'seed' as text\n",
  });
  engine = new EngineClient(dockerd.socketPath);
  secrets = await mkdtemp('/dev/shm/shoal-dumps-');
  files = new TmpfsFiles('node', secrets);
  const parts = { engine, files, clock: new NodeClock(), log: new KeptLog(), nodeId: 'node' };
  host = new EngineVolumeHost({ ...parts, volumes: engine.volumes });
  const executor = new DockerExecutor({ ...parts, random: seededRandom(1), hostname: 'node' });
  const server = new BackupServer({
    ...parts,
    ...hostBackupPorts(engine.connection, join(root, 'node'), diskOwner(), host.paths),
    copies: new LocalCopies({ ...parts, room: diskOwner(), host, changed: () => undefined }),
    prepareOffline: offlinePreparer(parts, () => executor),
  });
  const access = newResticRepository({ location: join(root, 'repository'), password: 'password' });
  client = new NodeBackupClient(streamsTo(server), 'node', access);
  const task = `-l ${taskLabels.taskId}=task -l ${taskLabels.nodeId}=node --network none`;
  const mounts = `-v data:${postgresData} -v wal:/tmp -e POSTGRES_USER_FILE=/user`;
  await docker(...`create --name db ${task} ${mounts} postgres /official`.split(' '));
  await startServer();
  await sql("delete from notes; insert into notes values ('kept')");
}, 300_000);

afterAll(async () => {
  await engine.close();
  await dockerd.stop();
  for (const directory of [root, secrets]) await rm(directory, { recursive: true });
}, 120_000);

test('a dump whose pipe fails is not stored', slow, async () => {
  await expect(backUp('pg_dumpall -U nosuchrole | gzip')).rejects.toThrow(/"nosuchrole" does not/);
  expect(await client.snapshots(signal)).toEqual([]);
});

test('a load that fails or is cancelled leaves nothing behind', slow, async () => {
  const snapshot = await backUp("echo 'select 1/0;' | gzip");
  const stage = (command, settings = {}, inner = signal) =>
    client.restore('stage', jobsOf('failing', snapshot, { command }, settings)[0], inner);
  await expect(stage('gunzip | psql -U shop')).rejects.toThrow('ERROR: division by zero');
  await expect(stage('bunzip2 | psql -U shop')).rejects.toThrow('exited with code 1');
  await expect(stage('true')).rejects.toThrow('did not read the whole dump');
  await expect(stage('cat', { secrets: [] })).rejects.toThrow(/did not start.*code 1/);
  await expectNoLeftovers();
  const cancel = new AbortController();
  const cancelled = stage('sleep 999', {}, cancel.signal).catch(() => 'cancelled');
  await expect
    .poll(() => docker('ps'), { ...slow, interval: 500 })
    .toContain('shoal-offline-failing');
  cancel.abort();
  expect(await cancelled).toBe('cancelled');
  await vi.waitFor(expectNoLeftovers, { timeout: 60_000, interval: 500 });
  expect(await notes()).toBe('kept');
});

test.each([
  ['whole', 'pg_dumpall -U shop | gzip'],
  ['clean', 'pg_dumpall -U shop --clean'],
])('the %s dump of a server replaces its data and its log', slow, async (id, dump) => {
  const snapshot = await backUp(dump);
  await sql("insert into notes values ('later')");
  const load = { command: usualLoad(dump), hasAllRoles: true, skipsInitScripts: true };
  await restore(jobsOf(id, snapshot, load));
  expect(await notes()).toBe('kept');
});

test('a dump that clashes with the init scripts is loaded without them', slow, async () => {
  const snapshot = await backUp('pg_dump -U shop shop');
  await sql('drop table notes');
  await restore(jobsOf('one', snapshot, { command: 'psql -U shop' }, { user: '999:999' }));
  expect(await notes()).toBe('kept');
});
