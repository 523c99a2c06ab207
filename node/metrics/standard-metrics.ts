import { createHistogram } from 'node:perf_hooks';

import { collectDefaultMetrics, Counter, Gauge, type Registry } from 'prom-client';

/** How often the event loop's lag is sampled. */
const lagSampleMs = 500;
/** prom-client's own sampler cannot be turned off, and counts its interval as lag. */
const neverMs = 2 ** 31 - 1;

/** Registers the `process_*` and `nodejs_*` series. Returns the function that updates them before a scrape. */
export function startStandardMetrics(registry: Registry): () => void {
  const { user, system } = process.cpuUsage();
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: neverMs });
  // The library counts CPU time only from now on.
  const used = { cpu: user + system, cpu_user: user, cpu_system: system };
  for (const [name, microseconds] of Object.entries(used)) {
    const counter = registry.getSingleMetric(`process_${name}_seconds_total`);
    if (counter instanceof Counter) counter.inc(microseconds / 1e6);
  }
  return replaceLagGauges(registry);
}

function replaceLagGauges(registry: Registry): () => void {
  // The histogram of `monitorEventLoopDelay` would drop the first sample after each reset.
  const lags = createHistogram();
  let lastMs = performance.now();
  setInterval(() => {
    const nowMs = performance.now();
    lags.record(Math.max(1, Math.round((nowMs - lastMs - lagSampleMs) * 1e6)));
    lastMs = nowMs;
  }, lagSampleMs).unref();
  const statistics = {
    min: () => lags.min,
    max: () => lags.max,
    mean: () => lags.mean,
    stddev: () => lags.stddev,
    p50: () => lags.percentile(50),
    p90: () => lags.percentile(90),
    p99: () => lags.percentile(99),
  };
  const gauges = Object.entries(statistics).map(([statistic, readNs]) => {
    const name = `nodejs_eventloop_lag_${statistic}_seconds`;
    const help = `The ${statistic} of the event loop's recent delays.`;
    registry.removeSingleMetric(name);
    return { gauge: new Gauge({ name, help, registers: [registry] }), readNs };
  });
  return () => {
    if (lags.count === 0) return;
    for (const { gauge, readNs } of gauges) gauge.set(readNs() / 1e9);
    lags.reset();
  };
}
