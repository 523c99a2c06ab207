import { expect, test } from 'vitest';
import { newEndpoint, newEndpointSet } from '../../../../proto/gen/dispatcher.ts';
import { isolationOf } from '../../../../worker/dataplane/node-health.ts';

test.each([
  ['a service has no task', [[]], 'none'],
  ['one peer still answers', [['lost'], ['up']], 'none'],
  ['it survives the only other node', [['self'], ['lost']], 'none'],
  ['it has a task of every service', [['self', 'lost', 'gone']], 'none'],
  ['it reaches no task at all', [['lost']], 'total'],
  ['it has lost two peers and a service', [['self', 'gone'], ['lost']], 'partial'],
])('whether a node is cut off when %s', (_, services, expected) => {
  const sets = services.map((nodes) =>
    newEndpointSet({ endpoints: nodes.map((nodeId) => newEndpoint({ nodeId })) }),
  );
  expect(isolationOf('self', sets, ({ nodeId }) => nodeId === 'up')).toBe(expected);
});
