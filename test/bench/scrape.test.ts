// Measures a scrape of a leader with 1,000 services and 10,000 tasks. Results are in docs/development/benchmarks.md.
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { MemberDaemon } from '../integration/node/lib/member-daemon.ts';
import { median } from './cost.ts';
import { createPendingServices } from './pending-services.ts';

const [services, rounds] = process.env['SHOAL_BENCH'] === 'full' ? [1000, 21] : [50, 1];
const address = '127.0.0.74:24897';

test('a scrape of a large cluster', async () => {
  await using daemon = await MemberDaemon.start('one', '127.0.0.74:24892', undefined, {
    '--metrics-addr': address,
  });
  await daemon.init();
  await createPendingServices(daemon, services);
  const times: number[] = [];
  let text = '';
  for (let round = 0; round < rounds; round++) {
    await sleep(200);
    const startMs = performance.now();
    text = await (await fetch(`http://${address}/metrics`)).text();
    times.push(Math.round(performance.now() - startMs));
  }
  expect(text.match(/^shoal_service_replicas_desired\{.* 10$/gm)).toHaveLength(services);
  console.log(
    `scrape: median ${median(times)} ms of ${times.join(', ')}; ${text.match(/^\w/gm).length} series, ` +
      `${Math.round(text.length / 1000)} kB; load average ${loadavg()[0]?.toFixed(1)}`,
  );
});
