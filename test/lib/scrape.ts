import { NodeClock } from '../../common/platform/clock.ts';
import { Slicer } from '../../common/run/slicer.ts';
import type { PrometheusMetrics } from '../../node/metrics/prometheus.ts';

/** The text of one scrape. */
export async function scrapeText(metrics: PrometheusMetrics): Promise<string> {
  const chunks = await metrics.collect(new Slicer(new NodeClock()), new AbortController().signal);
  return (await metrics.registry.metrics()) + Buffer.concat(chunks).toString();
}
