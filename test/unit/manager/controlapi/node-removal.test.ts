/** Shows what the managers tell `cluster rm` about a node. */
import { expect, test } from 'vitest';

import { RemovalControl } from '../../../../manager/reports/api/node-removal.ts';
import { NodeState } from '../../../../proto/gen/objects.ts';
import { ContentsRig } from '../../../lib/manager/contents-rig.ts';
import { context } from '../../../lib/manager/control-rig.ts';
import { HomesRig } from '../../../lib/manager/homes-rig.ts';

const planOf = ({ view }, node) =>
  new RemovalControl(
    { proposer: { view, barrier: async () => {} }, isReachable: () => true },
    {},
  ).plan(context, node);
const fates = async (rig, node) =>
  (await planOf(rig, node)).Volumes.map(({ Name, Fate, To, Reason }) =>
    `${Name} ${Fate} ${To ?? Reason ?? ''}`.trim(),
  );

test('used, unused and homeless volumes move, and only to a node that is up', async () => {
  const rig = new HomesRig();
  for (const name of ['data', 'loose', 'old']) rig.copy('n1', name, {});
  rig.copy('n1', 'nothing', { empty: true });
  rig.create('db');
  rig.adopt('old', 'n1');
  rig.nodeState('n2', NodeState.nodeDown);
  expect(await fates(rig, 'n1')).toEqual(['data moves', 'loose homeless n3', 'old unused n3']);
});

test('the volume of a dead node is blocked until it has another home', async () => {
  const rig = new HomesRig();
  rig.copy('n1', 'data', {});
  rig.create('db');
  rig.nodeState('n1', NodeState.nodeDown);
  expect(await fates(rig, 'n1')).toEqual([expect.stringMatching(/blocked .*recover data/)]);
  rig.copy('n2', 'data', {});
  expect(await fates(rig, 'n2')).toEqual([expect.stringMatching(/blocked .*may be the last/)]);
  rig.adopt('data', 'n2');
  expect(await fates(rig, 'n1')).toEqual([expect.stringContaining('stays the copy on n2 counts')]);
});

test('a per-node volume blocks, unless a global service has one on each node', async () => {
  const rig = new HomesRig();
  rig.createOld('db', { constraints: ['node.id==n1'] });
  rig.create('agent', {
    mounts: ['cache'],
    spec: { mode: { mode: { kind: 'global', value: {} } } },
  });
  expect(await fates(rig, 'n1')).toEqual([
    'cache stays each node has its own',
    expect.stringContaining('data blocked it is per-node'),
  ]);
});

test('a pinned service is named, also once its node is dead', async () => {
  const rig = new HomesRig();
  rig.create('free', { mounts: [], replicas: 3 });
  rig.create('pinned', { mounts: [], constraints: ['node.id==n1'] });
  expect((await planOf(rig, 'n1')).Stranded).toMatchObject([{ Name: 'pinned' }]);
  rig.nodeState('n1', NodeState.nodeDown);
  rig.run(10_000);
  expect((await planOf(rig, 'n1')).Stranded).toMatchObject([{ Name: 'pinned' }]);
});

test('images and trees count only without another holder', async () => {
  const rig = new ContentsRig();
  rig.image('lone', ['leader']);
  rig.image('shared', ['leader', 'worker']);
  rig.tree('conf');
  expect(await planOf(rig.store, 'leader')).toMatchObject({
    Images: [{ Tag: 'lone:1' }],
    Trees: 1,
  });
  expect(await planOf(rig.store, 'worker')).toMatchObject({ Images: [], Trees: 0 });
});
