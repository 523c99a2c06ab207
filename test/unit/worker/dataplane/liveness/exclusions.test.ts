/** Shows which backends stay in the rotation, and which nodes are worth probing. */
import { expect, test } from 'vitest';

import { newEndpoint } from '../../../../../proto/gen/dispatcher.ts';
import {
  affectedSets,
  inRotation,
  nodesWithBackends,
} from '../../../../../worker/dataplane/liveness/exclusions.ts';
import { memberOf, overlay, serviceOf } from '../../../../lib/worker/network-fixture.ts';

const front = overlay('front', 50);
const tasks = [1, 2, 3].map((node) => memberOf(node, 10 + node, [front]));
const stopping = { ...memberOf(4, 14, [front]), serving: false };
const endpoints = tasks.map(({ id, nodeId }) => newEndpoint({ taskId: id, nodeId }));
const web = { ...serviceOf(200, [front], [...tasks, stopping]), endpoints };
const single = serviceOf(201, [front], [memberOf(5, 15, [front])]);

const excluding = (silentNodes, dead = []) => ({
  silentNodes: new Set(silentNodes),
  barredNodes: new Set(),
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

test('a node is probed if it has a serving backend, even the only one of a service', () => {
  expect([...nodesWithBackends([web, single])]).toEqual(['node1', 'node2', 'node3', 'node5']);
});
