import type { Clock } from '../../common/ports/clock.ts';
import type { Metrics } from '../../common/ports/metrics.ts';
import { isShoalError } from '../../common/pure/errors.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { newDnsStats } from '../../proto/gen/node.ts';
import type { PublishedPorts } from './port.ts';

/** A scrape waits this long for the proxy process, then reports the last known counts. */
const statsMs = 500;

const queries = {
  name: 'shoal_dns_queries_total',
  help: 'DNS queries on this node, by outcome.',
  label: 'outcome',
};
const outcomes = ['answered', 'forwarded', 'failed', 'dropped'] as const;

/** Declares the DNS metrics. The returned function adds what the proxy process has counted since the last call. */
export function dnsMetrics(
  proxy: Pick<PublishedPorts, 'stats' | 'status'>,
  metrics: Metrics,
  clock: Clock,
): () => Promise<void> {
  const counters = outcomes.map((outcome) => ({ outcome, add: metrics.counter(queries, outcome) }));
  let last = { pid: 0, dns: newDnsStats() };
  return async () => {
    const { running, pid } = proxy.status();
    if (!running) return;
    try {
      const deadline = { clock, durationMs: statsMs, signal: new AbortController().signal };
      const { dns = newDnsStats() } = await withDeadline(deadline, (inner) => proxy.stats(inner));
      // Each proxy process counts from zero.
      const before = pid === last.pid ? last.dns : newDnsStats();
      for (const { outcome, add } of counters) add(Math.max(0, dns[outcome] - before[outcome]));
      last = { pid, dns };
    } catch (error) {
      if (!isShoalError(error)) throw error;
    }
  };
}
