import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';

import { NodeClock } from '../../../common/platform/clock.ts';
import { PrometheusMetrics } from '../../../node/metrics/prometheus.ts';
import { MetricsListener } from '../../../node/metrics/server.ts';

test('a scrape that fails gets 500, and the next one works', async () => {
  let isBroken = true;
  const read = () => {
    if (isBroken) throw new Error('no reading');
    return 7;
  };
  await using listener = new MetricsListener(new NodeClock(), [
    { name: 'sample', help: 'A sample.', read },
  ]);
  const url = `http://127.0.0.1:${await listener.listen('127.0.0.1', 0)}/metrics`;
  const failed = await fetch(url);
  expect([failed.status, await failed.text()]).toEqual([500, 'Error: no reading\n']);
  isBroken = false;
  expect(await (await fetch(url)).text()).toContain('\nsample 7\n');
});

test('the CPU counters include the time before the first scrape', async () => {
  await using listener = new MetricsListener(new NodeClock(), []);
  const url = `http://127.0.0.1:${await listener.listen('127.0.0.1', 0)}/metrics`;
  const { user, system } = process.cpuUsage();
  const text = await (await fetch(url)).text();
  const before = { cpu: user + system, cpu_user: user, cpu_system: system };
  for (const [name, microseconds] of Object.entries(before)) {
    const seconds = new RegExp(`^process_${name}_seconds_total (.+)$`, 'm').exec(text)?.[1];
    expect(Number(seconds)).toBeGreaterThanOrEqual(microseconds / 1e6);
  }
});

test('a scrape starts no fast timer, and the next one shows a stall', async () => {
  await using listener = new MetricsListener(new NodeClock(), []);
  const url = `http://127.0.0.1:${await listener.listen('127.0.0.1', 0)}/metrics`;
  const lags = async () => {
    const lines = (await (await fetch(url)).text()).matchAll(
      /^nodejs_eventloop_lag_(\w+)_seconds (.+)$/gm,
    );
    return Object.fromEntries(lines.map(([, name, value]) => [name, Number(value)]));
  };
  expect(await lags()).toEqual({ min: 0, max: 0, mean: 0, stddev: 0, p50: 0, p90: 0, p99: 0 });
  const loops = () => performance.nodeTiming.uvMetricsInfo.loopCount;
  const before = loops();
  await sleep(2000);
  expect(loops() - before).toBeLessThan(100);
  expect((await lags()).min).toBeLessThan(0.4);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1000);
  await sleep(10);
  expect((await lags()).max).toBeGreaterThan(0.4);
});

test('a long scrape lets other work run, and concurrent requests share it', async () => {
  const metrics = new PrometheusMetrics();
  const spec = { name: 'many_total', help: 'Many.', type: 'counter', labels: ['id'] } as const;
  const arrived = Promise.withResolvers<void>();
  let collections = 0;
  let isInterrupted = false;
  function* samples() {
    let hasOtherWorkRun = false;
    setImmediate(() => (hasOtherWorkRun = true));
    for (let id = 0; id < 20_000; id++) yield { spec, labels: { id: `${id % 10_000}` }, value: 1 };
    isInterrupted = hasOtherWorkRun;
  }
  metrics.collector(async () => {
    collections += 1;
    await arrived.promise;
    return samples();
  });
  await using listener = new MetricsListener(new NodeClock(), [], metrics);
  const port = await listener.listen('127.0.0.1', 0);
  let requests = 0;
  const count = () => {
    if (++requests === 3) arrived.resolve();
  };
  subscribe('http.server.request.start', count);
  const scrape = async () => await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  const texts = await Promise.all([scrape(), scrape(), scrape()]);
  unsubscribe('http.server.request.start', count);
  expect({ collections, isInterrupted }).toEqual({ collections: 1, isInterrupted: true });
  for (const text of texts) expect(text.match(/^many_total\{id="\d+"\} 2$/gm)).toHaveLength(10_000);
});
