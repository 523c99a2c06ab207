import { ShoalError } from '../../common/pure/errors.ts';
import { newHttpStats, type HttpStats, type PortFailure } from '../../proto/gen/node.ts';
import {
  newNodeRouteReport,
  newRouteLatencyBucket,
  type NodeRouteReport,
  type RouteLatencyBucket,
} from '../../proto/gen/routes.ts';
import type { RouteReportsServer } from '../../proto/rpc/routes.ts';
import { httpLatencyBoundsMs } from '../dataplane/http/latency-bounds.ts';
import type { PublishedPorts } from './port.ts';

/**
 * Reports to the managers what this node's proxy has counted for a route.
 *
 * @param portFailures returns the ports that this node does not serve
 */
export function routeReports(
  proxy: Pick<PublishedPorts, 'stats' | 'status'>,
  portFailures: () => readonly PortFailure[],
): RouteReportsServer {
  return {
    async reportRoute({ serviceId }, { signal }): Promise<NodeRouteReport> {
      const { running, error } = proxy.status();
      if (!running) throw new ShoalError('unavailable', error ?? 'the proxy is not running');
      const { http } = await proxy.stats(signal);
      const stats = http.find((one) => one.serviceId === serviceId) ?? newHttpStats();
      const { clientErrors, serverErrors, retries, latencySumMs } = stats;
      return newNodeRouteReport({
        requests: requestCount(stats),
        clientErrors,
        serverErrors,
        retries,
        latencySumMs,
        latencyBuckets: cumulativeBuckets(stats),
        problems: portFailures()
          .filter(({ protocol }) => protocol === 'http' || protocol === 'https')
          .map((failure) => `port ${failure.port} is not served: ${failure.error}`),
      });
    },
  };
}

export function requestCount({ latencyBuckets }: HttpStats): number {
  return latencyBuckets.reduce((total, { count }) => total + count, 0);
}

/** Returns one bucket for each latency bound, which also counts the requests of the faster buckets. */
export function cumulativeBuckets({ latencyBuckets }: HttpStats): RouteLatencyBucket[] {
  let count = 0;
  return httpLatencyBoundsMs.map((upperMs, index) => {
    count += latencyBuckets[index]?.count ?? 0;
    return newRouteLatencyBucket({ upperMs, count });
  });
}
