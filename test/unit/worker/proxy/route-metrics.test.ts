import { expect, test } from 'vitest';
import { PrometheusMetrics } from '../../../../node/metrics/prometheus.ts';
import { routeSamples } from '../../../../worker/proxy/route-metrics.ts';
import { RequestCounts } from '../../../../worker/dataplane/http/request-counts.ts';
import { scrapeText } from '../../../lib/scrape.ts';

test("the proxy's counts become series of a service, which end with its route", async () => {
  const metrics = new PrometheusMetrics();
  const counts = Object.assign(new RequestCounts(), { serviceName: 'shop', retries: 1 });
  counts.add(200, 1);
  counts.add(204, 4);
  counts.add(502, 19_995);
  const stop = metrics.collector(() => routeSamples(counts.toStats('s1')));
  expect((await scrapeText(metrics)).split('\n')).toEqual(
    expect.arrayContaining([
      'shoal_http_requests_total{service="shop",code="2xx"} 2',
      'shoal_http_requests_total{service="shop",code="5xx"} 1',
      'shoal_http_retries_total{service="shop"} 1',
      '# TYPE shoal_http_response_seconds histogram',
      'shoal_http_response_seconds_bucket{service="shop",le="0.001"} 1',
      'shoal_http_response_seconds_bucket{service="shop",le="10"} 2',
      'shoal_http_response_seconds_bucket{service="shop",le="+Inf"} 3',
      'shoal_http_response_seconds_sum{service="shop"} 20',
      'shoal_http_response_seconds_count{service="shop"} 3',
    ]),
  );
  stop();
  expect(await scrapeText(metrics)).not.toContain('shop');
});
