import { expect, test } from 'vitest';

import { withEmptyStarts } from '../../../../../manager/volumes/api/empty-start.ts';
import { planRestore } from '../../../../../manager/backups/volume-restore/restore-plan.ts';
import { assignmentOf } from '../../../../../manager/agents/dispatcher/assignment.ts';
import { StatusWriter } from '../../../../../manager/agents/dispatcher/status-writer.ts';
import { StoreProposer } from '../../../../lib/manager/store-proposer.ts';
import { volumeHandlers } from '../../../../../manager/rpc/volume-handlers.ts';
import {
  CopyState,
  newCopyRecord,
  newVolumeCopy,
  newVolumeInventory,
} from '../../../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../../../proto/gen/specs.ts';
import { admit } from '../../../../lib/manager/admission.ts';
import { HomesRig, volumeSpec } from '../../../../lib/manager/homes-rig.ts';
import { exportNode } from '../../../../../manager/volumes/archives/archive-plan.ts';
import { seedRefusal } from '../../../../../manager/volumes/rules/file-trees.ts';

const gone = 'the data of volume data has vanished from n1';
const kinds = (rig) => rig.problems().map(({ Kind }) => Kind);

function report(rig, fields, name = 'data') {
  rig.copy(rig.volume(name).home.nodeId, name, fields);
  rig.run();
}

function recorded(rig, name = 'data', state = CopyState.copyLive) {
  const { lineage, generation } = rig.volume(name).home;
  return { record: newCopyRecord({ lineage, generation, state }) };
}

/** `db` has run on n1, and is scaled to 0. */
function stopped(fields = {}) {
  const rig = new HomesRig();
  rig.create('db');
  report(rig, { ...recorded(rig), ...fields });
  rig.change('db', { replicas: 0 });
  return rig;
}

function throughDockerApi(rig, request) {
  const change = withEmptyStarts(rig.view, admit(rig.view, request));
  rig.fixture.change(change);
  rig.run();
  return change.result;
}

test.for([
  ['removed', undefined],
  ['created again', { empty: true }],
  ['created again and filled', { empty: false }],
])('a volume that was %s holds its task until it gets a new home', ([, copy]) => {
  const rig = stopped();
  report(rig, copy);
  expect(kinds(rig)).toEqual(['vanished']);
  rig.change('db', {});
  expect(rig.running('db')).toEqual([]);
  expect(rig.error('db')).toContain(gone);
  rig.adopt('data', 'n1');
  expect([rig.running('db'), kinds(rig)]).toEqual([['1@n1'], []]);
});

test('the task starts when the copy is back, and its node is told to expect data', () => {
  const rig = stopped();
  report(rig, undefined);
  rig.change('db', {});
  report(rig, recorded(rig));
  expect(assignmentOf(rig.view, rig.live('db')).volumes).toMatchObject([{ hadData: true }]);
  expect([rig.running('db'), kinds(rig)]).toEqual([['1@n1'], []]);
});

test.for([{ empty: true }, { isOnlyShipped: true }])('a copy with %o is not missed', (fields) => {
  const rig = stopped(fields);
  report(rig, undefined);
  rig.change('db', {});
  expect([rig.running('db'), kinds(rig)]).toEqual([['1@n1'], []]);
});

test('an incomplete inventory proves a loss only if it had room for every record', () => {
  const rig = stopped();
  rig.nodeDescription('n1', { volumes: newVolumeInventory({ truncated: true }) });
  rig.run();
  expect(kinds(rig)).toEqual([]);
  const copies = [newVolumeCopy({ name: 'cache' })];
  rig.nodeDescription('n1', { volumes: newVolumeInventory({ copies, truncated: true }) });
  expect(kinds(rig)).toEqual(['vanished']);
});

test.for([
  ['/tmp/cache', '', []],
  ['/tmp/pg', 'PostgreSQL', ['vanished']],
  ['/tmpl', '', ['vanished']],
])('a reboot that clears %s with the database %j leaves %j', ([path, database, problems]) => {
  const rig = new HomesRig();
  rig.create('db', { mounts: [path], labels: { 'shoal.volumes.paths': path } });
  report(rig, { ...recorded(rig, path), database }, path);
  report(rig, undefined, path);
  expect(kinds(rig)).toEqual(problems);
});

