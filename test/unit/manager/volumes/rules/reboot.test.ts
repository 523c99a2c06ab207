/** Shows what a drain for a reboot does with tasks that have local data. */
import { describe, expect, test } from 'vitest';

import { NodeState } from '../../../../../proto/gen/objects.ts';
import {
  newRestartPolicy,
  newUpdateConfig,
  NodeAvailability,
  RestartCondition,
  UpdateOrder,
} from '../../../../../proto/gen/specs.ts';
import { HomesRig } from '../../../../lib/manager/homes-rig.ts';

const drain = { availability: NodeAvailability.drain, labels: new Map() };
const reboot = { ...drain, labels: new Map([['shoal.keep-volumes', 'reboot']]) };
const active = { availability: NodeAvailability.active, labels: new Map() };
const perNode = { labels: { 'shoal.volumes': 'per-node' } };
const noRestart = { restart: newRestartPolicy({ condition: RestartCondition.restartNone }) };
const startFirst = { update: newUpdateConfig({ order: UpdateOrder.startFirst, parallelism: 1 }) };

/** `db` runs on n1, which is drained for a reboot. */
function rebooting(options, create = 'create') {
  const rig = new HomesRig();
  rig[create]('db', options);
  // These wait for n1, and make it the busiest node when it returns.
  rig.create('load', { mounts: [], replicas: 3, constraints: ['node.hostname==n1'] });
  expect(rig.running('db')).toEqual(['1@n1']);
  rig.nodeSpec('n1', reboot);
  rig.run(1000);
  return rig;
}

describe('a drain for a reboot', () => {
  test.each([
    ['a home', {}],
    ['a per-node volume', perNode],
    ['a volume of an earlier release', { spec: startFirst }, 'createOld'],
    ['a volume named after the node', { mounts: ['data-{{.Node.ID}}'] }],
    ['a host path', { mounts: ['/srv/pg'], spec: startFirst }],
    ['a volume and no restarts', { ...perNode, task: noRestart }],
  ])('stops a task with %s, which returns after a long outage', (_, options, create = 'create') => {
    const rig = rebooting(options, create);
    expect(rig.running('db')).toEqual([]);
    rig.nodeState('n1', NodeState.nodeDown);
    rig.run(600_000);
    rig.nodeState('n1', NodeState.nodeReady);
    rig.run(1000);
    expect(rig.running('db')).toEqual([]);
    expect(rig.error('db')).toContain('n1');
    rig.nodeSpec('n1', active);
    rig.run(1000);
    expect(rig.tasks(rig.serviceNamed('db').id).map(({ nodeId }) => nodeId)).toEqual(['n1', 'n1']);
    expect(rig.running('db')).toEqual(['1@n1']);
    expect(rig.volume()?.operation).toBeUndefined();
  });

  test.each([
    ['a read-only mount', { mounts: ['/etc/app:ro'] }],
    ["the engine's socket", { mounts: ['/var/run/docker.sock'] }],
    ['no restarts', { mounts: [], task: noRestart }],
  ])('moves a task with %s', (_, options) => {
    expect(rebooting(options).running('db')).toEqual(['1@n2']);
  });

  test('moves the other tasks first', () => {
    const rig = new HomesRig();
    rig.create('db');
    rig.create('web', { mounts: [], replicas: 3 });
    rig.create('agent', { mounts: [], spec: { mode: { mode: { kind: 'global', value: {} } } } });
    const onNode = () =>
      ['db', 'web', 'agent'].filter((name) => rig.running(name).join().includes('n1'));
    expect(onNode()).toHaveLength(3);
    rig.nodeSpec('n1', {
      ...reboot,
      labels: new Map([...reboot.labels, ['shoal.reboot', 'b,active,preparing']]),
    });
    rig.run(600_000);
    expect(onNode()).toEqual(['db', 'agent']);
    rig.nodeSpec('n1', reboot);
    rig.run(1000);
    expect(onNode()).toEqual([]);
  });

  test('lets a per-node task go once the node is drained in the ordinary way', () => {
    const rig = rebooting(perNode);
    rig.nodeSpec('n1', drain);
    rig.run(1000);
    expect(rig.running('db')).toEqual(['1@n2']);
  });
});
