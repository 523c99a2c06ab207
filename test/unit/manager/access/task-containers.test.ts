import { beforeEach, expect, test } from 'vitest';

import {
  newNodeDescription,
  newNodeStatus,
  newTaskDesired,
  newTaskPlacement,
  newTaskStatus,
  NodeState,
  TaskState,
} from '../../../../proto/gen/objects.ts';
import { context, ControlRig, spec } from '../../../lib/manager/control-rig.ts';

let rig: ControlRig;
const find = (ref) => rig.api.containers.find(ref);

function task(id, slot, nodeId, state, containerId = '') {
  rig.proposer.fixture.task(id, {
    serviceId: 's1',
    slot,
    desired: newTaskDesired({ state: TaskState.running }),
    ...(nodeId === ''
      ? {}
      : {
          placement: newTaskPlacement({ nodeId, placedAtMs: 5 }),
          status: newTaskStatus({ state, containerId }),
        }),
  });
}

beforeEach(async () => {
  rig = new ControlRig();
  for (const [id, hostname, state] of [
    ['n1', 'one.example.com', NodeState.nodeReady],
    ['n2', 'twin', NodeState.nodeReady],
    ['n3', 'twin', NodeState.nodeReady],
    ['n4', 'lost', NodeState.nodeDown],
  ])
    rig.proposer.fixture.node(id, {
      status: newNodeStatus({ state, description: newNodeDescription({ hostname }) }),
    });
  await rig.create(spec('web'));
});

test('a slot means its running task, else the last one with a container, else the newest', () => {
  task('lost', 1, 'n4', TaskState.running, 'a'.repeat(64));
  expect(find('web.1')).toMatchObject({ taskId: 'lost', isNodeDown: true });
  task('waiting', 1, '', TaskState.new);
  expect(find('web.1')).toMatchObject({ taskId: 'waiting', isRunning: false, stateText: 'new' });
  task('crashed', 1, 'n1', TaskState.failed, 'b'.repeat(64));
  expect(find('web.1')).toMatchObject({ taskId: 'crashed', isRunning: false });
  task('serving', 1, 'n1', TaskState.running, 'c'.repeat(64));
  task('next', 1, 'n2', TaskState.starting, 'd'.repeat(64));
  expect(find('web.1')).toMatchObject({ taskId: 'serving', nodeName: 'one.example.com' });
  expect(find('web.1.next')).toMatchObject({ taskId: 'next', isRunning: true });
  expect(find('b'.repeat(12))?.taskId).toBe('crashed');
});

test('a service means its running task with the lowest slot, on a node that is up', () => {
  const { containers } = rig.api;
  task('lost', 1, 'n4', TaskState.running, 'a');
  task('starting', 2, 'n1', TaskState.starting, 'b');
  expect(() => containers.firstRunning('web')).toThrow('service web has no running task');
  task('fourth', 4, 'n1', TaskState.running, 'c');
  task('third', 3, 'n1', TaskState.running, 'd');
  expect(['web', 's1', 'web.3'].map((ref) => containers.firstRunning(ref)?.taskId)).toEqual([
    'third',
    'third',
    undefined,
  ]);
});

test("a global service's task goes by its node's name or id", () => {
  for (const node of ['n1', 'n2', 'n3']) task(`on${node}`, 0, node, TaskState.running, node);
  expect(['web.one.example.com', 'web.n2'].map((ref) => find(ref)?.taskId)).toEqual([
    'onn1',
    'onn2',
  ]);
  expect(() => find('web.twin')).toThrow('several nodes are named twin');
});

test("a job's first task is named by its node as in `service ps`, and is also found as slot 0", async () => {
  const mode = {
    mode: { kind: 'replicatedJob', value: { maxConcurrent: 1, totalCompletions: 1 } },
  };
  await rig.create({ ...spec('once'), mode });
  const placement = newTaskPlacement({ nodeId: 'n1', placedAtMs: 5 });
  rig.proposer.fixture.task('first', { serviceId: 's2', slot: 1, placement });
  for (const ref of ['once.one.example.com', 'once.n1', 'once.0'])
    expect(find(ref)).toMatchObject({ taskId: 'first', name: 'once.one.example.com' });
});

test('a task id, a service and a short prefix are no containers, and a missing slot is named', () => {
  task('t1', 1, 'n1', TaskState.running, 'c'.repeat(64));
  expect(['t1', 'web', 'ccc', 'db.1', '.', ''].filter((ref) => find(ref))).toEqual([]);
  for (const ref of ['web.2', 'web.0', 'web.', 'web.1.other'])
    expect(() => find(ref)).toThrow('service web has no such task');
});

test("an access is in its service's timeline, with the caller", async () => {
  await rig.api.containers.recordAccess(context, 's1', 'exec in web.1: sh');
  const { Entries } = await rig.api.timeline(context, { service: 'web' });
  expect(Entries.at(-1)).toMatchObject({
    Actor: 'user:root',
    Kind: 'access',
    Service: 'web',
    Message: 'user root asked to run sh in task web.1',
  });
});
