import { describe, expect, test } from 'vitest';

import { ShoalError } from '../../../../../common/pure/errors.ts';
import { giveUpData } from '../../../../../manager/volumes/rules/vanished.ts';
import { createOp, deleteOp, homeOf, putOp } from '../../../../../manager/store/ops.ts';
import { newNetwork, newNodeLifecycle, Table } from '../../../../../proto/gen/objects.ts';
import {
  MountType,
  newContainerSpec,
  newMount,
  newNetworkSpec,
  NodeRole,
} from '../../../../../proto/gen/specs.ts';
import { riskKinds } from '../../../../../proto/http/risks.ts';
import { admin, BackupsRig } from '../../../../lib/manager/backups-rig.ts';

const minuteMs = 60_000;
const Schedule = '0 3 * * *';

/** The risks that are not accepted, as `CAUSE | REMEDY`. */
async function open(rig, kind = '') {
  return (await rig.api.risks.list(admin))
    .filter(({ Kind, Accepted }) => Kind.startsWith(kind) && Accepted === undefined)
    .map(({ Cause, Remedy }) => `${Cause} | ${Remedy}`);
}
const only = (text) => (text === '' ? [] : [expect.stringContaining(text)]);

async function withDatabase(backup = {}, options = {}) {
  const rig = new BackupsRig();
  await rig.deploy(backup, { constraints: ['node.id==n2'], ...options });
  await rig.fill('data', { database: 'PostgreSQL' });
  return rig;
}

test('docs/reference/risks.md describes every kind', async () => {
  const rows = Object.entries(riskKinds).map(
    ([kind, { when, until }]) => `| \`${kind}\` | ${when} | ${until} |\n`,
  );
  await expect(`# Kinds of risks

<!-- Generated from proto/http/risks.ts by \`vitest run test/unit/manager/reports/risks --update\`. -->

A [risk](../guides/monitoring.md#risks) is not a failure yet: it says what a failure would cost you. \`shoal risk ls\` lists the cluster's risks with their remedies, and \`shoal help KIND\` explains a kind in the terminal. \`shoal risk accept ID\` hides a risk that you can live with.

The id of a risk is \`KIND:NAME\` for a volume, a service or a node, such as \`volume-no-backup:shop_data\`. For the cluster, it is the kind alone. Kinds and ids do not change, and later releases add kinds.

| kind | what it means | an accepted risk stays hidden until |
|---|---|---|
${rows.join('')}`).toMatchFileSnapshot('../../../../../docs/reference/risks.md');
});

test.each([
  ['0.12.1', 'restic on n3 is older than 0.14'],
  ['0.14.0', ''],
  ['', ''],
])(
  'the restic %j of any node decides on a risk and on the format of new repositories',
  async (resticVersion, risk) => {
    const rig = await withDatabase();
    rig.nodeDescription('n3', { resticVersion });
    expect(await open(rig, 'restic')).toEqual([]);
    await rig.setRepository();
    await rig.backUp();
    expect(await open(rig, 'restic')).toEqual(only(risk));
    expect(new Set(rig.jobs.map(({ repository }) => repository.createsOldFormat))).toEqual(
      new Set([risk !== '']),
    );
  },
);

test('the nodes with replaced libraries or a due reboot are one risk, with their command', async () => {
  const rig = await withDatabase();
  expect(await open(rig, 'reboot')).toEqual([]);
  rig.nodeDescription('n2', { replacedLibraries: ['libc.so.6'] });
  rig.nodeDescription('n3', { rebootRequired: true });
  expect(await open(rig, 'reboot')).toEqual([
    expect.stringMatching(
      /on n2 .*\(libc\.so\.6\), and .* n3 asks .*"shoal cluster reboot --node n2 --node n3"$/,
    ),
  ]);
  for (const { id } of rig.view.nodes()) rig.nodeDescription(id, { rebootRequired: true });
  expect(await open(rig, 'reboot')).toEqual(only('"shoal cluster reboot"'));
});

