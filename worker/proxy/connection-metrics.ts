import type { Clock } from '../../common/ports/clock.ts';
import type { Collector, Sample } from '../../common/ports/metrics.ts';
import { withDeadline } from '../../common/run/deadline.ts';
import { orUndefined } from '../../common/run/failures.ts';
import { connectionCountMs, portConnections } from '../dataplane/connection-metric.ts';
import type { PublishedPorts } from './port.ts';
import { heldRequests, refusalSample, routeSamples } from './route-metrics.ts';

/** Reports the connections that the proxy process has accepted on published ports, and its HTTP requests. */
export function proxyConnections(
  proxy: Pick<PublishedPorts, 'stats' | 'status'>,
  clock: Clock,
): Collector {
  return async () => {
    if (!proxy.status().running) return [];
    const deadline = { clock, durationMs: connectionCountMs, signal: new AbortController().signal };
    const stats = await orUndefined(withDeadline(deadline, (inner) => proxy.stats(inner)));
    if (stats === undefined) return [];
    const { ports, http, refusals } = stats;
    const connections = ports.map(({ serviceName, port, protocol, accepted }) => ({
      spec: portConnections,
      labels: { service: serviceName, port: String(port), protocol, path: 'proxy' },
      value: accepted,
    }));
    return (function* samples(): Generator<Sample> {
      yield* connections;
      yield* refusals.map(refusalSample);
      if (http.length > 0) yield { spec: heldRequests, labels: {}, value: stats.heldRequests };
      for (const route of http) yield* routeSamples(route);
    })();
  };
}
