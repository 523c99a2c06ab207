// Counts tasks into the summary that the dashboard shows.
import { expect, test } from 'vitest';

import { summarize } from '../../../../../node/httpapi/shapes/cluster-summary.ts';
import { NodeState, TaskState } from '../../../../../proto/gen/objects.ts';
import { newNodeSpec, newServiceSpec } from '../../../../../proto/gen/specs.ts';

const node = (id, state) => ({ meta: { id }, spec: newNodeSpec({}), status: { state } });

function task(slot, nodeId, state, error = '', createdAtMs = 0) {
  const spec = { reservations: { nanoCpus: 1, memoryBytes: 10 } };
  return {
    meta: { createdAtMs },
    serviceId: 'web',
    slot,
    nodeId,
    spec,
    status: { state: TaskState[state], error },
  };
}

function summaryOf(tasks, runningTasks) {
  const status = { runningTasks, desiredTasks: 3 };
  const services = [{ meta: { id: 'web' }, spec: newServiceSpec({ name: 'web' }), status }];
  const nodes = [node('up', NodeState.nodeReady), node('down', NodeState.nodeDown)];
  return summarize({ warnings: [], nodes, services, tasks, conditions: [] });
}

test('a node counts the tasks that are assigned to it and have not ended', () => {
  const states = ['pending', 'assigned', 'starting', 'running', 'failed', 'shutdown'];
  const tasks = [...states.map((state) => task(1, 'up', state)), task(2, 'down', 'running')];
  expect(summaryOf(tasks, 1).Nodes).toMatchObject([
    { Reserved: { NanoCPUs: 3, MemoryBytes: 30 }, Tasks: [[0, 1, 2]] },
    { Reserved: { NanoCPUs: 0, MemoryBytes: 0 }, Tasks: [] },
  ]);
});

test('a service that lacks tasks has the newest error of a slot in which nothing runs', () => {
  const tasks = [
    task(2, 'up', 'failed', 'newer', 2),
    task(2, 'up', 'failed', 'older', 1),
    task(1, 'up', 'failed', 'replaced', 3),
    task(1, 'up', 'running', '', 4),
  ];
  expect(summaryOf(tasks, 1).Services[0].Error).toBe('newer');
  expect(summaryOf(tasks, 3).Services[0].Error).toBeUndefined();
});
