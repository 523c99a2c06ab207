import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { HistoryControl } from '../../../../manager/reports/usage/history-control.ts';
import { mergeHistory } from '../../../../manager/reports/usage/merge-history.ts';
import * as objects from '../../../../proto/gen/objects.ts';
import { newHistoryReport, newHistoryStep } from '../../../../proto/gen/usage.ts';
import { context, ControlRig, spec } from '../../../lib/manager/control-rig.ts';

/** A report in which every figure of a step has the same value. */
function report(values: readonly number[], hadShare = true) {
  const steps = values.map((value) =>
    newHistoryStep({
      sampled: value !== -1,
      cpuPercent: value,
      memoryBytes: value,
      requests: value,
      errors: Math.min(0, value),
      latencySumMs: value * 3,
    }),
  );
  return newHistoryReport({ steps, hadTasks: hadShare, hadRequests: hadShare });
}

const scope = { points: 6, firstPoint: 0, hasMissingNodes: false };

test('sums the nodes, and shows a gap where a zero is not certain', () => {
  const reports = [
    report([1, -1, -1, 0, 0, 2]),
    report([2, 2, 0, 0, 0, 2]),
    report([0, 0, 0, 0, -1, 0], false),
  ];
  expect(mergeHistory(reports, scope)).toEqual({
    CPUPercent: [3, 2, null, 0, 0, 4],
    MemoryBytes: [3, 2, null, 0, 0, 4],
    Route: {
      RequestsPerSecond: [3, 2, null, 0, 0, 4],
      ErrorsPerSecond: [0, 0, null, 0, 0, 0],
      LatencyMs: [3, 3, null, null, null, 3],
    },
  });
  const cpu = (more) => mergeHistory(reports, { ...scope, ...more }).CPUPercent;
  expect(cpu({ hasMissingNodes: true })).toEqual([3, 2, null, null, null, 4]);
  expect(cpu({ firstPoint: 4 })).toEqual([null, null, null, null, 0, 4]);
});

test('leaves off the steps that a node has yet to sample, and ignores impossible figures', () => {
  const reports = [report([1, 1, 1, 1, 1, -1]), report([NaN, Infinity, -7, 1, -1, -1])];
  expect(mergeHistory(reports, scope).CPUPercent).toEqual([1, 1, 1, 2]);
  expect(mergeHistory([], scope).CPUPercent).toEqual(Array.from({ length: 6 }, () => null));
});

function start() {
  const rig = new ControlRig();
  for (const id of ['a', 'down', 'slow']) {
    const description = objects.newNodeDescription({ hostname: id });
    const state = id === 'down' ? objects.NodeState.nodeDown : objects.NodeState.nodeReady;
    rig.proposer.fixture.node(id, { status: objects.newNodeStatus({ state, description }) });
  }
  const asked = [];
  const unary = (id) => async (method) => {
    asked.push(id);
    if (id === 'slow') throw new ShoalError('timeout', 'deadline passed');
    if (method.name.endsWith('History')) return report(Array.from({ length: 120 }, () => 5));
    return { cpuPercent: 12.345, memoryBytes: 7, diskUsedBytes: -1, diskBytes: -1 };
  };
  const control = new HistoryControl(rig.parts, {
    channelTo: (id) => ({ unary: unary(id) }),
    timeline: (...args) => rig.api.timeline(...args),
  });
  return { rig, asked, control };
}

const Missing = [
  { Hostname: 'down', Reason: 'it is down' },
  { Hostname: 'slow', Reason: 'it did not respond within 2 s' },
];

test("names the missing nodes, and marks a service's updates and scalings", async () => {
  const { rig, control } = start();
  await rig.create(spec('other'));
  await rig.create(spec('web'));
  const labels = new Map([['a', 'b']]);
  for (const next of [spec('web', {}, 3), spec('web', { labels }, 3)]) {
    const { version } = rig.proposer.view.service('s2').current;
    await rig.api.updateService(context, 'web', version, next);
  }
  const history = await control.ofService(context, 'web', '1h');
  expect(history).toMatchObject({ StepSeconds: 30, Missing });
  expect(history.Marks.map(({ Kind }) => Kind)).toEqual(['release', 'scaling', 'release']);
  expect(history.CPUPercent.slice(-2)).toEqual([null, 5]);
  const ofNode = await control.ofNode(context, 'a', '1h');
  expect([ofNode.CPUPercent[0], ofNode.Route, ofNode.Missing]).toEqual([5, undefined, []]);
  await expect(control.ofNode(context, 'none', '1h')).rejects.toMatchObject({ code: 'notFound' });
});

test('many viewers of the hosts cause one call to each node', async () => {
  const { asked, control } = start();
  const [hosts] = await Promise.all(Array.from({ length: 50 }, () => control.hosts(context)));
  expect(hosts).toMatchObject({
    Nodes: [{ ID: 'a', CPUPercent: 12.35, MemoryBytes: 7, DiskBytes: null }],
    Missing,
  });
  expect(asked).toEqual(['a', 'slow']);
});
