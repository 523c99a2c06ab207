import { expect, test } from 'vitest';

import { ShoalError } from '../../../../common/pure/errors.ts';
import { ApiFixture } from '../../../lib/api-fixture.ts';

const anonymous = { 'com.docker.volume.anonymous': '' };
const Volumes = [
  { Name: 'declared', Labels: anonymous },
  { Name: 'anonymous', Labels: anonymous },
  { Name: 'named', Labels: { keep: 'yes' } },
  { Name: 'nfs', Options: { device: ':/export' } },
  { Name: 'plugin', Driver: 'other' },
].map((one) => ({ Driver: 'local', UsageData: { Size: 10 }, ...one }));

async function prune(version, filters, declaredAmong = async () => ['declared']) {
  const worker = () => ({ volumes: { declaredAmong } });
  const api = new ApiFixture(undefined, undefined, { worker });
  for (const path of ['/volumes', '/system/df']) api.engine.json(path, { Volumes });
  for (const { Name } of Volumes) api.engine.json(`/volumes/${Name}`, '', 204);
  const query = new URLSearchParams({ filters: JSON.stringify(filters) });
  const answer = await api.ask('POST', `/v${version}/volumes/prune?${query}`);
  const removed = api.engine.requests.filter(({ method }) => method === 'DELETE');
  return { ...answer, removed: removed.map(({ path }) => path.split('/').at(-1)) };
}

test.for([
  ['1.44', {}, ['anonymous']],
  ['1.44', { all: { true: true } }, ['anonymous', 'named']],
  ['1.41', {}, ['anonymous', 'named']],
  ['1.41', { label: ['keep=yes'] }, ['named']],
  ['1.41', { 'label!': ['keep'] }, ['anonymous']],
])('a prune at %s with %j spares a declared volume', async ([version, filters, removed]) => {
  const json = { VolumesDeleted: removed, SpaceReclaimed: 10 * removed.length };
  expect(await prune(version, filters)).toMatchObject({ removed, json });
});

test('a prune removes nothing while no manager answers', async () => {
  const answer = await prune('1.41', {}, () => Promise.reject(new ShoalError('timeout', 'late')));
  expect(answer).toMatchObject({ status: 503, removed: [] });
  expect(answer.text).toContain('docker volume rm');
});
