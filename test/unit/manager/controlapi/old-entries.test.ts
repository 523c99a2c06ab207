// The node n1 has joined again as `new`, so two entries have its name.
import { expect, test } from 'vitest';

import { findNode, removeNodeChange } from '../../../../manager/controlapi/nodes/node.ts';
import { CopyState, newVolumeInventory, NodeState } from '../../../../proto/gen/objects.ts';
import { NodeRole } from '../../../../proto/gen/specs.ts';
import { HomesRig } from '../../../lib/manager/homes-rig.ts';

function rejoined(rig = new HomesRig()) {
  rig.nodeDescription('n1', { hostname: 'host' });
  rig.nodeState('n1', NodeState.nodeDown);
  rig.node('new', { description: { hostname: 'host', volumes: newVolumeInventory() } });
  const remove = (ref = 'host', force = false) =>
    rig.fixture.change(removeNodeChange(rig.view, ref, force));
  return { rig, remove, ids: () => rig.view.nodes().map(({ id }) => id) };
}

test('the name means the new entry, except for a removal', () => {
  const { rig, remove, ids } = rejoined();
  expect(findNode(rig.view, 'host').id).toBe('new');
  expect(() => remove('host', true)).toThrow('ambiguous');
  remove();
  expect(ids().toSorted()).toEqual(['n2', 'n3', 'new']);
  expect(() => remove()).toThrow('is not down');
});

test.each([
  ['is ready', (rig) => rig.nodeState('n1', NodeState.nodeReady)],
  ['is awaited', (rig) => rig.nodeState('n1', NodeState.nodeDisconnected)],
  ['is a manager', (rig) => rig.nodeRole('n1', NodeRole.manager)],
])('a newcomer does not get the name of a node that %s', (_, change) => {
  const { rig, remove } = rejoined();
  change(rig);
  expect(() => findNode(rig.view, 'host')).toThrow('ambiguous');
  expect(() => remove()).toThrow('ambiguous');
});

test('labels are neither passed on nor dropped', () => {
  const { rig, remove } = rejoined();
  const labels = new Map([['tier', 'db']]);
  rig.nodeSpec('n1', { labels });
  expect(() => remove()).toThrow('old entry n1 has the labels tier=db, unlike its new entry new');
  expect(rig.view.node('new').spec.labels.size).toBe(0);
  rig.nodeSpec('new', { labels });
  remove();
  expect(rig.view.node('n1')).toBeUndefined();
});

test("the old entry stays until the new one has shown its data and become the volume's home", () => {
  const before = new HomesRig();
  before.create('db', { constraints: ['node.id==n1'] });
  before.copy('n1', 'cache', { empty: false });
  const { rig, remove } = rejoined(before);
  rig.run(10_000);
  expect(() => remove()).toThrow('has the volumes data, cache');
  const record = { ...rig.volume().home, state: CopyState.copyLive };
  rig.copy('new', 'data', { record });
  rig.copy('new', 'cache', { empty: false });
  rig.run();
  remove();
  expect(rig.volume().home.nodeId).toBe('new');
});

test('the id removes the old entry whatever it has', () => {
  const { rig, remove } = rejoined();
  rig.nodeSpec('n1', { labels: new Map([['tier', 'db']]) });
  remove('n1');
  expect(rig.view.node('n1')).toBeUndefined();
});
