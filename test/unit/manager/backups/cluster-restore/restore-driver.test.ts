import { expect, test } from 'vitest';

import { chooseSuccessors } from '../../../../../manager/backups/cluster-restore/successors.ts';
import { backupRepository } from '../../../../../manager/backups/rules/backups.ts';
import { beginOperation } from '../../../../../manager/volumes/rules/changes.ts';
import { ProblemList } from '../../../../../manager/reports/problems/problem-list.ts';
import { NodeState, VolumeOperationKind } from '../../../../../proto/gen/objects.ts';
import {
  newRestartPolicy,
  NodeAvailability,
  NodeRole,
  RestartCondition,
} from '../../../../../proto/gen/specs.ts';
import { volumeSpec } from '../../../../lib/manager/homes-rig.ts';
import { RestoreRig } from '../../../../lib/manager/restore-rig.ts';
import { givePairs } from '../../../../lib/manager/give-pairs.ts';

const db = { volumes: ['data'], on: 'node.hostname==n2' };
const after = (name, condition) => ({ depends_on: { [name]: { condition, required: true } } });

async function backedUp(services = { db }) {
  const rig = new RestoreRig();
  rig.nodeSpec('n1', { labels: new Map([['disk', 'hdd']]) });
  rig.nodeSpec('n2', { labels: new Map([['disk', 'ssd']]) });
  await rig.deployWith(services);
  rig.backUp('data');
  return rig;
}

function problems({ view, fixture }) {
  const facts = { hasLeader: true, isReachable: () => true, warnings: [], certificates: [] };
  const steps = new ProblemList().compute(
    { view, nowMs: fixture.wallMs, nodeId: 'new', ...facts },
    { suggests: false },
  );
  for (let step = steps.next(); ; step = steps.next())
    if (step.done) return step.value.map(({ Cause, Remedy }) => `${Cause}: ${Remedy}`);
}

test('one machine takes over, and services start after their data in the order of depends_on', async () => {
  const rig = await backedUp({
    db: { ...db, volumes: ['data', 'wal'] },
    migrate: after('db', 'service_started'),
    app: { ...after('migrate', 'service_completed_successfully'), on: 'node.labels.disk==ssd' },
  });
  rig.backUp('wal');
  await rig.restore();
  expect(backupRepository(rig.view)).toMatchObject({
    spec: { location: '/moved' },
    backups: { success: { snapshot: '33333333' } },
  });
  expect(rig.restoring()).toEqual(['data@new', 'wal@new']);
  await rig.end('data');
  await rig.changeLeader();
  expect([rig.restoring(), rig.started]).toEqual([['wal@new'], []]);
  await expect(rig.deployWith({ db })).rejects.toThrow('the cluster is still being restored');
  await rig.end('wal');
  expect(rig.started).toEqual(['db db:1', 'app app:1']);
  expect(await rig.progress()).toMatchObject({
    Ended: true,
    nodes: 'done: new replaces the old n1, new replaces the old n2',
    'volume data': 'done: restored on new from snapshot 11111111',
    'service shop_app': 'done: running',
  });
  expect(rig.view.nodes().map(({ id }) => id)).toEqual(['new']);
  expect(problems(rig)).toEqual([]);
});

test('a service outside the stack does not wait for its volumes, and returns whatever its restart policy', async () => {
  const rig = await backedUp();
  const task = { restart: newRestartPolicy({ condition: RestartCondition.restartNone }) };
  rig.service('once', volumeSpec('once', { mounts: [], constraints: ['node.id==n1'], task }));
  rig.run();
  await rig.restore();
  await rig.pass();
  expect(await rig.progress()).toMatchObject({
    'service once': 'done: running',
    'service shop_db': 'working: waiting',
  });
});

test('the wait for nodes is the only problem, and the same command can lower their number', async () => {
  const rig = await backedUp({ db, app: { on: 'node.role==manager' } });
  await rig.restore({ nodes: 3 });
  rig.join('other', 'n2');
  await rig.pass(150);
  expect([rig.restoring(), rig.started]).toEqual([[], []]);
  expect(problems(rig)).toEqual([
    expect.stringMatching(/has not finished.*2 of 3 nodes.*--nodes 2/),
  ]);
  await rig.resume({ Nodes: 2 });
  expect(rig.restoring()).toEqual(['data@other']);
});

