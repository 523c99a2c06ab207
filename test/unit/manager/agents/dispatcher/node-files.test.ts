// Which secrets and configs the assignment stream sends to which node, and when it drops them. Messages are encoded as on the wire.
import { afterEach, beforeEach, expect, test } from 'vitest';

import { limits } from '../../../../../common/pure/limits.ts';
import { createOp, deleteOp } from '../../../../../manager/store/ops.ts';
import type { AssignmentsMessage } from '../../../../../proto/gen/dispatcher.ts';
import {
  newSecret,
  newSecretContent,
  newTaskDesired,
  newTaskStatus,
  Table,
  TaskState,
} from '../../../../../proto/gen/objects.ts';
import {
  newContainerSpec,
  newFileReference,
  newSecretSpec,
  newServiceSpec,
  newTaskSpec,
} from '../../../../../proto/gen/specs.ts';
import { DispatcherRig, NodeClient } from '../../../../lib/manager/dispatcher-rig.ts';

let rig: DispatcherRig;

beforeEach(() => {
  rig = new DispatcherRig();
  rig.run();
  for (const id of ['key', 'other']) put('secret', id, 3);
  service('app', ['key'], []);
});

afterEach(async () => {
  rig.stop.abort();
  for (const client of clients.splice(0)) client.abort.abort();
  await rig.group[Symbol.asyncDispose]();
});

const clients: NodeClient[] = [];
const stopping = newTaskDesired({ state: TaskState.shutdown });

function put(kind: 'secret' | 'config', id: string, bytes: number) {
  const content = newSecretContent({ data: new Uint8Array(bytes).fill(7) });
  const value = newSecret({ id, spec: newSecretSpec({ name: id }), content });
  rig.fixture.change({ ops: [createOp({ kind, value })] });
}

function service(name: string, secretIds: string[], configIds: string[]) {
  const [secrets = [], configs = []] = [secretIds, configIds].map((ids) =>
    ids.map((id) => newFileReference({ id, name: id, target: id })),
  );
  const task = newTaskSpec({ container: newContainerSpec({ secrets, configs }) });
  rig.fixture.service(name, { spec: newServiceSpec({ name, task }) });
}

function wordsOf({ files, assign, remove, dropFiles }: AssignmentsMessage) {
  return [
    ...files.map(({ id, data }) => `file ${id} ${data.length}`),
    ...assign.map(({ taskId }) => `assign ${taskId}`),
    ...remove.map((id) => `remove ${id}`),
    ...dropFiles.map((id) => `drop ${id}`),
  ];
}

/**
 * Opens a node's assignment stream, and returns a function that yields the messages since its last
 * call.
 */
async function follow(node: string) {
  const client = new NodeClient(rig, node);
  clients.push(client);
  await client.open();
  const { messages } = await client.assignments();
  return async () => {
    await rig.clock.settle();
    return messages.splice(0).flatMap(wordsOf);
  };
}

test('a node gets a secret once, with the first task that needs it, and drops it with the last', async () => {
  const one = await follow('one');
  const two = await follow('two');
  rig.task('a', {}, 'app');
  expect(await one()).toEqual(['file key 3', 'assign a']);
  rig.task('b', {}, 'app');
  expect(await one()).toEqual(['assign b']);
  rig.setTask('a', { kind: 'taskDesired', value: stopping });
  expect(await one()).toEqual(['assign a']);
  rig.fixture.change({ ops: [deleteOp(Table.tasks, 'b')] });
  expect(await one()).toEqual(['remove b', 'drop key']);
  rig.task('c', {}, 'app');
  expect(await one()).toEqual(['file key 3', 'assign c']);
  rig.setTask('c', { kind: 'taskDesired', value: stopping });
  expect(await one()).toEqual(['assign c', 'drop key']);
  expect(await two()).toEqual([]);
});

test('tasks that have ended or are to stop bring nothing to a new stream', async () => {
  rig.task('a', { desired: stopping }, 'app');
  rig.task('b', { status: newTaskStatus({ state: TaskState.failed }) }, 'app');
  expect(await (await follow('one'))()).toEqual(['assign a', 'assign b']);
});

test('configs of the largest size each fit a message, and come before their task', async () => {
  const bytes = limits.configBytes - 1;
  for (const id of ['x', 'y']) put('config', id, bytes);
  service('large', ['key'], ['x', 'y']);
  rig.task('a', {}, 'large');
  expect(await (await follow('one'))()).toEqual([
    'file key 3',
    `file x ${bytes}`,
    `file y ${bytes}`,
    'assign a',
  ]);
});

test('a task whose secret was removed is sent without it', async () => {
  service('late', ['gone'], []);
  rig.task('a', {}, 'late');
  expect(await (await follow('one'))()).toEqual(['assign a']);
});
