import { expect, test } from 'vitest';

import { MetricsListener } from '../../../node/metrics/server.ts';

test('a scrape that fails gets 500, and the next one works', async () => {
  let isBroken = true;
  const read = () => {
    if (isBroken) throw new Error('no reading');
    return 7;
  };
  await using listener = new MetricsListener([{ name: 'sample', help: 'A sample.', read }]);
  const url = `http://127.0.0.1:${await listener.listen('127.0.0.1', 0)}/metrics`;
  const failed = await fetch(url);
  expect([failed.status, await failed.text()]).toEqual([500, 'Error: no reading\n']);
  isBroken = false;
  expect(await (await fetch(url)).text()).toContain('\nsample 7\n');
});
