import { expect, test } from 'vitest';

import { ApiFixture } from '../../../lib/api-fixture.ts';

const task = { 'com.docker.swarm.task.id': 't' };
const containers = [
  { Id: 'deployed', Labels: { ...task, 'com.docker.stack.namespace': 'shop' }, Created: 100 },
  { Id: 'task', Labels: task, Created: 100 },
  { Id: 'plain', Labels: { keep: 'yes' }, Created: 200 },
].map((one) => ({ ...one, SizeRw: 10 }));

test.for([
  [{}, ['task', 'plain']],
  [{ until: ['150'] }, ['task']],
  [{ 'label!': ['keep'] }, ['task']],
])("a prune with %j spares the containers of a stack's tasks", async ([filters, removed]) => {
  const api = new ApiFixture();
  api.engine.json('/containers/json', containers);
  for (const { Id } of containers) api.engine.json(`/containers/${Id}`, '', 204);
  const query = new URLSearchParams({ filters: JSON.stringify(filters) });
  const { json } = await api.ask('POST', `/v1.44/containers/prune?${query}`);
  expect(json).toEqual({ ContainersDeleted: removed, SpaceReclaimed: 10 * removed.length });
  const deletions = api.engine.requests.filter(({ method }) => method === 'DELETE');
  expect(deletions.map(({ path }) => path.split('/').at(-1))).toEqual(removed);
});
