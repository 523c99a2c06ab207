import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { limits } from '../../../../common/pure/limits.ts';
import { UsageControl } from '../../../../manager/reports/usage/usage-control.ts';
import * as objects from '../../../../proto/gen/objects.ts';
import { context, ControlRig } from '../../../lib/manager/control-rig.ts';

function start() {
  const { proposer } = new ControlRig();
  const { fixture } = proposer;
  for (const id of ['a', 'b', 'down', 'slow']) {
    const description = objects.newNodeDescription({
      hostname: id,
      nanoCpus: 2e9,
      memoryBytes: 64,
    });
    const state = id === 'down' ? objects.NodeState.nodeDown : objects.NodeState.nodeReady;
    fixture.node(id, { status: objects.newNodeStatus({ state, description }) });
  }
  fixture.service('web');
  fixture.service('db');
  fixture.task('t1', { serviceId: 'db', placement: objects.newTaskPlacement({ nodeId: 'b' }) });
  const asked = [];
  const time = { nowMs: 0 };
  const figures = { tasks: 2, unmeasured: 1, cpuPercent: 10.004, memoryBytes: 5 };
  const control = new UsageControl({ proposer, wallMs: () => time.nowMs }, (id) => ({
    unary: async ({ name }) => {
      asked.push(id);
      if (id === 'slow') throw new ShoalError('timeout', 'deadline passed');
      const disk = { path: '/d', users: [{ kind: 'old-copies', bytes: 1e9 }] };
      if (name.startsWith('Disk')) return { ageMs: 0, disks: id === 'a' ? [disk] : [] };
      const services = id === 'a' ? ['web'] : ['web', 'db'];
      return { services: services.map((serviceId) => ({ serviceId, ...figures })) };
    },
  }));
  const measure = (scope = {}) => control.measure(context, { services: [], nodes: [], ...scope });
  return { control, asked, time, measure };
}

test('sums by service and by node, and names the nodes that are missing', async () => {
  expect(await start().measure()).toMatchObject({
    Services: [
      { Name: 'web', Tasks: 4, Unmeasured: 2, CPUPercent: 20.01, MemoryBytes: 10 },
      { Name: 'db', Tasks: 2 },
    ],
    Nodes: [
      { Hostname: 'a', MemoryBytes: 5, Capacity: { CPUs: 2, MemoryBytes: 64 } },
      { Hostname: 'b', MemoryBytes: 10 },
    ],
    Missing: [
      { Hostname: 'down', Reason: 'it is down' },
      { Hostname: 'slow', Reason: 'it did not respond within 5 s' },
    ],
  });
});

test('nodes without a measurement of their disks do not fail the others', async () => {
  expect(await start().control.disks(context, [], 0)).toMatchObject({
    Disks: [{ Hostname: 'a', Users: [{ Remedy: expect.stringContaining('shoal volume prune') }] }],
    Missing: ['measuring', 'down', 'unreachable'].map((Code) => ({ Code })),
  });
});

test('a scope asks only the nodes that matter', async () => {
  const { asked, measure } = start();
  expect(await measure({ services: ['db'] })).toMatchObject({
    Services: [{ Name: 'db' }],
    Nodes: [{ Hostname: 'b', MemoryBytes: 5 }],
    Missing: [],
  });
  expect((await measure({ nodes: ['a', 'a'] })).Services).toMatchObject([{ Tasks: 2 }]);
  expect(asked).toEqual(['b', 'a']);
  await expect(measure({ services: ['none'] })).rejects.toMatchObject({ code: 'notFound' });
  await expect(measure({ nodes: ['none'] })).rejects.toMatchObject({ code: 'notFound' });
});

test('many viewers cause one call to each node', async () => {
  const { asked, time, measure } = start();
  await Promise.all(Array.from({ length: 50 }, () => measure()));
  await measure();
  expect(asked).toEqual(['a', 'b', 'slow']);
  for (const stepMs of [limits.usageReuseMs, -3_600_000]) {
    time.nowMs += stepMs;
    await measure();
  }
  expect(asked).toHaveLength(9);
});
