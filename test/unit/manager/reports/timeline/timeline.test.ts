// Plays a cluster's life through the control API, the deciders and the nodes' reports, and shows what `shoal timeline` prints.
import { beforeAll, expect, test } from 'vitest';
import { renderTimeline } from '../../../../../cli/commands/explain/render/timeline.ts';
import { Allocator } from '../../../../../manager/allocator/allocator.ts';
import { StatusWriter } from '../../../../../manager/agents/dispatcher/status-writer.ts';
import { MoveDecider } from '../../../../../manager/orchestrator/move/move.ts';
import { ReaperDecider } from '../../../../../manager/orchestrator/reaper/reaper.ts';
import { ReplicatedDecider } from '../../../../../manager/orchestrator/replicated/replicated.ts';
import { RestartDecider } from '../../../../../manager/orchestrator/restart/restart.ts';
import { UpdateDecider } from '../../../../../manager/orchestrator/update/update.ts';
import { serviceChanges } from '../../../../../manager/reports/timeline/spec-changes.ts';
import { hasRoom } from '../../../../../manager/scheduler/has-room.ts';
import { Scheduler } from '../../../../../manager/scheduler/scheduler.ts';
import { deleteOp } from '../../../../../manager/store/ops.ts';
import { isPlaced, isTerminal } from '../../../../../manager/store/task-state.ts';
import { newTaskStatus, NodeState, Table, TaskState } from '../../../../../proto/gen/objects.ts';
import { newContainerSpec, newTaskSpec, NodeAvailability } from '../../../../../proto/gen/specs.ts';
import { context, ControlRig, spec } from '../../../../lib/manager/control-rig.ts';
import { DeciderRig } from '../../../../lib/deciders/decider-rig.ts';
import { expectGolden } from '../../../../lib/golden.ts';

const { api, proposer } = new ControlRig();
const { fixture } = proposer;
const rig = Object.assign(new DeciderRig(), { fixture });
const writer = new StatusWriter({
  proposer,
  newSetId: proposer.newSetId,
  clock: { wallMs: () => proposer.fixture.wallMs },
});
const deciders = [
  new ReplicatedDecider(),
  new UpdateDecider(hasRoom),
  new RestartDecider(),
  new MoveDecider(),
  new Allocator(),
  new Scheduler(),
  new ReaperDecider(),
];

const version = (image, container = {}, replicas = 3, name = 'web') => {
  const task = newTaskSpec({ container: newContainerSpec({ image, ...container }) });
  return spec(name, { task }, replicas);
};

async function report(task, state, error = '') {
  const reports = [{ taskId: task.id, status: newTaskStatus({ state, error }), incidents: [] }];
  await writer.report(task.nodeId, reports, context.signal);
}

async function settle() {
  for (let round = 0; round < 30; round += 1) {
    for (const decider of deciders)
      for (const key of [...decider.allKeys(rig.view)].flat())
        for (const draft of rig.ask(decider, key).sets)
          fixture.change({ ...draft, actor: `controller:${decider.name}` });
    rig.advance(500);
    for (const task of [...rig.view.tasks()].filter((one) => isPlaced(one) && !isTerminal(one))) {
      const state = Math.min(task.desiredState, TaskState.shutdown);
      if (rig.view.node(task.nodeId)?.status.state === NodeState.nodeReady)
        if (state > task.reportedState) await report(task, state);
    }
  }
}

async function update(next) {
  const { meta } = await api.getService(context, 'web');
  await api.updateService(context, 'web', meta.version, next);
  await settle();
}

const read = async (query = {}) => (await api.timeline(context, { service: '', ...query })).Entries;
const messages = async (query) => (await read(query)).map(({ Message }) => Message);
let drainedAtMs;

beforeAll(async () => {
  for (const id of ['id1', 'id2', 'id3'])
    rig.node(id, { description: { hostname: id.replace('id', 'n') } });
  rig.advance(1000);
  await api.createService(context, version('web:1', { env: ['PASSWORD=hunter2'] }));
  await api.createService(context, version('db:1', {}, 1, 'db'));
  await settle();
  await update(version('web:2', { env: ['PASSWORD=hunter3'], args: ['--key=hunter4'] }, 2));
  const live = rig.tasks('s1').find((task) => task.desiredState === TaskState.running);
  await report(live, TaskState.failed, 'task: non-zero exit (1)');
  await settle();
  const down = { state: NodeState.nodeDown, message: 'heartbeat failure' };
  await writer.setStatus('id2', down, context.signal);
  await settle();
  await api.removeNode(context, 'n2', false);
  drainedAtMs = fixture.wallMs += 1000;
  const n3 = await api.getNode(context, 'n3');
  const drained = { ...n3.spec, availability: NodeAvailability.drain };
  await api.updateNode(context, 'n3', n3.meta.version, drained);
  await settle();
  await api.removeService(context, 'db');
  await settle();
});

test('the timeline uses names, summarises specs and folds routine steps', async () => {
  const all = renderTimeline(await read({ sinceMs: 1_767_225_601_000 }));
  const web = renderTimeline(await read({ service: 'web' }));
  expect(all + web).not.toContain('hunter');
  await expectGolden(`${all}\n${web}`, 'explain/timeline.txt');
});

test('since and limit select the newest entries', async () => {
  expect((await messages({ sinceMs: drainedAtMs }))[0]).toBe(
    'node n3 was updated: availability active → drain',
  );
  expect(await messages({ limit: 1 })).toEqual(['service db was removed']);
  expect(await messages({ limit: 0 })).toEqual([]);
});

test('a removed service is found by its name, and an unknown one is refused', async () => {
  expect(await messages({ service: 'db' })).toEqual([
    'service db was created',
    'service db was removed',
  ]);
  await expect(read({ service: 'other' })).rejects.toMatchObject({ code: 'notFound' });
});

test('a line of an older release falls back to the id, and a refused one is left out', async () => {
  const removal = { actor: 'user:local', reason: 'node remove' };
  fixture.change({ ...removal, ops: [deleteOp(Table.nodes, 'id3')] });
  fixture.apply({ ...removal, term: 99, ops: [deleteOp(Table.nodes, 'id1')] });
  expect(await messages({ limit: 1 })).toEqual(['node id3 was removed']);
});

test('a spec summary shows digests only when needed, and never a login or a value', () => {
  const image = (tag, digit) => version(`web:${tag}@sha256:${digit.repeat(64)}`);
  expect(serviceChanges(image(1, 'a'), image(2, 'b'))).toEqual(['image web:1 → web:2']);
  expect(serviceChanges(image(1, 'a'), image(1, 'b'))).toEqual([
    'image web:1@sha256:aaaaaaaaaaaa → web:1@sha256:bbbbbbbbbbbb',
  ]);
  const secretive = { registryAuth: 'login', labels: new Map([['auth', 'x']]), env: ['A=b=\nc'] };
  expect(serviceChanges(version('web'), version('web', secretive))).toEqual([
    'env +A',
    'container labels +auth',
  ]);
});

test('changed files are named by their place in the container', () => {
  const shipping = (hash) =>
    version('web', {
      labels: new Map([['shoal.files', `ro:${hash}:/srv`]]),
      trees: [{ hash, target: '/srv' }],
    });
  expect(serviceChanges(shipping('a'), shipping('b'))).toEqual(['files ~/srv']);
});
