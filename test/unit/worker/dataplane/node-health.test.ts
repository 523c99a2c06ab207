import { expect, test } from 'vitest';
import { newEndpoint, newEndpointSet } from '../../../../proto/gen/dispatcher.ts';
import { isCutOff } from '../../../../worker/dataplane/node-health.ts';

test.each([
  ['a service has no task', [[]], false],
  ['one peer still answers', [['lost'], ['up']], false],
  ['it survives the only other node', [['self'], ['lost']], false],
  ['it has a task of every service', [['self', 'lost', 'gone']], false],
  ['it reaches no task at all', [['lost']], true],
  ['it has lost two peers and a service', [['self', 'gone'], ['lost']], true],
])('whether a node is cut off when %s', (_, services, expected) => {
  const sets = services.map((nodes) =>
    newEndpointSet({ endpoints: nodes.map((nodeId) => newEndpoint({ nodeId })) }),
  );
  expect(isCutOff('self', sets, ({ nodeId }) => nodeId === 'up')).toBe(expected);
});