describe('a database', () => {
  test('without a backup is a risk and no problem, until the schedule has stored it', async () => {
    const rig = await withDatabase();
    expect(await open(rig)).toEqual([
      expect.stringMatching(/^volume data \(PostgreSQL\) on n2 has no backup \| .* --schedule/),
      expect.stringMatching(/^the cluster's state .* has no backup \|/),
    ]);
    expect(await rig.api.problems.ofLeader()).toEqual([]);
    await rig.setRepository({ Schedule });
    expect(await open(rig, 'volume')).toEqual(
      only('no backup yet | run "shoal volume backup data"'),
    );
    await rig.pass(2 * minuteMs);
    expect(await open(rig)).toEqual([]);
    await rig.setRepository({ Location: 's3:host/other' });
    expect(await open(rig, 'volume')).toEqual(only('no backup at the present location'));
  });

  test('that was removed has the backup from which it was restored, and soon gets its own', async () => {
    const lost = await withDatabase();
    await lost.setRepository({ Password: 'master' });
    const { Last } = await lost.backUp();
    const rig = new BackupsRig();
    for (const entry of lost.repositories) rig.repositories.set(...entry);
    await rig.pass(minuteMs);
    await rig.setRepository({ Password: 'master', Schedule });
    await rig.restore({ To: 'n2' });
    await rig.deploy({}, { constraints: ['node.id==n2'] });
    await rig.fill('data');
    expect(await open(rig, 'volume')).toEqual([]);
    const [listed] = await rig.api.volumes.list(admin, { measure: false });
    const shown = [listed.LastBackup, (await rig.backups.status(admin, 'data')).Last];
    expect(shown).toMatchObject([Last, Last]);
    await rig.pass(2 * minuteMs);
    expect((await rig.backups.status(admin, 'data')).Last.Snapshot).not.toBe(Last.Snapshot);
    await rig.setRepository({ Location: 's3:host/other' });
    expect(await open(rig, 'volume')).toEqual(only('no backup at the present location'));
  });

  test('is not covered by a manual snapshot', async () => {
    const rig = await withDatabase();
    await rig.setRepository();
    await rig.backUp();
    expect(await open(rig, 'volume')).toEqual(only('no backup schedule, and its last snapshot'));
  });

  test('is not covered by a schedule that fails', async () => {
    const rig = await withDatabase({ schedule: Schedule });
    const failing = { pause: () => Promise.reject(new ShoalError('permissionDenied', 'no')) };
    await rig.setRepository();
    rig.hooks = failing;
    await rig.pass(2 * minuteMs);
    expect(await open(rig, 'volume')).toEqual(only('every attempt has failed'));
    rig.hooks = {};
    await rig.backUp();
    rig.hooks = failing;
    await rig.changeLeader(28 * 60 * minuteMs);
    expect(await open(rig, 'volume')).toEqual(only('has had no backup since 2026-01-01'));
  });

  test.each([
    ['no known database', {}, { mounts: ['data', 'more'] }, ['data', 'more']],
    ['two databases', { database: 'SQLite' }, { mounts: ['data', 'more'] }, ['data', 'more']],
    ['one volume each', {}, { mounts: ['d{{.Task.Slot}}'], replicas: 2 }, ['d1', 'd2']],
  ])('is dumped by tasks with %s', async (_, copy, options, names) => {
    const rig = new BackupsRig();
    await rig.deploy({ command: 'dump' }, { constraints: ['node.id==n2'], ...options });
    for (const name of names) await rig.fill(name, copy);
    await rig.setRepository({ Schedule });
    await rig.pass(2 * minuteMs);
    expect(await open(rig)).toEqual([]);
  });

  test('with a long pause is a risk until it has a command', async () => {
    const rig = await withDatabase();
    await rig.setRepository();
    rig.reported = { pausedMs: 900 };
    await rig.backUp();
    expect(await open(rig, 'long-pause')).toEqual([]);
    rig.reported = { pausedMs: 22_000 };
    await rig.backUp();
    expect(await open(rig, 'long-pause')).toEqual([
      expect.stringMatching(/paused service db for 22 s.*'shoal.backup.command=pg_dumpall/),
    ]);
    await rig.deploy({ command: 'dump' });
    expect(await open(rig, 'long-pause')).toEqual(only('shoal.backup.replaces=/m0'));
    await rig.deploy({ command: 'pg_dumpall' });
    expect(await open(rig, 'long-pause')).toEqual([]);
  });

  test.each([{}, { database: 'SQLite' }, { database: 'MySQL', databaseFile: 'db/ibdata1' }])(
    'gets no advice to dump other files, with %j',
    async (copy) => {
      const rig = await withDatabase({}, { mounts: ['data', 'uploads'] });
      await rig.fill('uploads', copy);
      await rig.setRepository();
      rig.reported = { pausedMs: 22_000 };
      await rig.backUp('uploads');
      const ofUploads = (await open(rig, 'long-pause')).filter((one) => one.includes('uploads'));
      expect(ofUploads).toEqual(only('22 s | keep the data on XFS or Btrfs'));
    },
  );

  const at = (target, source = 'data', type = MountType.volume) => [
    newMount({ type, source, target }),
  ];
  test.each([
    [{ image: 'postgres:17' }, 'target=/var/lib/postgresql/data db'],
    [{ image: 'postgres', mounts: at('/data') }, 'target=/var/lib/postgresql db'],
    [{ image: 'mariadb', mounts: at('/var/lib/mysql', '') }, 'MySQL data in no volume'],
    [{ image: 'postgres', mounts: at('/var/lib/postgresql'), env: ['PGDATA=/pg'] }, 'target=/pg '],
    [{ image: 'postgres:17', mounts: at('/var/lib/postgresql/data') }, ''],
    [{ image: 'postgres:17', args: ['sh', '-c', 'pg_dump -h db'] }, ''],
    [{ image: 'redis', mounts: at('/own'), args: ['--dir', '/own'] }, ''],
    [{ image: 'redis', mounts: at('/data', '', MountType.tmpfs) }, ''],
    [{ image: 'nginx' }, ''],
  ])('needs a volume for its directory: case %#', async (container, text) => {
    const rig = new BackupsRig();
    await rig.deploy({}, { task: { container: newContainerSpec(container) } });
    expect(await open(rig, 'database')).toEqual(only(text));
  });

  test('has no volume while the one at a similar path stays empty', async () => {
    const rig = new BackupsRig();
    const container = newContainerSpec({ image: 'postgres:17', mounts: at('/var/lib/postgres') });
    await rig.deploy({}, { task: { container } });
    await rig.fill('data', { empty: true });
    expect(await open(rig, 'database')).toEqual(only('PostgreSQL data in no volume'));
    await rig.fill('data', { empty: false });
    expect(await open(rig, 'database')).toEqual([]);
  });
});

test.each([
  [{ mounts: ['/srv/my pg'] }, "--label-add 'shoal.volumes.paths=/srv/my pg' db"],
  [{ mounts: ['/', '/var/log', '/var/run/docker.sock', '/tmp/x', '/srv:ro', 'conf:ro'] }, ''],
])('data without a home: %j', async (options, text) => {
  const rig = new BackupsRig();
  await rig.deploy({}, options);
  expect(await open(rig, 'volume')).toEqual(only(text));
});

test('the copies of a per-node volume share one risk until they are backed up', async () => {
  const rig = new BackupsRig();
  for (const id of ['n2', 'n3']) rig.nodeDescription(id, { levelMax: 8 });
  await rig.deploy({}, { replicas: 2 });
  expect(await open(rig, 'volume')).toEqual(only('volume data@n2 on n2 has no backup |'));
  await rig.setRepository({ Schedule });
  await rig.pass(2 * minuteMs);
  expect(await open(rig, 'volume')).toEqual([]);
});

describe('the repository', () => {
  test.each([
    ['/backups', 'localhost', 'a local directory on n2'],
    ['/backups', '', 'no backup has yet found to be a remote mount'],
    ['/backups', '192.0.2.3', 'node n3'],
    ['/backups', '192.0.2.9', ''],
    ['s3:http://127.0.0.1:9000/b', '', 'loopback'],
    ['rest:https://ada:p@ss@[::1]:8000', '', 'loopback'],
    ['sftp:ada@N3:/srv', '', 'node n3'],
    ['s3:192.0.2.3:9000/b', '', 'node n3'],
    ['s3:store.example.com/b', '192.0.2.3', 'node n3'],
    ['s3:store.example.com/n3', '192.0.2.9', ''],
    ['b2:n3:path', '', ''],
  ])('%s on the host "%s"', async (Location, storageHost, text) => {
    const rig = await withDatabase();
    rig.nodeDescription('n3', { dataPathAddress: '192.0.2.3' });
    rig.reported = { storageHost };
    await rig.setRepository({ Location });
    await rig.backUp();
    expect(await open(rig, 'repository')).toEqual(only(text));
  });

  test('behind an own route is a risk, and is not backed up into itself', async () => {
    const labels = { 'shoal.http.host': 's3.example.com', 'shoal.http.port': '9000' };
    const rig = await withDatabase();
    const value = newNetwork({
      id: 'in',
      spec: newNetworkSpec({ name: 'ingress', ingress: true }),
    });
    rig.fixture.change({ ops: [createOp({ kind: 'network', value })] });
    await rig.deploy({}, { labels });
    const { Default } = await rig.setRepository({
      Location: 's3:https://s3.example.com/b',
      Schedule,
    });
    expect(Default.Volumes).toMatchObject([{ LeftOut: 'it holds the backup repository' }]);
    expect(await open(rig, 'repository')).toEqual(only('service db of this cluster'));
  });
});

test('three nodes need three managers, and accepting one manager does not accept two', async () => {
  const rig = new BackupsRig();
  const ids = ['n1', 'n2', 'n3'];
  const texts = ['"shoal node promote n2 n3"', '"shoal node promote n3"', ''];
  for (const id of ids) rig.nodeDescription(id, { levelMax: rig.view.level });
  for (const [at, key] of ids.entries()) {
    const value = newNodeLifecycle({ role: NodeRole.manager });
    const op = putOp({ ...homeOf.nodeLifecycle, key }, { kind: 'nodeLifecycle', value });
    rig.fixture.change({ ops: [op] });
    expect(await open(rig, 'few-managers')).toEqual(only(texts[at]));
    if (at === 0) await rig.api.risks.accept(admin, ['few-managers']);
  }
});

test('two nodes are a risk once both are managers', async () => {
  const rig = new BackupsRig();
  rig.fixture.change({ ops: [deleteOp(Table.nodes, 'n3')] });
  for (const [key, text] of [
    ['n1', ''],
    ['n2', 'replaces no task | join a third manager'],
  ]) {
    const value = newNodeLifecycle({ role: NodeRole.manager });
    const op = putOp({ ...homeOf.nodeLifecycle, key }, { kind: 'nodeLifecycle', value });
    rig.fixture.change({ ops: [op] });
    expect(await open(rig, 'few-managers')).toEqual(only(text));
  }
});

test('two ready nodes of one name are a risk', async () => {
  const rig = new BackupsRig();
  expect(await open(rig, 'node-name-shared')).toEqual([]);
  const { status } = rig.view.node('n3');
  const value = { ...status, description: { ...status.description, hostname: 'n2' } };
  const op = putOp({ ...homeOf.nodeStatus, key: 'n3' }, { kind: 'nodeStatus', value });
  rig.fixture.change({ ops: [op] });
  expect(await open(rig, 'node-name-shared')).toEqual(only('2 nodes have the name n2 (n2 at'));
});

describe('accepting', () => {
  const id = 'volume-no-backup:data';

  test('hides only the named risk, until it is undone', async () => {
    const rig = await withDatabase({}, { mounts: ['data', 'data2'] });
    await rig.fill('data2');
    await expect(rig.api.risks.accept(admin, [id, 'typo'])).rejects.toThrow('id or kind "typo"');
    await expect(rig.api.risks.unaccept(admin, [id])).rejects.toThrow('no accepted risk');
    await rig.api.risks.accept(admin, [id]);
    expect(await open(rig, 'volume')).toEqual(only('volume data2'));
    expect(await rig.api.risks.accept(admin, ['volume-no-backup'])).toEqual([id, `${id}2`]);
    await rig.api.risks.unaccept(admin, [id]);
    expect(await open(rig, 'volume')).toEqual(only('volume data '));
  });

  test.each([
    ['its home', () => ({ ops: [deleteOp(Table.volumes, 'data')] })],
    ['only its data', (rig) => giveUpData(rig.view, rig.volume())],
  ])('does not pass to a later volume after the removal of %s', async (_, removal) => {
    const rig = await withDatabase();
    await rig.api.risks.accept(admin, [id]);
    rig.remove('db');
    await rig.pass(minuteMs);
    rig.fixture.change(removal(rig));
    await rig.deploy({});
    await rig.fill('data');
    expect(await open(rig, 'volume')).toEqual(only('volume data '));
  });
});
