// Runs the benchmark of scrapes, problems and rebalance plans. Results are in docs/development/benchmarks.md.
import { expect, test } from 'vitest';

import { measureReports } from './reports.ts';

const [services, nodes] = process.env['SHOAL_BENCH'] === 'full' ? [10_000, 100] : [50, 10];

test('a scrape, the problems and a rebalance plan of a large cluster', async () => {
  const { scrape, problems, plan } = await measureReports(services, nodes);
  expect(scrape.match(/^shoal_service_replicas_desired/gm)).toHaveLength(services);
  expect(JSON.parse(problems)).toHaveLength(services / 10);
  expect(JSON.parse(plan).Moves).not.toEqual([]);
});