test('a drain moves no emptiness, and the stale copy and backups remain ways out', () => {
  const rig = stopped();
  rig.copy('n2', 'data', recorded(rig, 'data', CopyState.copySealed));
  report(rig, { empty: true });
  rig.nodeSpec('n1', { availability: NodeAvailability.drain });
  rig.run();
  expect(rig.volume().operation).toMatchObject({
    toNodeId: '',
    error: expect.stringContaining(gone),
  });
  expect(rig.problems()[0].Remedy).toContain('recover data --to n2 --from stale');
  const isInPlace = (to) => planRestore(rig.view, { name: 'data', to }).isInPlace;
  expect(['', 'n1', 'n3'].map(isInPlace)).toEqual([true, true, false]);
});

test.for([
  ['n1', []],
  ['n2', ['vanished']],
])('a removal by name on %s, ahead of the inventory, leaves %j', async ([nodeId, problems]) => {
  const rig = stopped();
  const submit = async ({ reads, ops }) => {
    rig.fixture.change({ reads, ops });
    return { kind: 'done' };
  };
  const proposer = { view: rig.view, barrier: async () => undefined, submit };
  const [handler] = volumeHandlers({ proposer, newSetId: () => 's' });
  await handler.handle({ name: 'data' }, { peer: { nodeId } });
  rig.run();
  report(rig, undefined);
  expect(kinds(rig)).toEqual(problems);
});

test('a prune learns which volumes a service without tasks declares', async () => {
  const rig = new HomesRig();
  const mounts = ['data', '{{.Service.Name}}-{{.Task.Slot}}', 'tmp-{{.Task.ID}}'];
  rig.create('db', { mounts, replicas: 0 });
  const proposer = { view: rig.view, barrier: async () => undefined };
  const handler = volumeHandlers({ proposer }).find(({ method }) => /declared/.test(method.name));
  const names = ['data', 'data2', 'db-3', 'web-3', 'tmp-1'];
  expect(await handler.handle({ names }, {})).toEqual({ names: ['data', 'db-3'] });
});

test('the Docker API warns and starts empty if no service used the volume', () => {
  const rig = stopped();
  rig.remove('db');
  report(rig, undefined);
  expect(kinds(rig)).toEqual([]);
  expect(throughDockerApi(rig, { kind: 'create', id: 'new', spec: volumeSpec('db') })).toEqual([
    `${gone}, so the service starts without it`,
  ]);
  expect(rig.running('db')).toEqual(['1@n1']);
});

test('creating a held service again is no consent', () => {
  const rig = stopped();
  report(rig, undefined);
  rig.remove('db');
  throughDockerApi(rig, { kind: 'create', id: 'new', spec: volumeSpec('db') });
  expect([rig.running('db'), kinds(rig)]).toEqual([[], ['vanished']]);
});

test('scaling up is no consent for the volume of a slot', () => {
  const rig = new HomesRig();
  const options = { mounts: ['d{{.Task.Slot}}'], replicas: 2 };
  rig.create('db', options);
  report(rig, recorded(rig, 'd2'), 'd2');
  rig.change('db', { ...options, replicas: 0 });
  report(rig, undefined, 'd2');
  const { version } = rig.serviceNamed('db').current;
  throughDockerApi(rig, { kind: 'update', ref: 'db', version, spec: volumeSpec('db', options) });
  expect([rig.running('db'), kinds(rig)]).toEqual([['1@n1'], ['vanished']]);
});

test('a volume that was created again is neither exported nor seeded', () => {
  const rig = stopped();
  report(rig, { empty: true });
  expect(() => exportNode(rig.view, { name: 'data' })).toThrow(gone);
  expect(seedRefusal(rig.view, 'data')).toBe(gone);
});

test('the timeline names the per-node data of a service that a node has lost', async () => {
  const rig = new HomesRig();
  rig.create('db', { labels: { 'shoal.volumes': 'per-node' } });
  rig.copy('n1', 'unused', {});
  const proposer = new StoreProposer(rig.fixture);
  const { status } = rig.view.node('n1');
  const description = { ...status.description, volumes: newVolumeInventory() };
  const writer = new StatusWriter({
    proposer,
    newSetId: proposer.newSetId,
    clock: { wallMs: () => proposer.fixture.wallMs },
  });
  await writer.setStatus('n1', { ...status, description }, new AbortController().signal);
  expect(rig.fixture.store.timeline().at(-1).reason).toContain('per-node data in data is gone');
});
