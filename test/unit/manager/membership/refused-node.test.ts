// A node below the floor gets no session, so it counts as down while its containers run.
import { expect, test } from 'vitest';
import { floorLevel } from '../../../../common/pure/cluster/feature-levels.ts';
import { nodeLoss } from '../../../../manager/lifecycle/course.ts';
import { nodeFindings } from '../../../../manager/reports/problems/nodes.ts';
import { NodeState } from '../../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { HomesRig } from '../../../lib/manager/homes-rig.ts';

function lose(mounts, levelMax) {
  const rig = new HomesRig();
  rig.create('db', { mounts, labels: { 'shoal.volumes': 'per-node' } });
  const [task] = rig.tasks(rig.serviceNamed('db').id);
  rig.nodeDescription(task.nodeId, { levelMax });
  rig.nodeState(task.nodeId, NodeState.nodeDown);
  return { rig, task };
}

test.each([
  [['data'], floorLevel - 1, undefined],
  [['data'], floorLevel, 'down'],
  [[], floorLevel - 1, 'down'],
])('a task with the mounts %j on a down node of level %i leaves for: %s', (mounts, level, loss) => {
  const { rig, task } = lose(mounts, level);
  expect(nodeLoss(rig.view, task)).toBe(loss);
});

test('a drain gives up the writer on a refused node', () => {
  const { rig, task } = lose(['data'], floorLevel - 1);
  rig.nodeSpec(task.nodeId, { availability: NodeAvailability.drain });
  expect(nodeLoss(rig.view, task)).toBe('down');
});

test('an update starts no second writer beside it', () => {
  const { rig, task } = lose(['data'], floorLevel - 1);
  rig.change('db', { image: 'db:2', labels: { 'shoal.volumes': 'per-node' } });
  expect(rig.tasks(task.serviceId).map(({ id }) => id)).toEqual([task.id]);
  expect(rig.serviceNamed('db').lifecycle.message).toContain('waiting for an upgrade of node');
});

test('status names it at once, while it still counts as ready', () => {
  const rig = new HomesRig();
  rig.nodeDescription('n2', { levelMax: floorLevel - 1 });
  expect(nodeFindings({ view: rig.view, nowMs: rig.view.clusterMs })).toMatchObject([
    { kind: 'node-down', remedy: expect.stringContaining('upgrade Shoal on n2') },
  ]);
});