test('successors are chosen by host name, then by address, and then spread by role', () => {
  const node = (id, hostname, address, role = NodeRole.manager) => ({
    id,
    spec: { role, availability: NodeAvailability.active },
    status: { address, description: { hostname } },
  });
  const lost = ['a', 'b', 'c', 'd'].map((id) => ({
    row: node(id, id, `ip-${id}`),
    wasManager: id !== 'c',
  }));
  const present = [
    node('1', 'b', 'ip-a'),
    node('2', 'w', 'ip-d'),
    node('3', 'x', '', NodeRole.worker),
    node('4', 'y', ''),
  ];
  expect(Object.fromEntries(chooseSuccessors(lost, present, []))).toEqual({
    b: '1',
    d: '2',
    c: '3',
    a: '4',
  });
});

test('a worker that has survived keeps its data and its task', async () => {
  const rig = await backedUp();
  await rig.restore({ nodes: 2 });
  rig.nodeState('n2', NodeState.nodeReady);
  await rig.pass();
  expect(await rig.progress()).toMatchObject({
    Ended: true,
    'volume data': expect.stringMatching(/^done: uses the copy on n2, not the backup/),
  });
  expect([rig.started, rig.running()]).toEqual([[], ['db db:1']]);
});

test.for([
  ['n2', /^done: uses the copy on n2/],
  ['renamed', /^failed: .*"shoal volume adopt data renamed"/],
])(
  'a disk that returns in the machine %s is not replaced by a snapshot',
  async ([hostname, step]) => {
    const rig = await backedUp();
    await rig.restore({ nodes: 2 });
    rig.join('other', hostname);
    rig.reportCopy('other', 'data');
    await rig.pass();
    expect(rig.volume('data').operation).toBeUndefined();
    expect((await rig.progress())['volume data']).toMatch(step);
  },
);

test('the copy that a rehearsal has left is not taken for newer data', async () => {
  const rehearsal = await backedUp();
  const rig = await backedUp();
  await rehearsal.restore({ rehearse: true });
  await rehearsal.end('data');
  const { lineage, generation } = rehearsal.volume('data').home;
  await rig.restore({ nodes: 2 });
  rig.reportCopy('new', 'data', { record: { lineage, generation, state: 0 } });
  rig.join('other', 'n2');
  await rig.pass();
  expect(rig.restoring()).toEqual(['data@other']);
});

test('a volume without a backup holds its service, unless it had no data', async () => {
  const rig = new RestoreRig();
  await rig.deployWith({ db, app: { volumes: ['spool'], on: 'node.hostname==n1' } });
  rig.reportCopy('n1', 'spool', { empty: true });
  await rig.restore();
  await rig.pass();
  expect(rig.started).toEqual(['app app:1']);
  const remedy = expect.stringMatching(/has no backup: .*recover data --to new --from empty/);
  expect(await rig.progress()).toMatchObject({
    Ended: true,
    'volume data': remedy,
    'service shop_db': 'failed: waits, because volume data has no backup',
  });
  expect(problems(rig)).toContainEqual(remedy);
});

test('an interrupted volume is tried again, and a damaged one only on request', async () => {
  const rig = await backedUp();
  await rig.restore();
  await rig.end('data', 'node new is down');
  expect(rig.restoring()).toEqual(['data@new']);
  await rig.end('data', 'snapshot 11111111 is damaged');
  expect(await rig.progress()).toMatchObject({
    Ended: true,
    'volume data': expect.stringMatching(/^failed: .*is damaged/),
  });
  expect([rig.restoring(), rig.started]).toEqual([[], []]);
  await rig.resume();
  await rig.end('data');
  expect(rig.started).toEqual(['db db:1']);
});

test('an image that cannot be read and a constraint that no node meets are reported', async () => {
  const rig = await backedUp({ db, app: { on: 'node.role==worker' } });
  rig.missing = [
    { kind: 'image', name: 'x:1', services: ['x'], error: 'timeout', isLacking: false },
  ];
  await rig.restore();
  await rig.end('data');
  expect(rig.started).toEqual([]);
  await rig.pass(40);
  expect(await rig.progress()).toMatchObject({
    Ended: true,
    'files and images': expect.stringMatching(/^failed: image x:1 is missing \(timeout\)/),
    'service shop_app': expect.stringMatching(/^failed: .*constraints not satisfied/),
  });
});

test('a move in the backup is dropped, and a release continues with a new deadline', async () => {
  const rig = await backedUp({ db, app: {} });
  const started = await rig.deployWith({ db, app: { image: 'app:2' } }, 'start');
  rig.run();
  const move = { id: 'm', kind: VolumeOperationKind.operationMove, toNodeId: 'n1', startedAtMs: 1 };
  rig.fixture.change({ ops: beginOperation([rig.volume('data')], move) });
  await rig.restore();
  expect(rig.restoring()).toEqual(['data@new']);
  await rig.end('data');
  expect(await rig.finish(started)).toMatchObject({ State: 'succeeded' });
  expect(rig.running()).toEqual(['app app:2', 'db db:1']);
});

