// A database keeps running while the node that it would need next is stalled or suspect.
import { expect, test } from 'vitest';
import { removeNodeChange } from '../../../../manager/controlapi/nodes/node.ts';
import { drainedVolumes } from '../../../../manager/volumes/api/drained-volumes.ts';
import { isLive } from '../../../../manager/store/task-state.ts';
import { activeOperation } from '../../../../manager/volumes/rules/changes.ts';
import { Impairment, NodeState, Table } from '../../../../proto/gen/objects.ts';
import { NodeAvailability } from '../../../../proto/gen/specs.ts';
import { ReleasesRig } from '../../../lib/manager/releases-rig.ts';
import { lostHomeHold } from '../../../../manager/volumes/rules/holds.ts';

const stalled = { impairment: Impairment.diskStalled };
const live = ({ view }) => [...view.tasks()].filter(isLive).map(({ id }) => id);
const target = ({ view }) => activeOperation(view.rows(Table.volumes)[0])?.toNodeId;

async function deployed() {
  const rig = Object.assign(new ReleasesRig(), { imageVolumes: { 'db:1': ['/data/'] } });
  await rig.deploy({ db: {} });
  return { rig, before: live(rig) };
}

test.for([
  ['has a hung disk', (rig) => rig.nodeDescription('n2', stalled)],
  ['has no engine', (rig) => rig.nodeDescription('n2', { engineAvailable: false })],
  ['is suspect', (rig) => rig.nodeState('n2', NodeState.nodeDown, true)],
])('a drain waits while the only destination %s', async ([, fail]) => {
  const { rig, before } = await deployed();
  const { description } = rig.view.node('n2').status;
  fail(rig);
  rig.nodeSpec('n1', { availability: NodeAvailability.drain });
  rig.run(90_000);
  expect([live(rig), target(rig)]).toEqual([before, undefined]);
  expect(drainedVolumes(rig.view, rig.view.node('n1'))[0].Obstacle).toContain('waits for n2');
  rig.node('n3', { description: { ...description, hostname: 'n3' } });
  rig.run(1000);
  expect(target(rig)).toBe('n3');
  rig.nodeDescription('n3', stalled);
  rig.run(1000);
  expect([live(rig), target(rig)]).toEqual([before, undefined]);
});

test('a release stops nothing on a stalled home, and its verdict names the node', async () => {
  const { rig, before } = await deployed();
  rig.nodeDescription('n1', stalled);
  const started = await rig.start({ db: { environment: { A: '1' } } });
  expect(JSON.stringify(started.Plan.Warnings)).toContain('waiting for node n1');
  rig.run(610_000);
  expect(await rig.finish(started)).toMatchObject({
    State: 'rolled-back',
    Failure: { Cause: expect.stringContaining('waiting for node n1') },
  });
  expect(live(rig)).toEqual(before);
});

test('a suspect home is removed only by force', async () => {
  const { rig } = await deployed();
  rig.nodeState('n1', NodeState.nodeDown, true);
  expect(() => removeNodeChange(rig.view, 'n1', false)).toThrow('may only have paused');
  expect(removeNodeChange(rig.view, 'n1', true).ops).not.toEqual([]);
});

test('a hung engine is no reason to give up data', async () => {
  const { rig } = await deployed();
  rig.nodeDescription('n1', { engineAvailable: false });
  const [row] = rig.view.rows(Table.volumes);
  expect(lostHomeHold(rig.view, row).remedy).toBe('start or restart the engine on n1');
});

test('the move of a drain begins again when its service gains a volume', async () => {
  const { rig } = await deployed();
  rig.nodeSpec('n1', { availability: NodeAvailability.drain });
  rig.run(1000);
  const [task] = rig.view.tasks();
  rig.identify(task, { imageVolumes: ['/data', '/more'] });
  rig.run(1000);
  const [first, second] = rig.view.rows(Table.volumes).map(activeOperation);
  expect([first.toNodeId, second]).toEqual(['n2', first]);
});

test('a database on a stalled home is not renamed', async () => {
  const rig = new ReleasesRig();
  const db = { image: 'db:1', volumes: [{ type: 'volume', source: 'data', target: '/data' }] };
  const more = { volumes: { data: { name: 'shop_data' } }, options: { Prune: true } };
  await rig.deploy({ db }, more);
  expect((await rig.plan({ store: db }, more)).Errors).toEqual([]);
  rig.nodeDescription('n1', stalled);
  const { Errors } = await rig.plan({ store: db }, more);
  expect(JSON.stringify(Errors)).toContain('waiting for node n1');
});
