/** Shows which backends stay in the rotation, and which nodes are worth probing. */
import { expect, test } from 'vitest';

import { newEndpoint } from '../../../../../proto/gen/dispatcher.ts';
import { newPortConfig } from '../../../../../proto/gen/specs.ts';
import {
  affectedSets,
  inRotation,
  nodesToProbe,
  nodesToWatch,
} from '../../../../../worker/dataplane/liveness/exclusions.ts';
import { memberOf, overlay, serviceOf } from '../../../../lib/worker/network-fixture.ts';

const [front, back] = [overlay('front', 50), overlay('back', 51)];
const tasks = [1, 2, 3].map((node) => memberOf(node, 10 + node, [front]));
const stopping = { ...memberOf(4, 14, [front]), serving: false };
const endpoints = tasks.map(({ id, nodeId }) => newEndpoint({ taskId: id, nodeId }));
const web = { ...serviceOf(200, [front], [...tasks, stopping]), endpoints };
const single = serviceOf(201, [front], [memberOf(5, 15, [front])]);

const excluding = (silentNodes, dead = []) => ({
  silentNodes: new Set(silentNodes),
  tasks: new Set(dead),
  attachments: new Set(),
});

test.each([
  ['the tasks of a silent node leave', ['node2'], [], ['t11', 't13']],
  ['a dead task leaves', [], ['t11'], ['t12', 't13']],
  ['tasks of silent nodes stay if no other runs', ['node2', 'node3'], ['t11'], ['t12', 't13']],
  ['dead tasks leave even if none remains', ['node2'], ['t11', 't12', 't13'], []],
])('%s', (_, silent, dead, expected) => {
  const set = inRotation(web, excluding(silent, dead));
  expect(set.endpoints.map(({ taskId }) => taskId)).toEqual(expected);
  expect(set.members.filter(({ serving }) => serving).map(({ id }) => id)).toEqual(expected);
  expect(set.members.map(({ addresses }) => addresses)).toEqual(
    web.members.map(({ addresses }) => addresses),
  );
});

test('only the sets with a backend that has changed are affected', () => {
  const before = excluding(['node2']);
  const affected = (after) => affectedSets([web, single], { before, after });
  expect(affected(excluding([]))).toEqual(['service200']);
  expect(affected(excluding(['node2', 'node4'], ['t15']))).toEqual(['service201']);
});

test('a node is probed only if this node can use its backends and has a choice', () => {
  const probed = (sets, network, silent = []) => [
    ...nodesToProbe(sets, { networks: new Set([network.id]), silentNodes: new Set(silent) }),
  ];
  expect(probed([web, single], front)).toEqual(['node1', 'node2', 'node3']);
  expect(probed([web, single], back)).toEqual([]);
  expect(probed([{ ...web, ports: [newPortConfig({})] }], back)).toHaveLength(3);
  expect(probed([single], front, ['node5'])).toEqual(['node5']);
});

test('a node watches the next four nodes that have a backend, even the only one of a service', () => {
  const network = overlay('single', 60);
  const sets = [1, 2, 4, 5, 6, 7].map((node) =>
    serviceOf(200 + node, [network], [memberOf(node, 10 + node, [network])]),
  );
  expect(nodesToWatch(sets, 'node5')).toEqual(['node6', 'node7', 'node1', 'node2']);
  expect(nodesToWatch(sets, 'node3')).toEqual(['node4', 'node5', 'node6', 'node7']);
  expect(nodesToWatch(sets.slice(0, 2), 'node1')).toEqual(['node2']);
});
