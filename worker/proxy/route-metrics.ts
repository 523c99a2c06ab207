import type { CollectedSpec, Sample } from '../../common/ports/metrics.ts';
import type { GuardRefusals, HttpStats } from '../../proto/gen/node.ts';
import { cumulativeBuckets, requestCount } from './route-report.ts';

const requests: CollectedSpec = {
  name: 'shoal_http_requests_total',
  help: 'HTTP requests to routes on this node, by service and status class.',
  type: 'counter',
  labels: ['service', 'code'],
};
const retries: CollectedSpec = {
  name: 'shoal_http_retries_total',
  help: 'Attempts of HTTP requests that failed and were repeated, by service.',
  type: 'counter',
  labels: ['service'],
};
const latency: CollectedSpec = {
  name: 'shoal_http_response_seconds',
  help: 'Time until the response headers of HTTP requests to routes, by service.',
  type: 'histogram',
  labels: ['service'],
};

const refusals: CollectedSpec = {
  name: 'shoal_http_refusals_total',
  help: 'Requests and connections that a guard or a limit has refused or closed on this node.',
  type: 'counter',
  labels: ['guard'],
};

export const heldRequests: CollectedSpec = {
  name: 'shoal_http_held_requests',
  help: 'HTTP requests that wait on this node for a service that scales to zero.',
  type: 'gauge',
  labels: [],
};

export function refusalSample({ guard, count }: GuardRefusals): Sample {
  return { spec: refusals, labels: { guard }, value: count };
}

/** Converts the proxy's counts for one route to metrics. */
export function routeSamples(stats: HttpStats): Sample[] {
  const { informational, successful, redirections, clientErrors, serverErrors } = stats;
  const labels = { service: stats.serviceName };
  const byClass = [informational, successful, redirections, clientErrors, serverErrors];
  const bucket = (le: string, value: number): Sample => ({
    spec: latency,
    part: 'bucket',
    labels: { ...labels, le },
    value,
  });
  return [
    ...byClass.map((value, index) => ({
      spec: requests,
      labels: { ...labels, code: `${index + 1}xx` },
      value,
    })),
    { spec: retries, labels, value: stats.retries },
    ...cumulativeBuckets(stats).map(({ upperMs, count }) => bucket(String(upperMs / 1000), count)),
    bucket('+Inf', requestCount(stats)),
    { spec: latency, part: 'sum', labels, value: stats.latencySumMs / 1000 },
    { spec: latency, part: 'count', labels, value: requestCount(stats) },
  ];
}
