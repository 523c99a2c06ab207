// The DNS counters of the daemon follow those of the proxy process.
import { expect, it } from 'vitest';
import { PrometheusMetrics } from '../../../../node/metrics/prometheus.ts';
import { newDnsStats, newProxyStats } from '../../../../proto/gen/node.ts';
import { dnsMetrics } from '../../../../worker/proxy/metrics.ts';
import { VirtualClock } from '../../../lib/fakes/virtual-clock.ts';

it('counts each query once, also across a restart of the proxy process', async () => {
  let now = { pid: 0, answered: 0 };
  const metrics = new PrometheusMetrics();
  const proxy = {
    status: () => ({ running: true, pid: now.pid, version: 0, failures: [] }),
    stats: () => Promise.resolve(newProxyStats({ dns: newDnsStats({ answered: now.answered }) })),
  };
  const refresh = dnsMetrics(proxy, metrics, new VirtualClock());
  for (now of [
    { pid: 1, answered: 5 },
    { pid: 1, answered: 7 },
    { pid: 2, answered: 3 },
  ])
    await refresh();
  expect(await metrics.registry.metrics()).toContain(
    'shoal_dns_queries_total{outcome="answered"} 10\n',
  );
});
