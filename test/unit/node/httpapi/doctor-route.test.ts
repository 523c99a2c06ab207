import { expect, test } from 'vitest';

import { ApiFixture } from '../../../lib/api-fixture.ts';

test('the report arrives although slow nodes make the doctor take 30 s', async () => {
  const report = { Status: 'warn', Scope: 'cluster', Nodes: [], Checks: [] };
  const run = async ({ signal }) => {
    await api.clock.sleep(30_000, signal);
    return report;
  };
  const api = new ApiFixture(undefined, undefined, { doctor: { run } });
  const answer = api.ask('GET', '/shoal/doctor');
  await api.clock.settle();
  await api.clock.advance(30_000);
  expect(await answer).toMatchObject({ status: 200, json: report });
});
