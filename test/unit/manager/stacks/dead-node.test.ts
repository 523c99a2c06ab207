import { expect, test } from 'vitest';
import { putHome } from '../../../../manager/volumes/rules/changes.ts';
import { volumeRow } from '../../../../manager/volumes/rules/users.ts';
import { NodeState } from '../../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';

const more = { volumes: { data: { name: 'shop_data' } } };
const shop = (image) => ({
  redis: { volumes: [{ type: 'volume', source: 'data', target: '/data' }] },
  web: { image, depends_on: { redis: { condition: 'service_started', required: true } } },
});

test('a release says that it waits for an unchanged service on a dead node', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(shop('web:1'), more);
  const [{ nodeId }] = rig.view.tasksOfService(rig.named('redis').id);
  rig.nodeState(nodeId, NodeState.nodeDown);
  rig.run(1000);
  const started = await rig.start(shop('web:2'), more);
  expect(JSON.stringify(started.Plan.Warnings)).toMatch(/redis.*down.*may wait for it/);
  rig.run(60_000);
  expect((await rig.status(2)).Services).toMatchObject([
    { Name: 'redis', Changed: false, State: 'starting' },
    { Name: 'web', State: 'ready' },
  ]);
  await expect(rig.start(shop('web:3'), more)).rejects.toThrow(
    /waits for redis \(its node.*undoes all its changes/,
  );
  const stop = await rig.rollBack({ PlanOnly: true });
  expect(stop.Plan.Warnings[0].Message).toContain('rolled back to release 1');
  rig.nodeState(nodeId, NodeState.nodeReady);
  expect((await rig.finish(started)).State).toBe('succeeded');
  const { Plan } = await rig.rollBack({ PlanOnly: true });
  expect(Plan.Warnings).toContainEqual({ Message: 'shop returns to release 1' });
});

test('an unchanged service is ready while its tasks serve on drained nodes', async () => {
  const rig = new ReleasesRig();
  const services = { web: { deploy: { replicas: 2 } } };
  await rig.deploy(services);
  for (const { id } of rig.view.nodes()) rig.nodeSpec(id, { availability: NodeAvailability.drain });
  rig.run(10_000);
  const tasks = rig.view.tasksOfService(rig.named('web').id);
  expect([rig.running().length, tasks.length]).toEqual([2, 4]);
  expect((await rig.start(services)).Plan).toMatchObject({ Unchanged: true, Warnings: [] });
});

test('a failed release names the dead node on which an earlier task may still run', async () => {
  const rig = new ReleasesRig();
  await rig.deploy({ web: { image: 'web:1' } });
  const [{ nodeId }] = rig.view.tasksOfService(rig.named('web').id);
  rig.nodeState(nodeId, NodeState.nodeDown);
  rig.silentNodes.push(nodeId);
  await rig.api.stacks.remove(rig.caller, 'shop', false);
  rig.run(120_000);
  const { Failure } = await rig.deploy({ web: { image: 'web:crash' } });
  expect(Failure.Cause).toContain(`an earlier task may still run on node ${nodeId}`);
});

test('so does a release that has given the service other data', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(shop('web:1'), more);
  const [{ nodeId }] = rig.view.tasksOfService(rig.named('redis').id);
  rig.nodeState(nodeId, NodeState.nodeDown);
  rig.silentNodes.push(nodeId);
  const { Services } = await rig.deploy(shop('web:1'), {
    volumes: { data: { name: 'other' } },
    options: { Answers: ['mount/redis//data'] },
  });
  expect(Services[0].Warning).toContain(`an earlier task may still run on node ${nodeId}`);
});

test('but not once that copy of the data has been given up', async () => {
  const rig = new ReleasesRig();
  await rig.deploy(shop('web:1'), more);
  const { home } = volumeRow(rig.view, 'shop_data');
  rig.nodeState(home.nodeId, NodeState.nodeDown);
  rig.silentNodes.push(home.nodeId);
  const { id: nodeId } = rig.view.nodes().find(({ id }) => id !== home.nodeId);
  rig.fixture.change({ ops: [putHome('shop_data', { ...home, nodeId, generation: 2 })] });
  rig.run(1000);
  const { redis, web } = shop('web:1');
  const { Services } = await rig.deploy({ redis: { ...redis, command: ['serve'] }, web }, more);
  expect(Services[0]).toMatchObject({ Name: 'redis', Changed: true });
  expect(Services[0].Warning).toBeUndefined();
});