test('only the same restore can be continued, and a complete one not for long', async () => {
  const rig = await backedUp();
  await expect(rig.resume()).rejects.toThrow('already part of a swarm');
  await rig.restore();
  await rig.end('data');
  for (const other of [{ Location: '/else' }, { Rehearse: true }, { Snapshot: 'f' }])
    await expect(rig.resume(other)).rejects.toThrow('already part of a swarm');
  await rig.resume();
  expect(rig.restoring()).toEqual([]);
  rig.advance(7_200_000);
  await expect(rig.resume()).rejects.toThrow('whose restore has ended');
});

test('neither a node that fails later nor a gap that was filled reopens the restore', async () => {
  const rig = await backedUp();
  rig.missing = [{ kind: 'image', name: 'x:1', services: ['x'], error: 'gone', isLacking: true }];
  await rig.restore({ nodes: 2 });
  rig.join('other', 'n2');
  await rig.pass();
  await rig.end('data');
  rig.advance(7_200_000);
  await expect(rig.resume()).rejects.toThrow('whose restore has ended');
  rig.nodeState('other', NodeState.nodeDown);
  await expect(rig.resume()).rejects.toThrow('whose restore has ended');
});

test('a successor that fails between two volumes does not keep the restore open', async () => {
  const rig = await backedUp({ db: { ...db, volumes: ['data', 'wal'] } });
  rig.backUp('wal');
  await rig.restore({ nodes: 2 });
  rig.join('other', 'n2');
  await rig.pass();
  await rig.end('data');
  rig.nodeState('other', NodeState.nodeDown);
  await rig.end('wal', 'node n2 is down');
  await rig.pass(400);
  expect(await rig.progress()).toMatchObject({
    Ended: true,
    'volume wal': expect.stringMatching(/^failed: .*n2 is down.*shoal volume recover wal/),
  });
  rig.nodeState('other', NodeState.nodeReady);
  rig.advance(7_200_000);
  await rig.resume();
  expect(rig.restoring()).toEqual(['wal@other']);
});

test.for([
  [true, /^failed: .*writer-data.*--mount-rm .data writer/],
  [false, /^done: running/],
])(
  'with rehearse %s, a service that writes to a network volume is %s',
  async ([rehearse, step]) => {
    const rig = new RestoreRig();
    const nfs = { type: 'nfs', device: ':/export' };
    rig.serveVolume('writer', nfs);
    rig.serveVolume('reader', nfs, { readOnly: true });
    rig.serveVolume('memory', { type: 'tmpfs', device: 'tmpfs' });
    await rig.restore({ rehearse });
    await rig.pass(20);
    expect(rig.started).toHaveLength(rehearse ? 2 : 3);
    expect(await rig.progress()).toMatchObject({
      Ended: true,
      'service writer': expect.stringMatching(step),
    });
    expect((await rig.planRestore({ rehearse })).Missing).toHaveLength(rehearse ? 1 : 0);
    const { version } = rig.view.service('writer').current;
    const spec = volumeSpec('writer', { mounts: [] });
    await rig.api.updateService(rig.caller.context, 'writer', version, spec, {});
    await rig.pass(20);
    expect((await rig.progress())['service writer']).toBe('done: running');
  },
);

test.each([false, true])(
  'a pair comes back as a plain volume on one machine (rehearsal: %s)',
  async (rehearse) => {
    const rig = await backedUp();
    givePairs(rig, ['data'], { nodeId: 'n1' });
    await rig.backUpState();
    expect((await rig.planRestore({ rehearse })).Warnings.join()).toMatch(
      /(no|without its) standby/,
    );
    await rig.restore({ rehearse });
    await rig.end('data');
    expect(rig.volume('data').home).toMatchObject({ nodeId: 'new', standby: undefined });
    expect(rig.started).toEqual(['db db:1']);
  },
);

test('a standby that has survived goes before the snapshot, but not by itself', async () => {
  const rig = await backedUp();
  rig.join('n3');
  givePairs(rig, ['data'], { nodeId: 'n3' });
  await rig.restore({ nodes: 2 });
  rig.nodeState('n3', NodeState.nodeReady);
  await rig.pass();
  expect([rig.restoring(), rig.started]).toEqual([[], []]);
  expect((await rig.progress())['volume data']).toContain('standby promote data n3');
});
