// `docker ps --filter is-task`. The comparison with swarm mode covers the ordinary cases.
import { expect, test } from 'vitest';

import { ApiFixture } from '../../../lib/api-fixture.ts';

const container = (name: string, node?: string) => ({
  Names: [`/${name}`],
  Labels: node ? { 'com.docker.swarm.node.id': node, 'com.docker.swarm.task.id': 't1' } : null,
});

test.each([
  ['{"is-task":{"true":true}}', '/renamed /beside.1.t1'],
  ['{"is-task":["0"]}', '/committed /plain'],
  ['{"is-task":["false"]}&limit=1', '/committed'],
  ['{"is-task":["1"]}&limit=-1', '/renamed /beside.1.t1'],
])('%s lists %s', async (query, names) => {
  const api = new ApiFixture();
  const { nodeId } = api.control.facts();
  api.engine.json('/containers/json', [
    container(`shoal-log-settings-${nodeId}`),
    container('renamed', nodeId),
    container('beside.1.t1', 'other'),
    container('committed', 'other'),
    container('plain'),
  ]);
  const { json } = await api.ask('GET', `/containers/json?filters=${query}`);
  expect(json.flatMap(({ Names }) => Names).join(' ')).toBe(names);
});

test.each(['["yes"]', '["true","false"]', '[]', '"false"', '{"false":false}'])(
  'the value %s is left for the engine to refuse',
  async (value) => {
    const path = `/containers/json?filters={"is-task":${value}}`;
    expect(await new ApiFixture().passesThrough('GET', path)).toBe(true);
  },
);
